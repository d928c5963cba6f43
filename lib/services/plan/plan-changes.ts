import { createHash } from 'node:crypto';
import { VERSION_LABEL } from '../compose/objects.ts';
import { fieldAt, fieldsOf, textOf } from '../compose/values/tree.ts';
import { nameOf, type ServiceSpec, shortName, withValue } from '../docker/service-spec.ts';
import { REPLICAS, type SpecDifference } from '../docker/spec-parts.ts';
import type { PlanOptions, PlanSource, ServiceProblem, StackChange, StackPlan } from '../model/stack-plan.ts';
import { type AdjustedService, adjustSpecs, type PlannedService, type RuleContext } from '../rules/adjust-specs.ts';
import { withEvidence } from '../rules/data/where-data-is.ts';
import { restingServices } from '../rules/disks/services.ts';
import { judgeRemoval, rulesOf } from '../rules/guarantees.ts';
import type { SwarmSituation } from '../rules/situation.ts';
import { objectProblems, refusalProblem } from '../rules/updates/check-engine.ts';
import { type DockerWrite, networkNames, type PlanAnswer } from '../swarm/answers.ts';
import { compareSpecs } from '../swarm/specs/compare-specs.ts';
import { conditionsOf, runsOnce } from '../swarm/specs/condition.ts';
import { outlineOf } from '../swarm/specs/mounts.ts';
import { scalingOf, withoutScaledNumber } from '../swarm/specs/scaling-of.ts';
import { isSharing } from '../swarm/specs/sharing.ts';
import { changedNetworks } from './checks/changed-networks.ts';
import { withIssuers } from './checks/check-issuers.ts';
import { overfullNetworks } from './checks/check-network-use.ts';
import { missingImage, unresolvedNotes } from './checks/missing-images.ts';
import { withDiskFacts } from './disk-facts.ts';
import { notesOf } from './docker-notes.ts';
import { gatherEvidence, likelyQuestions, NO_EVIDENCE } from './evidence.ts';
import { rolesOf } from './lookups/find-role.ts';
import { orderChanges, publishedPorts } from './order-changes.ts';

export interface JudgedPlan {
  readonly plan: StackPlan;
  /** What is sure to fail. Their paths begin at the top of the Compose files. */
  readonly problems: readonly ServiceProblem[];
}

