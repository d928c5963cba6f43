import { fieldAt, fieldsOf, textOf } from '../compose/values/tree.ts';
import { nameOf, ONE_COMMAND_LABEL, shortName } from '../docker/service-spec.ts';
import type { PlanIntent } from '../model/plan-input.ts';
import type { PlanSource, ServiceProblem, StackChange, StackNow, StackPlan } from '../model/stack-plan.ts';
import { findOpenedHosts } from '../rules/access/check-access.ts';
import { findInactiveServices } from '../rules/disks/services.ts';
import { judgeRemoval, SERVICE_RULES } from '../rules/guarantees.ts';
import { createInventoryAfterPlan } from '../rules/inventory/next-record.ts';
import { listOwnedDisks } from '../rules/inventory/owned-disks.ts';
import { checkResult } from '../rules/result/check-result.ts';
import type { PlannedState } from '../rules/result/planned-state.ts';
import type { AdjustedService, RuleContext, RuleResult } from '../rules/rule.ts';
import { applyRules } from '../rules/rule.ts';
import { parseEngineRefusal, predictObjectRefusals } from '../rules/updates/check-engine.ts';
import { type DockerWrite, networkNames, type PlanAnswer } from '../swarm/answers.ts';
import { compareSpecs } from '../swarm/specs/compare-specs.ts';
import { classifyServices } from '../swarm/specs/condition.ts';
import { outlineOf } from '../swarm/specs/mounts.ts';
import { warnOfChangedNetworks } from './checks/changed-networks.ts';
import { correctIssuerWarnings, listOwnProxyNotes } from './checks/check-issuers.ts';
import { findOverfullNetworks } from './checks/check-network-use.ts';
import { describeUnresolvedImages, refuseMissingImage } from './checks/missing-images.ts';
import { extractDockerNotes } from './docker-notes.ts';
import type { GatheredFacts } from './gather-facts.ts';
import { listChanges } from './list-changes.ts';
import { listFixedPublishedPorts, orderChanges } from './order-changes.ts';
import { selectServiceWrites, toPlannedServices } from './plan-answer.ts';

export interface JudgedPlan {
  readonly plan: StackPlan;
  /** The reasons why the plan is sure to fail. Their paths begin at the top of the Compose files. */
  readonly problems: readonly ServiceProblem[];
  /**
   * True if one of the problems is that a network has too few IP addresses. That may become a mere warning if an
   * earlier release needed as many (`GatheredFacts.released`).
   */
  readonly lacksIpAddresses: boolean;
}

/**
 * Makes a plan from the API requests that `docker stack deploy` would send, by adjusting and checking each service with
 * the rules in `../rules/guarantees.ts`. The function has no side effects.
 */
export function decidePlan(intent: PlanIntent, facts: GatheredFacts): JudgedPlan {
  const { source, answer } = facts;
  const { stack } = source;
  const inactiveServices = findInactiveServices(
    { stack, results: facts.results },
    answer.services.map(({ Spec }) => outlineOf(Spec)),
  );
  const writes = answer.writes.filter(
    ({ method, current }) => method !== 'DELETE' || !inactiveServices.has(current?.Spec.Name ?? ''),
  );
  const context = createRuleContext(intent, facts, writes);
  const decisions = decideChanges(context, facts, writes);

  const { changes, adjusted } = decisions;
  const services = [...adjusted.values()];
  const short = (name: string): string => shortName(name, stack);
  const running = answer.services.map(nameOf);
  const written = new Set(writes.map(({ current, body }) => (current?.Spec ?? body)?.Name));
  const changed = new Set(changes.map(({ name }) => name));
  const managers = context.nodes.filter(({ role, isReady }) => role === 'manager' && isReady);
  const openedHosts = findOpenedHosts(services, context);
  const plan: StackPlan = {
    stack,
    changes,
    unchanged: running.filter((name) => written.has(name) && !changed.has(short(name))).map(short),
    orphans: running.filter((name) => !written.has(name) && !inactiveServices.has(name)).map(short),
    notes: collectNotes(services, facts),
    remarks: [facts.source, ...services].flatMap(({ remarks = [] }) => remarks),
    warnings: collectWarnings(decisions, facts),
    risks: services.flatMap(({ risks }) => risks),
    ...(openedHosts.length > 0 && { openedHosts }),
    evidence: facts.evidence,
    inventory: facts.inventory,
    nextRecord: createInventoryAfterPlan(decisions.state),
    before: context.before,
    rolledBack: findRolledBackServices(services, context.before),
    managers: managers.map(({ hostname }) => hostname),
  };
  return {
    plan,
    problems: collectProblems(decisions, facts),
    lacksIpAddresses: decisions.networkUse.problems.length > 0,
  };
}

