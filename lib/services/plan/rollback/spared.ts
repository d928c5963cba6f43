/**
 * Finds the services that a rollback leaves as they are unless the user asks otherwise, because an interruption could
 * harm their data: a service that is setting up a new disk, and a running migration with the services that it needs.
 */
import { shortName } from '../../docker/service-spec.ts';
import type { DeployContext } from '../../model/tools.ts';
import { readFirstStarts } from '../record/first-starts.ts';
import { readRunningMigrations } from '../record/migrations.ts';
import type { ReturnOptions } from './plan-return.ts';
import type { RollbackTarget } from './target.ts';

/**
 * Finds the services that a rollback must leave as they are.
 * @returns in `spared`, the reason for each such service; in `running`, the full names of the running migrations
 */
export async function readSparedServices(
  deployment: DeployContext,
  target: RollbackTarget,
  {
    input,
    stopsCode,
    hasMigrated = true,
  }: ReturnOptions & { readonly stopsCode: boolean; readonly hasMigrated?: boolean | undefined },
) {
  const { stack, history } = target;
  // The `--skip` of a deployment is no consent to interrupt a first start in its undo (Safety 33).
  const skip = input.intent.command === 'undo' ? [] : input.intent.skip;
  const migrations = hasMigrated ? await readMigrations(deployment, target) : [];
  const running = migrations.map(({ name }) => name);
  const spared = new Map<string, string>();
  // A rollback that restores volumes stops even running migrations, because the newer code must stop before the older
  // data returns (Safety 35). The user sees a warning about each of them before confirming.
  if (stopsCode)
    return {
      spared,
      running,
      warnings: migrations.map(({ what }) => `${what} is still running, and this ends it before the data is restored`),
    };
  for (const { what, name, needed } of migrations) {
    for (const other of needed) spared.set(other, `${what} still needs it`);
    spared.set(shortName(name, stack), 'it still runs');
  }
  const starts = await readFirstStarts(deployment, { stack, kept: history }, input.cluster.diskRecords);
  for (const { service, volumes, stage } of starts) {
    if (stage === 'idle' || stage === 'cut' || volumes.some((volume) => skip.includes(volume))) continue;
    const advice =
      'Repeat the rollback when that start has ended. ' +
      `To interrupt the start, which can leave the data incomplete, roll back with \`--skip ${volumes[0]}\``;
    spared.set(shortName(service, stack), `its first start on ${volumes.join(' and ')} has not ended. ${advice}`);
  }
  const warnings = migrations.map(
    ({ what, howToEnd }) => `${what} keeps running, because half a migration can harm the data. ${howToEnd}`,
  );
  return { spared, running, warnings };
}

async function readMigrations({ session }: DeployContext, { stack, history, now }: RollbackTarget) {
  if (!now.isBusy && history.every(({ end }) => end === 'good')) return [];
  return await readRunningMigrations(session, stack, history);
}
