/** What a rollback doesn't cut unasked: a first start on a new disk, and a migration. */
import { reachedFrom } from '../../compose/order/needs.ts';
import { nameOf, ONE_COMMAND_LABEL, shortName } from '../../docker/service-spec.ts';
import type { DeployContext } from '../../model/tools.ts';
import { servesDisk } from '../../rules/start/disk-defaults.ts';
import { needsIn } from '../../swarm/about.ts';
import { readState } from '../../swarm/manager.ts';
import { readFirstStarts } from '../record/first-starts.ts';
import type { ReturnOptions } from './plan-return.ts';
import type { RollbackTarget } from './target.ts';

/** @returns `spared`: as in `ReturnOptions`. `running`: the whole names of the services that run a migration */
export async function readSpared(
  deployment: DeployContext,
  target: RollbackTarget,
  { input, stopsCode }: ReturnOptions & { readonly stopsCode: boolean },
) {
  const { stack, history } = target;
  const { skip } = input.intent;
  const migrations = await readMigrations(deployment, target);
  const running = migrations.map(({ name }) => name);
  const spared = new Map<string, string>();
  // For a restore, Safety 35 comes first, and the person is asked.
  if (stopsCode) return { spared, running, warnings: migrations.map(({ what }) => `${what} runs; this ends it`) };
  for (const { what, name, needed } of migrations) {
    for (const other of needed) spared.set(other, `${what} still needs it`);
    spared.set(shortName(name, stack), 'it still runs');
  }
  const starts = await readFirstStarts(deployment, { stack, kept: history }, input.cluster.diskRecords);
  for (const { service, volumes, stage } of starts) {
    if (stage === 'idle' || stage === 'cut' || volumes.some((volume) => skip.includes(volume))) continue;
    const cut = `To cut it, roll back with \`--skip ${volumes[0]}\``;
    spared.set(shortName(service, stack), `its first start on ${volumes.join(' and ')} has not ended. ${cut}`);
  }
  const warnings = migrations.map(
    ({ what, name }) =>
      `${what} runs on, because half a migration can harm the data. To end it, run ` +
      `\`everswarm docker -- service scale ${name}=0\``,
  );
  return { spared, running, warnings };
}

const ENDED: ReadonlySet<string> = new Set(['complete', 'failed', 'rejected', 'shutdown', 'orphaned']);

async function readMigrations({ session }: DeployContext, { stack, history, now }: RollbackTarget) {
  const names = history.flatMap(({ about, end }) => (end === 'good' ? [] : (about?.migrations ?? [])));
  if (!now.isBusy && names.length === 0) return [];
  const { services, tasks } = await readState(session);
  const needs = needsIn(history.find(({ about }) => about?.order && about.from === undefined)?.about?.order);
  const own = services.filter((one) => nameOf(one).startsWith(`${stack}_`));
  const stores = own.flatMap((one) => (servesDisk(one.Spec) ? shortName(nameOf(one), stack) : []));
  return services.flatMap(({ ID, Spec }) => {
    const name = nameOf({ Spec });
    const isStep = Spec.Labels?.[ONE_COMMAND_LABEL] === stack;
    const runs = tasks.some(
      ({ service, desired, state, machine }) =>
        service === ID && machine && ['ready', 'running'].includes(desired ?? '') && !ENDED.has(state ?? ''),
    );
    if (!runs || !(isStep || names.includes(name))) return [];
    const owner = shortName(isStep ? name.replace(/-once-\w+$/, '') : name, stack);
    // Without `depends_on`, any service with a disk may be its database.
    const reached = reachedFrom(needs, [owner]);
    const needed = (reached.size > 1 ? [...reached] : stores).filter((other) => other !== owner);
    return { name, needed, what: isStep ? `the release step of ${owner}` : `the migration ${owner}` };
  });
}
