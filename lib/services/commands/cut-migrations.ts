import type { Operator } from '../../operate/operator.ts';
import type { ConnectedVolumes } from '../disks/orders/choose-home.ts';
import type { VolumePlan } from '../model/dialogue.ts';
import { warnOfInterruptedMigrations } from '../plan/record/migrations.ts';
import { withSession } from '../swarm/session.ts';

/**
 * Adds a warning to the plan for moving or restoring a volume, if a running migration needs the services that this
 * stops.
 */
export async function withMigrationWarnings<Plan extends VolumePlan>(
  operator: Operator,
  { migratingStacks = [], services }: ConnectedVolumes,
  plan: Plan,
): Promise<Plan> {
  if (migratingStacks.length === 0) return plan;
  const stopped = services.map(({ name }) => name);
  const warnings = await withSession(operator, (session) =>
    warnOfInterruptedMigrations(session, migratingStacks, stopped),
  );
  return { ...plan, warnings: [...plan.warnings, ...warnings.map((warning) => `${warning}.`)] };
}