function createRuleContext(intent: PlanIntent, facts: GatheredFacts, writes: readonly DockerWrite[]): RuleContext {
  const { source, answer, cluster, inventory, results, evidence, roles } = facts;
  const { stack, tree } = source;
  const { services, known } = answer;
  const { nodes, engine, tasks, kept } = answer.facts;
  const asked = toPlannedServices(source, answer);
  const pruned = writes
    .filter(({ method, path }) => method === 'DELETE' && path.startsWith('/services'))
    .flatMap(({ current }) => current?.Spec ?? []);
  const conditions = classifyServices(stack, services, tasks);
  const hasStep = known.services.some(({ labels }) => labels[ONE_COMMAND_LABEL] === stack);
  const before = {
    stack,
    services,
    conditions,
    networks: networkNames(known),
    kept,
    tasks,
    configs: known.configs,
    hasStep,
  };
  return {
    intent,
    cluster,
    stack,
    tree,
    results,
    asked,
    planned: asked,
    pruned,
    before,
    inventory,
    known,
    nodes,
    engine,
    evidence,
    roles,
  };
}

interface Decisions {
  /**
   * The services as the deploy rules have adjusted them, by the ID of the request that would create or update each
   * service.
   */
  readonly adjusted: ReadonlyMap<string, AdjustedService>;
  /** The warnings and problems about data that would be lost, for each service that the plan removes. */
  readonly removals: readonly (RuleResult & { readonly name: string })[];
  readonly changes: readonly StackChange[];
  /** The names of the services that swap published ports with each other, so that no order of updates works. */
  readonly exchange: readonly string[];
  /** The warnings and problems about networks that have too few IP addresses for the changes. */
  readonly networkUse: Required<Pick<RuleResult, 'warnings' | 'problems'>>;
  /**
   * The stack as the plan would leave it. `result` has the warnings and problems that the final check found in that
   * state.
   */
  readonly state: PlannedState;
  readonly result: ReturnType<typeof checkResult>;
}

function decideChanges(context: RuleContext, facts: GatheredFacts, writes: readonly DockerWrite[]): Decisions {
  const { source, answer } = facts;
  const { intent, stack, before } = context;
  const services = applyRules(SERVICE_RULES, context);
  const adjusted = new Map<string, AdjustedService>();
  // The rules return one service for each request, in the order of the requests.
  for (const [index, { id }] of selectServiceWrites(answer).entries()) {
    const service = services[index];
    if (service !== undefined) adjusted.set(id, service);
  }
  const removals = context.pruned.map((Spec) => {
    const name = shortName(nameOf({ Spec }), stack);
    return { name, ...judgeRemoval(name, Spec, context) };
  });
  const unordered = listChanges(writes, adjusted, { source, before });
  const ports = new Map(before.services.map((service) => [nameOf(service), listFixedPublishedPorts(service.Spec)]));
  const { changes, exchange } = orderChanges(unordered, ports);
  const state = { ...context, planned: [...adjusted.values()], changes, owned: listOwnedDisks(context) };
  const networkUse = judgeNetworkUse(intent, changes, facts);
  return { adjusted, removals, changes, exchange, networkUse, state, result: checkResult(state) };
}

/**
 * Checks that the Swarm's networks have enough IP addresses for the changes. A lack of addresses is only a warning for
 * a rollback, and if the services have had as many addresses before. It isn't checked again for the remaining changes
 * of a plan that the user has approved.
 */
function judgeNetworkUse(
  intent: PlanIntent,
  changes: readonly StackChange[],
  { answer, released = [] }: GatheredFacts,
): Decisions['networkUse'] {
  const overfull = intent.approved === undefined ? findOverfullNetworks(changes, answer, released) : [];
  const allowed = overfull.filter(({ isReturn }) => isReturn || intent.command === 'rollback');
  return {
    warnings: allowed.map(
      ({ path: [, name], found }) =>
        `${name} ${found}. The command continues anyway, because it only returns to what ran before`,
    ),
    problems: overfull.filter((one) => !allowed.includes(one)),
  };
}

