import type { ComposeProblem } from '../problems.ts';
import { fieldAt, fieldsOf, isNothing, itemsOf, type Tree, type TreeFields, textOf, textsOf } from '../values/tree.ts';

/** What a service waits for before a deployment starts or updates it. */
export interface ServiceNeed {
  readonly service: string;
  /**
   * The state that the other service must reach, usually from the `condition` in `depends_on`. `written` only means
   * that the Swarm has accepted the other service's change, and no Compose file asks for that.
   */
  readonly until: 'written' | 'started' | 'healthy' | 'completed';
  /**
   * Whether the service that is waited for must succeed (`required` in `depends_on`). If it needn't, its failure also
   * ends the waiting.
   */
  readonly isRequired: boolean;
  /** Whether the waiting service gets new tasks whenever the other service does. */
  readonly restarts: boolean;
}

/** What each service waits for (its `depends_on`), by the name of the service that waits. */
export type ServiceNeeds = ReadonlyMap<string, readonly ServiceNeed[]>;

const CONDITIONS: ReadonlyMap<string, ServiceNeed['until']> = new Map([
  ['service_started', 'started'],
  ['service_healthy', 'healthy'],
  ['service_completed_successfully', 'completed'],
]);

function plainNeed(service: string): ServiceNeed {
  return { service, until: 'started', isRequired: true, restarts: false };
}

/**
 * Lists the services that a service waits for: those in its `depends_on`, and those that `links`, `volumes_from`,
 * `network_mode`, `ipc` or `pid` name.
 */
export function readNeeds(
  name: string,
  service: TreeFields,
): { needs: readonly ServiceNeed[]; problems: readonly ComposeProblem[] } {
  const dependsOn = service.fields.get('depends_on');
  const problems: ComposeProblem[] = [];
  const needs = new Map<string, ServiceNeed>();
  for (const other of itemsOf(dependsOn).flatMap((item) => textOf(item) ?? [])) needs.set(other, plainNeed(other));
  for (const [other, entry] of fieldsOf(dependsOn)) {
    const condition = fieldAt(entry, 'condition');
    const until = isNothing(condition) ? 'started' : CONDITIONS.get(textOf(condition) ?? '');
    if (until === undefined) {
      problems.push({
        place: (condition ?? entry).place,
        path: ['services', name, 'depends_on', other, 'condition'],
        value: textOf(condition),
        found: 'is not a condition',
        remedy: 'service_started, service_healthy or service_completed_successfully',
      });
    }
    const isRequired = !fieldMatches(entry, 'required', NO);
    const restarts = fieldMatches(entry, 'restart', YES);
    needs.set(other, { service: other, until: until ?? 'started', isRequired, restarts });
  }
  for (const other of findImpliedDependencies(service)) if (!needs.has(other)) needs.set(other, plainNeed(other));
  return { needs: [...needs.values()], problems };
}

const YES = /^(true|yes|y|on)$/i;
const NO = /^(false|no|n|off)$/i;

function fieldMatches(entry: Tree, field: string, word: RegExp): boolean {
  return word.test(textOf(fieldAt(entry, field)) ?? '');
}

function findImpliedDependencies({ fields }: TreeFields): readonly string[] {
  const linked = [...textsOf(fields.get('links')), ...textsOf(fields.get('volumes_from'))];
  const joined = ['network_mode', 'ipc', 'pid'].flatMap((field) => textsOf(fields.get(field)));
  return [
    ...linked.filter((text) => !text.startsWith('container:')).map((text) => text.replace(/:.*/s, '')),
    ...joined.flatMap((text) => /^service:(.+)$/.exec(text)?.[1] ?? []),
  ];
}

/** Returns these services and all services that they wait for, directly or indirectly. */
export function findTransitiveDependencies(needs: ServiceNeeds, names: Iterable<string>): ReadonlySet<string> {
  const reached = new Set(names);
  // Follows `depends_on` transitively: the loop also visits the services that it adds to the set.
  for (const name of reached) for (const { service } of needs.get(name) ?? []) reached.add(service);
  return reached;
}

/**
 * Drops the dependencies that would make services wait for each other. Those with a stronger condition (completed, then
 * healthy, then started) are kept first.
 * @returns `dropped`: pairs of a service and the service that it no longer waits for
 */
export function withoutCycles(allNeeds: ServiceNeeds): {
  needs: ServiceNeeds;
  dropped: readonly (readonly [string, string])[];
} {
  const needs = new Map([...allNeeds.keys()].map((name): [string, ServiceNeed[]] => [name, []]));
  const dropped: [string, string][] = [];
  for (const until of ['completed', 'healthy', 'started', 'written']) {
    for (const [name, serviceNeeds] of allNeeds) {
      for (const need of serviceNeeds.filter((one) => one.until === until)) {
        if (findTransitiveDependencies(needs, [need.service]).has(name)) dropped.push([name, need.service]);
        else needs.get(name)?.push(need);
      }
    }
  }
  const kept = [...allNeeds].map(
    ([name, serviceNeeds]) => [name, serviceNeeds.filter((one) => needs.get(name)?.includes(one))] as const,
  );
  return { needs: new Map(kept), dropped };
}