/** Turns the writes that a manager has noted into a plan. */
export async function planOf(source: PlanSource, answer: PlanAnswer, options: PlanOptions): Promise<JudgedPlan> {
  const { stack, tree } = source;
  const { facts, services } = answer;
  const resting = restingServices(
    source,
    services.map(({ Spec }) => outlineOf(Spec)),
  );
  const writes = answer.writes.filter(
    ({ method, current }) => method !== 'DELETE' || !resting.has(current?.Spec.Name ?? ''),
  );
  const short = (name: string): string => shortName(name, stack);
  const networks = networkNames(answer.known);
  const conditions = conditionsOf(stack, services, facts.tasks);
  const paused = services.filter(
    ({ Spec, UpdateStatus }) => scalingOf(Spec) && UpdateStatus?.State?.endsWith('paused'),
  );
  const unscaled = new Set(paused.map((one) => short(nameOf(one))));
  const situation: SwarmSituation = {
    facts,
    conditions,
    unscaled,
    compare: (from, to) => compareSpecs(from, to, networks),
  };
  const pruned = writes.flatMap(({ method, path, current }) =>
    method === 'DELETE' && path.startsWith('/services') && current ? [current.Spec] : [],
  );
  const surroundings = { ...(await surroundingsOf(source, answer, options)), pruned };
  const adjusted = adjust(surroundings, answer, situation);
  const removals = pruned.map((Spec) => {
    const name = short(nameOf({ Spec }));
    return { name, ...judgeRemoval(name, Spec, surroundings) };
  });
  // Docker's own order is random.
  const declared = tree === undefined ? [...conditions.keys()].sort() : [...fieldsOf(fieldAt(tree, 'services')).keys()];
  const placeOf = ({ name }: StackChange): number =>
    declared.includes(name) ? declared.indexOf(name) : declared.length;
  const unordered = writes
    .flatMap((write) => {
      const {
        spec = write.body,
        lines = [],
        bounds,
        newDisks,
        owner,
        startLimit,
        needsSecondLook = false,
      } = adjusted.get(write.id) ?? {};
      return changeOf({ ...write, body: spec }, short, situation).map((change) => {
        const translated = change.kind === 'service' ? (source.lines?.get(change.name) ?? []) : [];
        const differences = withoutDefaults(change.differences, write, situation);
        return {
          ...change,
          differences,
          bounds,
          watch: { newDisks, ...(owner && { owner }), startLimit, needsSecondLook },
          lines: [...translated, ...lines],
          ...(translated.length > 0 && { fileLines: translated }),
        };
      });
    })
    .toSorted((a, b) => placeOf(a) - placeOf(b));
  const ports = new Map(services.map((service) => [nameOf(service), publishedPorts(service.Spec)]));
  const { changes, exchange } = orderChanges(unordered, ports);
  const written = new Set(writes.map(({ current, body }) => (current?.Spec ?? body)?.Name));
  const changed = new Set(changes.map(({ name }) => name));
  const names = services.map(nameOf);
  const all = [...adjusted.values()];
  const wanted = new Map(all.map(({ name, spec }) => [name, spec]));
  const rolledBack = services
    .filter(({ UpdateStatus }) => UpdateStatus?.State?.startsWith('rollback'))
    .filter((one) => situation.compare(one.Spec, wanted.get(short(nameOf(one))) ?? one.Spec).length === 0);
  const overfull = options.approved === undefined ? overfullNetworks(changes, answer) : [];
  // Nothing may stop a rollback.
  const isRollback = tree === undefined && !options.isByHand;
  const plan: StackPlan = {
    stack,
    changes,
    unchanged: names.filter((name) => written.has(name) && !changed.has(short(name))).map(short),
    orphans: names.filter((name) => !written.has(name) && !resting.has(name)).map(short),
    notes: [
      ...source.notes,
      ...notesOf(answer.stderr, (image) => Object.hasOwn(facts.unresolved, image)),
      ...unresolvedNotes(all, facts),
      ...new Set(all.flatMap(({ notes }) => notes)),
    ],
    warnings: [
      ...withIssuers(source.warnings ?? [], source.results?.issuers ?? [], options.cluster),
      ...(isRollback ? overfull.map(({ path: [, name], found }) => `${name} ${found}`) : []),
      ...(tree === undefined ? [] : changedNetworks(stack, tree, answer.known)),
      ...new Set([...all, ...removals].flatMap(({ warnings = [] }) => warnings)),
    ],
    risks: all.flatMap(({ risks = [] }) => risks),
    evidence: surroundings.evidence ?? NO_EVIDENCE,
    before: {
      stack,
      services,
      conditions,
      networks,
      kept: facts.kept,
      tasks: facts.tasks,
      configs: answer.known.configs,
    },
    rolledBack: new Set(rolledBack.map(({ ID }) => ID)),
    managers: facts.nodes.flatMap(({ role, isReady, hostname }) => (role === 'manager' && isReady ? [hostname] : [])),
  };
  const problems = exchange.map((name) => below(['services', name], EXCHANGE));
  if (!isRollback) problems.push(...overfull);
  for (const { name, problems: own = [] } of removals)
    problems.push(...own.map((one) => below(['services', name], one)));
  for (const [id, service] of adjusted) {
    const refusal = changes.some((one) => one.id === id) ? writes.find((one) => one.id === id)?.refusal : undefined;
    const { findImage, approved } = options;
    const missing = findImage && approved === undefined ? await missingImage(service, facts, findImage) : [];
    const own = [...service.problems, ...(refusal ? [refusalProblem(refusal)] : []), ...missing];
    problems.push(...own.map((problem) => below(['services', service.name], problem)));
  }
  return { plan, problems: [...problems, ...refusedObjects(source, changes, answer)] };
}

/** Leaves out the settings for updates that only a default has changed, because the plan has lines for them. */
function withoutDefaults(
  differences: readonly SpecDifference[],
  { current, body }: DockerWrite,
  { compare }: SwarmSituation,
): readonly SpecDifference[] {
  const asked = new Set(compare(current?.Spec ?? {}, body ?? {}).map(({ what }) => what));
  // The files have no say in the updates of a service that runs once.
  if (runsOnce(current?.Spec ?? {})) asked.delete('update_config');
  const own = differences.filter(({ what }) => asked.has(what) || !['update_config', 'rollback_config'].includes(what));
  return own.length > 0 ? own : differences;
}

