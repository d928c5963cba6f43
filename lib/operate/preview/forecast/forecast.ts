import { SECOND } from '../../../base/time.ts';
import { Cluster } from '../../../cluster/cluster.ts';
import { isOutdated } from '../../../cluster/groups/groups.ts';
import type { InstanceSeen } from '../../../cluster/seen/observation.ts';
import type { Action, ActionKind, Held } from '../../../controller/plan/action.ts';
import { settingsHash } from '../../../spec/groups/settings-hash.ts';
import { planPass } from './answers.ts';
import { applyToModel } from './effects.ts';
import { advanceTime, type ClusterModel, toPlanInput } from './model.ts';

/**
 * The result of simulating the controller: everything that it does until the cluster matches `swarm.yaml`, if every
 * action succeeds.
 */
export interface Forecast {
  /** The state of the simulated cluster at the end of the simulation. */
  readonly model: ClusterModel;
  readonly actions: readonly Action[];
  /**
   * For each large group, how many more machines would be replaced like the first. They are only counted and not
   * simulated, so `actions` has no entries for them.
   */
  readonly alike: ReadonlyMap<string, number>;
  /** The actions that the controller still postpones as unsafe (holds) at the end of the simulation. */
  readonly held: readonly Held[];
  /** False if the simulated controller still had work to do after `MAX_PASSES` rounds. */
  readonly ends: boolean;
}

/** The simulated time between two rounds (passes) of the controller. It doubles after each round without an action. */
const PASS_INTERVAL = 15 * SECOND;
/**
 * The simulation gives up after this many rounds (passes) of the controller. For comparison, replacing seven managers
 * takes about 100.
 */
const MAX_PASSES = 500;
/**
 * The simulation ends after this many rounds (passes) in a row in which the controller only waits. Together they are
 * more than an hour of simulated time.
 */
const MAX_IDLE_PASSES = 7;

/** Runs the controller's planner on a simulated cluster until nothing is left to do, to preview a change. */
export function runForecast(model: ClusterModel): Forecast {
  const actions: Action[] = [];
  const alike = new Map<string, number>();
  let idlePasses = 0;
  for (let passes = 0; passes < MAX_PASSES; passes += 1) {
    skipAlike(model, { actions, alike });
    const { actions: next, held, waiting } = planPass(model);
    // A round of the controller that only checks the backups counts as idle, because that check comes every hour even
    // if nothing else makes progress.
    const isIdle = next.every(({ kind }) => kind === 'checkBackups');
    idlePasses = isIdle ? idlePasses + 1 : 0;
    const canChange = waiting.length > 0 || held.some(({ until }) => until !== undefined);
    if (idlePasses > (canChange ? MAX_IDLE_PASSES : 1)) return { model, actions, alike, held, ends: true };
    for (const action of next) applyToModel(model, action);
    actions.push(...next);
    advanceTime(model, PASS_INTERVAL * 2 ** idlePasses);
  }
  return { model, actions, alike, held: [], ends: false };
}

/**
 * Speeds up the simulation of large groups without fixed IP addresses. Once one machine of such a group has been
 * replaced, the others would follow in the same way, so this only counts them.
 */
function skipAlike(
  model: ClusterModel,
  { actions, alike }: { readonly actions: readonly Action[]; readonly alike: Map<string, number> },
): void {
  const { cluster } = model;
  const launched = new Set(actionsOfKind(actions, 'launch').map(({ group }) => group));
  const ended = new Set(actionsOfKind(actions, 'terminate').flatMap(({ instanceIds }) => instanceIds));
  if (launched.size === 0 || ended.size === 0) return;
  for (const { group, size, instances, live, leaving } of new Cluster(toPlanInput(cluster)).sizedGroups) {
    const { name, hash, pause, spec } = group;
    if (alike.has(name) || pause !== undefined || hash === undefined || !launched.has(name)) continue;
    const isOld = (instance: InstanceSeen) => isOutdated({ group, instance });
    const wasReplaced = instances.some((instance) => isOld(instance) && ended.has(instance.id));
    const outdatedIds = new Set(live.filter(isOld).map(({ id }) => id));
    if (!wasReplaced || outdatedIds.size === 0 || live.length !== size || leaving.length > 0) continue;
    alike.set(name, outdatedIds.size);
    cluster.instances = cluster.instances.map((simulated) =>
      outdatedIds.has(simulated.id) ? { ...simulated, configHash: hash } : simulated,
    );
    const settings = settingsHash(spec);
    model.nodes = model.nodes.map((node) => (outdatedIds.has(node.hostname) ? { ...node, settings } : node));
  }
}

/** Returns the actions of one kind. */
export function actionsOfKind<K extends ActionKind>(actions: readonly Action[], kind: K) {
  return actions.filter((action): action is Extract<Action, { readonly kind: K }> => action.kind === kind);
}
