import { remark } from '../../../base/text/remarks.ts';
import type { ComposeProblem } from '../problems.ts';
import type { StartOrder, TranslationResults } from '../results.ts';
import type { ServiceLine, Translation } from '../translation.ts';
import { fieldAt, servicesOfTree, type TreeFields, textOf } from '../values/tree.ts';
import { readNeeds, type ServiceNeed, withoutCycles } from './needs.ts';
import {
  hasHealthcheck,
  ONCE_LABEL,
  type RunOnceWish,
  readRunOnceWish,
  recogniseDatabaseServer,
  whyServer,
} from './once.ts';

export const NO_ORDER: StartOrder = { needs: new Map(), once: new Map(), servers: new Set(), unchecked: new Set() };

const STAYS_UP = /^(always|unless-stopped)$/;

/** Reads `depends_on` and `restart`, which `docker stack deploy` ignores (docs/apps/releases.md). */
export const startOrder: Translation<readonly string[]> = {
  gather: async (_, { running = [] }) =>
    running.filter(({ labels }) => labels[ONCE_LABEL.key] === ONCE_LABEL.value).map(({ name }) => name),
  translate(tree, { stack, results }, runningOnce) {
    const services = new Map(servicesOfTree(tree));
    const needsByService = [...services].map(([name, service]) => ({ name, ...readNeeds(name, service) }));
    const { jobs = new Set() } = results;
    const isAwaitable = ({ service }: ServiceNeed): boolean => services.has(service) && !jobs.has(service);
    const declaredNeeds = new Map(needsByService.map(({ name, needs }) => [name, needs.filter(isAwaitable)]));
    const jobDependencies = checkDependenciesOnJobs(tree, needsByService, jobs);
    const { needs, dropped } = withoutCycles(declaredNeeds);
    const allNeeds = [...declaredNeeds.values()].flat();
    const decisions: RestartDecisions = {
      once: new Map(),
      servers: new Set(),
      unchecked: new Set(),
      lines: [],
      notes: [],
    };
    let needsSwarm = false;
    const notes = [
      ...needsByService.flatMap(({ name, needs: serviceNeeds }) =>
        serviceNeeds
          .filter(({ service, isRequired }) => isRequired && !services.has(service))
          .map(({ service }) => `${name} doesn't wait for ${service}, because the files have no such service`),
      ),
      ...dropped.map(([name, other]) => `${name} doesn't wait for ${other}, because the two would wait for each other`),
      ...jobDependencies.notes,
    ];
    for (const [name, service] of services) {
      const isJob = jobs.has(name);
      decisions.lines.push(...describeWaiting(name, needs.get(name) ?? [], isJob));
      if (isJob) continue;
      const awaited = allNeeds.flatMap((need) => (need.service === name ? [need.until] : []));
      const ranOnce = runningOnce.includes(`${stack}_${name}`);
      const facts = { name, wish: readRunOnceWish(service, awaited), awaited, ranOnce };
      const { server, dependsOnSwarm } = whyKeptRunning(service, facts, results);
      needsSwarm ||= dependsOnSwarm;
      classifyService(service, { ...facts, server }, decisions);
    }
    const { once, servers, unchecked, lines } = decisions;
    const problems = [...needsByService.flatMap((entry) => entry.problems), ...jobDependencies.problems];
    const order = { needs, once, servers, unchecked };
    return {
      notes: [...notes, ...decisions.notes],
      lines,
      problems,
      results: { order, ...(needsSwarm && { needsSwarm }) },
    };
  },
};

/**
 * Collects, while the services are examined, which of them run once and which must keep running, and the plan's lines
 * and notes that explain this to the user.
 */
interface RestartDecisions {
  readonly once: Map<string, RunOnceWish>;
  readonly servers: Set<string>;
  readonly unchecked: Set<string>;
  readonly lines: ServiceLine[];
  readonly notes: string[];
}

function describeWaiting(service: string, needs: readonly ServiceNeed[], isJob: boolean): readonly ServiceLine[] {
  if (needs.length === 0) return [];
  const waits = `waits until ${describeServiceNeeds(needs)}`;
  return [{ service, line: isJob ? `its deployment ${waits}` : remark('waitsForDependency', waits) }];
}

