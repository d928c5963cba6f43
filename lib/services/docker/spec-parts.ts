import { networksOf, type ServiceSpec, withValue } from './service-spec.ts';

export const REPLICAS = ['Mode', 'Replicated', 'Replicas'] as const;
/** Swarm replaces all tasks when this number changes. */
export const FORCE_UPDATE = ['TaskTemplate', 'ForceUpdate'] as const;
/** Returns a service's mode as Compose files spell it, e.g. `replicated` or `global-job`. */
export function serviceModeOf(spec: ServiceSpec): string {
  const [mode = 'Replicated'] = Object.keys(spec.Mode ?? {});
  return mode.replace(/(?<=[a-z])(?=[A-Z])/, '-').toLowerCase();
}

/** The number of tasks that a service should have; `undefined` if it is global or a job. */
export function replicasOf(spec: ServiceSpec): number | undefined {
  const replicated = spec.Mode?.Replicated;
  return replicated === undefined ? undefined : (replicated?.Replicas ?? 1);
}

/** Returns only those parts of a service's Docker spec whose change makes Swarm replace the service's tasks. */
export function pickTaskReplacingFields({ TaskTemplate, EndpointSpec }: ServiceSpec): ServiceSpec {
  return { TaskTemplate: TaskTemplate ?? {}, EndpointSpec: EndpointSpec ?? {} };
}

export const pickTaskTemplate = ({ TaskTemplate }: ServiceSpec): ServiceSpec => ({ TaskTemplate: TaskTemplate ?? {} });

export function withoutDigest(image: string): string {
  return image.replace(/@sha256:[0-9a-f]+$/, '');
}

export function withNamedNetworks(spec: ServiceSpec, networks: ReadonlyMap<string, string>): ServiceSpec {
  const Networks = networksOf(spec).map((one) => {
    const target = one.Target ?? '';
    return { ...one, Target: networks.get(target) ?? target };
  });
  return withValue(spec, ['TaskTemplate', 'Networks'], Networks);
}

/** One difference between two specs of a service. */
export interface SpecDifference {
  readonly kind: DifferenceKind;
  /** What differs, for people, e.g. `image`, `replicas` or `variable LOG_LEVEL`. */
  readonly what: string;
  /** The setting's previous value, as shown to the user. It is left out if it is too long, or may be a secret. */
  readonly from?: string;
  readonly to?: string;
  /** Set if only the digest of an image differs. `to` is then a phrase for people, not the name of an image. */
  readonly digestChange?: 'newerBuild' | 'previousBuild' | 'pinned';
}

/**
 * Which setting differs between two versions of a service. Code decides by this kind, never by the text that is shown
 * to the user.
 */
export type DifferenceKind =
  | 'image'
  | 'mode'
  | 'replicas'
  | 'variable'
  | 'files'
  | 'schedule'
  /** The service's tasks are restarted although none of their settings has changed. */
  | 'tasks'
  | 'ports'
  | 'updateConfig'
  | 'rollbackConfig'
  | 'other';
