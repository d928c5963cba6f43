import { isAwsError } from '../../aws/errors.ts';
import { activeWarnings, type ServiceWarning } from '../../cluster/resources/warnings.ts';
import type { Operator } from '../operator.ts';

/**
 * Whether a warning of the controller concerns this service, because the service has caused the problem or has suffered
 * from it.
 */
function concerns({ service, victims }: ServiceWarning, name: string): boolean {
  return service === name || victims.includes(name);
}

/**
 * Reads the controller's warnings about these services. Returns none if the DynamoDB table can't be read, so that
 * `everswarm ps` still works.
 */
export async function readWarnings({ store }: Operator, names: readonly string[]): Promise<readonly ServiceWarning[]> {
  try {
    const { records } = await store.load();
    return activeWarnings(records.watch?.warnings).filter((warning) => names.some((name) => concerns(warning, name)));
  } catch (error) {
    if (isAwsError(error)) return [];
    throw error;
  }
}

/** Builds the field `warnings` of a service for `-o json`. The field is left out if there are no warnings. */
export function warningData(warnings: readonly ServiceWarning[], name: string) {
  const serviceWarnings = warnings.filter((warning) => concerns(warning, name));
  return serviceWarnings.length === 0
    ? {}
    : { warnings: serviceWarnings.map(({ kind, service, why, remedy }) => ({ kind, service, why, remedy })) };
}