/** The ids of the services that Swarm is rolling back, or has rolled back, to the spec that the plan wants. */
function findRolledBackServices(
  plannedServices: readonly AdjustedService[],
  { stack, services, networks }: StackNow,
): ReadonlySet<string> {
  const specs = new Map(plannedServices.map(({ name, spec }) => [name, spec]));
  const rolledBack = services.filter((service) => {
    if (!service.UpdateStatus?.State?.startsWith('rollback')) return false;
    const spec = specs.get(shortName(nameOf(service), stack)) ?? service.Spec;
    return compareSpecs(service.Spec, spec, networks).length === 0;
  });
  return new Set(rolledBack.map(({ ID }) => ID));
}

function collectNotes(services: readonly AdjustedService[], facts: GatheredFacts): readonly string[] {
  const { source, answer, cluster, results } = facts;
  return [
    ...source.notes,
    ...listOwnProxyNotes(results.issuers ?? [], cluster.spec),
    ...extractDockerNotes(answer.stderr, (image) => Object.hasOwn(answer.facts.unresolved, image)),
    ...describeUnresolvedImages(services, answer.facts),
    ...new Set(services.flatMap(({ notes }) => notes)),
  ];
}

function collectWarnings(
  { adjusted, removals, networkUse, result }: Decisions,
  facts: GatheredFacts,
): readonly string[] {
  const { source, answer, cluster, results } = facts;
  return [
    ...correctIssuerWarnings(source.warnings ?? [], results.issuers ?? [], cluster.spec),
    ...networkUse.warnings,
    ...(source.tree === undefined ? [] : warnOfChangedNetworks(source.stack, source.tree, answer.known)),
    ...new Set([...adjusted.values(), ...removals, result].flatMap(({ warnings = [] }) => warnings)),
  ];
}

function collectProblems(
  decisions: Decisions,
  { source, answer, missingImages }: GatheredFacts,
): readonly ServiceProblem[] {
  const { adjusted, removals, changes, exchange, networkUse, result } = decisions;
  const problemsOfServices = [...adjusted].flatMap(([id, service]) => {
    const isChanged = changes.some((one) => one.id === id);
    const refusal = answer.writes.find((one) => one.id === id)?.refusal;
    const refused = isChanged && refusal ? [parseEngineRefusal(refusal)] : [];
    const serviceProblems = [...service.problems, ...refused, ...refuseMissingImage(service, missingImages)];
    return serviceProblems.map((problem) => prefixPath(['services', service.name], problem));
  });
  return [
    ...exchange.map((name) => prefixPath(['services', name], PORT_SWAP_PROBLEM)),
    ...networkUse.problems,
    ...removals.flatMap(({ name, problems = [] }) =>
      problems.map((problem) => prefixPath(['services', name], problem)),
    ),
    ...problemsOfServices,
    ...result.problems,
    ...findRefusedObjects(source, changes, answer),
  ];
}

const PORT_SWAP_PROBLEM: ServiceProblem = {
  path: ['ports'],
  found: 'swaps ports with another service. Swarm changes one service at a time, so neither port would be free',
  remedy: 'two deployments, the first one without the port',
};

function prefixPath(path: readonly string[], problem: ServiceProblem): ServiceProblem {
  return { ...problem, path: [...path, ...problem.path] };
}

function findRefusedObjects(
  { stack, tree }: PlanSource,
  changes: readonly StackChange[],
  { facts: { engine } }: PlanAnswer,
): readonly ServiceProblem[] {
  return changes.flatMap(({ kind, verb, name, spec }) => {
    if (kind === 'service' || verb !== 'add' || spec === undefined || engine === undefined) return [];
    const entries = [...fieldsOf(fieldAt(tree, `${kind}s`))];
    const [key = name] = entries.find(([, entry]) => textOf(fieldAt(entry, 'name')) === spec.Name) ?? [];
    return predictObjectRefusals({ kind, spec }, stack, engine).map((problem) =>
      prefixPath([`${kind}s`, key], problem),
    );
  });
}
