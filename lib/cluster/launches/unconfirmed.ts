import type { Records } from '../records.ts';

/** True if the machine comes from a launch whose machines have not all been healthy yet. */
export function isLaunchUnconfirmed({ launches }: Records, instanceId: string): boolean {
  return [...launches.values()].some(
    ({ instanceIds, confirmedAt }) => confirmedAt === undefined && instanceIds.includes(instanceId),
  );
}