/** Records whether a service runs once or stays up, and whether it lacks a healthcheck that other services wait for. */
function classifyService(
  service: TreeFields,
  { name, wish: runOnce, awaited, server }: RestartFacts & { readonly server: string | undefined },
  { once, servers, unchecked, lines, notes }: RestartDecisions,
): void {
  if (runOnce !== undefined && server === undefined) once.set(name, runOnce);
  else if (server !== undefined || STAYS_UP.test(textOf(service.fields.get('restart')) ?? '')) servers.add(name);
  if (server !== undefined && fieldAt(service, 'deploy', 'restart_policy') === undefined) {
    lines.push({ service: name, line: `Swarm keeps it running in spite of restart: "no", because ${server}` });
  }
  if (awaited.includes('healthy') && !hasHealthcheck(service)) {
    unchecked.add(name);
    notes.push(`${name} has no healthcheck; unless its image has one, it counts as healthy when it has run for 5 s`);
  }
}

interface RestartFacts {
  readonly name: string;
  readonly wish: RunOnceWish | undefined;
  /**
   * The states, such as `healthy` or `completed`, that other services wait for this service to reach through their
   * `depends_on`.
   */
  readonly awaited: readonly ServiceNeed['until'][];
  /** Whether the Swarm already has the service as one that runs once. */
  readonly ranOnce: boolean;
}

/**
 * Decides whether a service with `restart: "no"` is kept running anyway, because it is evidently a server. Returns the
 * reason in `server`, and in `dependsOnSwarm` whether the answer depends on how the service runs now.
 */
function whyKeptRunning(
  service: TreeFields,
  { name, wish: runOnce, awaited, ranOnce }: RestartFacts,
  results: TranslationResults,
) {
  if (runOnce?.isAwaited !== false) return { server: undefined, dependsOnSwarm: false };
  const hasLoopback = (results.loopback?.get(name) ?? []).length > 0;
  const database = recogniseDatabaseServer(service, results.builds?.has(name) === true);
  // A database is kept running as a server, with one exception: an earlier version of Everswarm didn't recognise it
  // (`newly`), and deployed it as a service that runs once. It then stays that way, because changing its restart policy
  // would restart the database.
  const isDatabase = database === 'always' || (database === 'newly' && !ranOnce);
  return { server: whyServer(service, awaited, { hasLoopback, isDatabase }), dependsOnSwarm: database === 'newly' };
}

/**
 * Returns the run-once services, such as migrations, that another service waits for with
 * `service_completed_successfully`.
 */
export function findAwaitedRunOnceServices({ once }: StartOrder = NO_ORDER): ReadonlySet<string> {
  return new Set([...once].flatMap(([name, { isAwaited }]) => (isAwaited ? [name] : [])));
}

const VERBS = { started: ['runs', 'run'], healthy: ['is healthy', 'are healthy'], completed: ['is done', 'are done'] };

/** Describes what a service waits for, e.g. `db and cache are healthy, and migrate is done`. */
export function describeServiceNeeds(needs: readonly ServiceNeed[]): string {
  const clauses = Object.entries(VERBS).flatMap(([until, [singular, plural]]) => {
    const names = needs.flatMap((need) => (need.until === until ? [need.service] : []));
    const last = names.pop();
    if (last === undefined) return [];
    return names.length === 0 ? `${last} ${singular}` : `${names.join(', ')} and ${last} ${plural}`;
  });
  return clauses.join(', and ');
}

/**
 * Reports the services whose `depends_on` names a cron job. No service can wait for a cron job, because a deployment
 * doesn't run it.
 */
function checkDependenciesOnJobs(
  tree: TreeFields,
  services: readonly { readonly name: string; readonly needs: readonly ServiceNeed[] }[],
  jobs: ReadonlySet<string>,
): { readonly notes: readonly string[]; readonly problems: readonly ComposeProblem[] } {
  const notes: string[] = [];
  const problems: ComposeProblem[] = [];
  for (const { name, needs } of services) {
    for (const { service: job, until, isRequired } of needs.filter(({ service }) => jobs.has(service))) {
      const path = ['services', name, 'depends_on', job, 'condition'];
      const condition = fieldAt(tree, ...path);
      if (condition === undefined || until === 'started' || !isRequired) {
        notes.push(`${name} doesn't wait for ${job}, because that runs only on its schedule`);
        continue;
      }
      problems.push({
        place: condition.place,
        path,
        value: textOf(condition),
        found: `would wait forever, because ${job} runs only on its schedule`,
        remedy: `a copy of ${job} without a schedule, which runs at the deployment, or remove this entry`,
      });
    }
  }
  return { notes, problems };
}
