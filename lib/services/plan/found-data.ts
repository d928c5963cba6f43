import { nameOf, type ServiceSpec, shortName } from '../docker/service-spec.ts';
import type { PlanLookups } from '../model/plan-input.ts';
import { createDisposablePathTest, risksOf } from '../rules/data/at-risk.ts';
import type { EngineEvidence, TaskSeen } from '../swarm/look.ts';

/** The maximum number of folders with data that are stored for a service, because a DynamoDB item has only 400 KB. */
const MAX_FOLDERS = 40;

/**
 * Safety 31: stores the data without a disk that the machines have reported, and adds what earlier plans have stored to
 * the tasks whose machines did not answer. A stack without such data and without a silent machine causes no request.
 */
export async function withEarlierFinds(
  evidence: EngineEvidence,
  { stack, specs }: { readonly stack: string; readonly specs: readonly ServiceSpec[] },
  lookups: PlanLookups,
): Promise<EngineEvidence> {
  const completed = specs.map(async (spec) => {
    const name = shortName(nameOf({ Spec: spec }), stack);
    return [name, await exchangeFinds(spec, evidence.tasks.get(name) ?? [], lookups)] as const;
  });
  return { ...evidence, tasks: new Map(await Promise.all(completed)) };
}

async function exchangeFinds(spec: ServiceSpec, tasks: readonly TaskSeen[], lookups: PlanLookups) {
  const service = nameOf({ Spec: spec });
  const earlier = tasks.some(({ container }) => container === undefined) ? await lookups.readFoundData(service) : [];
  const completed = tasks.map((task): TaskSeen => {
    const foundBefore = earlier.filter(({ container }) => container === task.id);
    return task.container === undefined ? { ...task, foundBefore } : task;
  });
  const found = tasks.flatMap((task) =>
    risksOf(spec, [task], createDisposablePathTest(spec)).flatMap(({ path, file, isGuarded, isDatabase }) =>
      isGuarded && file !== undefined && task.id !== undefined ? { container: task.id, path, file, isDatabase } : [],
    ),
  );
  if (found.length > 0) {
    const all = [...found, ...completed.flatMap(({ foundBefore = [] }) => foundBefore)];
    await lookups.rememberFoundData(service, all.slice(0, MAX_FOLDERS));
  }
  return completed;
}