const EXCHANGE: ServiceProblem = {
  path: ['ports'],
  found: 'takes a port from another service that takes one from it, and Swarm changes one service at a time',
  remedy: 'two deployments, the first one without the port',
};

function below(path: readonly string[], problem: ServiceProblem): ServiceProblem {
  return { ...problem, path: [...path, ...problem.path] };
}

const servicesWritten = ({ writes }: PlanAnswer): readonly DockerWrite[] =>
  writes.filter(({ method, path }) => method === 'POST' && path.startsWith('/services'));

export function plannedServices({ stack, tree }: PlanSource, answer: PlanAnswer): readonly PlannedService[] {
  return servicesWritten(answer).map(({ body, current }) => {
    const name = shortName(body?.Name ?? '', stack);
    return { name, spec: body ?? {}, current: current?.Spec, entry: fieldAt(tree, 'services', name) };
  });
}

/** Reads all that the adjustments need. @throws OperateError, AWS's errors */
async function surroundingsOf(source: PlanSource, answer: PlanAnswer, given: PlanOptions): Promise<RuleContext> {
  const { stack, tree } = source;
  const planned = plannedServices(source, answer);
  if (given.approved?.evidence === undefined) given.lookAhead?.(likelyQuestions(source, { planned, answer }));
  // Other answers would change what the operator has approved.
  const evidence =
    given.approved?.evidence ??
    (given.look ? await gatherEvidence(given.look, source, { planned, answer }) : NO_EVIDENCE);
  const results = withEvidence(source, planned, evidence);
  const options = await withDiskFacts(given, { stack, results, evidence }, answer);
  const roles = await rolesOf(planned, given.findRole);
  const { nodes, engine } = answer.facts;
  return { stack, tree, results, planned, known: answer.known, nodes, engine, evidence, roles, options };
}

/** Passes the services through the adjustments. @returns them by the id of their write */
function adjust(
  surroundings: RuleContext,
  answer: PlanAnswer,
  situation: SwarmSituation,
): ReadonlyMap<string, AdjustedService> {
  const written = servicesWritten(answer);
  const adjusted = adjustSpecs(rulesOf(situation, surroundings.planned, answer.services), surroundings);
  return new Map(adjusted.map((service, index) => [written[index]?.id ?? '', service]));
}

function refusedObjects(
  { stack, tree }: PlanSource,
  changes: readonly StackChange[],
  { facts: { engine } }: PlanAnswer,
): readonly ServiceProblem[] {
  return changes.flatMap(({ kind, verb, name, spec }) => {
    if (kind === 'service' || verb !== 'add' || spec === undefined || engine === undefined) return [];
    const entries = [...fieldsOf(fieldAt(tree, `${kind}s`))];
    const [key = name] = entries.find(([, entry]) => textOf(fieldAt(entry, 'name')) === spec.Name) ?? [];
    return objectProblems({ kind, spec }, stack, engine).map((problem) => below([`${kind}s`, key], problem));
  });
}

/** The controller changes the number of a service that follows CPU, and `removeSurplus` that of one that shares. */
function withoutLooseNumber(spec: ServiceSpec): ServiceSpec {
  return isSharing(spec) ? withValue(spec, REPLICAS, undefined) : withoutScaledNumber(spec);
}

const KINDS = { services: 'service', networks: 'network', secrets: 'secret', configs: 'config' } as const;

function changeOf(
  { id, method, path, body, current }: DockerWrite,
  short: (name: string) => string,
  { compare }: SwarmSituation,
): readonly Omit<StackChange, 'lines'>[] {
  const kind = KINDS[(path.split('/')[1] ?? '') as keyof typeof KINDS];
  const name = body?.Labels?.[VERSION_LABEL] ?? short((current?.Spec ?? body)?.Name ?? path);
  const base =
    current &&
    createHash('sha256')
      .update(JSON.stringify(withoutLooseNumber(current.Spec)))
      .digest('hex');
  const change = { id, kind, name, spec: body ?? undefined, differences: [], base };
  if (method === 'DELETE') return [{ ...change, verb: 'remove' }];
  if (current === undefined) return [{ ...change, verb: 'add' }];
  const differences = compare(current.Spec, body ?? {});
  return differences.length === 0 ? [] : [{ ...change, verb: 'change', differences }];
}
