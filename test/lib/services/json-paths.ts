import type { Json } from '../../../lib/base/json-value.ts';
import { type ServiceSpec, withValue } from '../../../lib/services/docker/service-spec.ts';

/** Tests also read and write fields that the product doesn't know, so these helpers take any path. */
export type Values = { readonly [key: string]: Json };

export function at(value: Json | undefined, ...path: readonly string[]): Json | undefined {
  return path.reduce((found, key) => (typeof found === 'object' ? (found as Values | null)?.[key] : undefined), value);
}

export function textAt(value: Json | undefined, ...path: readonly string[]): string | undefined {
  const found = at(value, ...path);
  return typeof found === 'string' ? found : undefined;
}

export function numberAt(value: Json | undefined, ...path: readonly string[]): number | undefined {
  const found = at(value, ...path);
  return typeof found === 'number' ? found : undefined;
}

export function listAt(value: Json | undefined, ...path: readonly string[]): readonly Json[] {
  const found = at(value, ...path);
  return Array.isArray(found) ? found : [];
}

export const withAny = withValue as (spec: ServiceSpec, path: readonly string[], value: Json) => ServiceSpec;
