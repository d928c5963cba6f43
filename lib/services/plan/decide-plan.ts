import { isRemark } from '../../base/text/remarks.ts';
import { fieldAt, fieldsOf, textOf } from '../compose/values/tree.ts';
import { correctClosedPortNotes } from '../compose/visitors/closed-ports.ts';
import { nameOf, ONE_COMMAND_LABEL, type ServiceSpec, shortName } from '../docker/service-spec.ts';
import type { PlanIntent } from '../model/plan-input.ts';
import type { PlanSource, ServiceProblem, StackChange, StackNow, StackPlan } from '../model/stack-plan.ts';
import { findOpenedHosts } from '../rules/access/check-access.ts';
import { listDataConversions } from '../rules/database/conversions.ts';
import { findInactiveServices } from '../rules/disks/services.ts';
import {
  listAskedSettings,
  listRuledProblems,
  listRuledTexts,
  listRuledWarnings,
  type Ruling,
  ruleOnFindings,
} from '../rules/effects.ts';
import { asWarning, attributeFindings, type Objection, type PlanFindings } from '../rules/findings.ts';
import { RESULT_STEPS, RULE_STEPS } from '../rules/guarantees.ts';
import { createInventoryAfterPlan } from '../rules/inventory/next-record.ts';
import { listOwnedDisks } from '../rules/inventory/owned-disks.ts';
import type { AdjustedService, RuleContext } from '../rules/rule.ts';
import { applyRules, checkResult, selectDueSteps } from '../rules/steps.ts';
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
  /** The final specs of all planned services, also of the unchanged ones. */
  readonly specs: readonly ServiceSpec[];
  readonly rulings: readonly Ruling[];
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
  const services = applyRules(selectDueSteps(RULE_STEPS, intent), context);
  const adjusted = indexByRequest(services, answer);
  const ports = new Map(answer.services.map((service) => [nameOf(service), listFixedPublishedPorts(service.Spec)]));
  const unordered = listChanges(writes, adjusted, { source, before: context.before, intent });
  const { changes, exchange } = orderChanges(unordered, ports);
  const state = { ...context, planned: services, changes, owned: listOwnedDisks(context) };
  const networkUse = intent.approved === undefined ? checkNetworkUse(changes, facts) : [];
  const fileWarnings = correctIssuerWarnings(source.warnings ?? [], facts.results.issuers ?? [], facts.cluster.spec);
  const findings = [
    ...fileWarnings.map((text) => asWarning('adviceOnFiles', text)),
    ...exchange.map((service): Objection => ({ kind: 'cannotStart', service, problem: PORT_SWAP_PROBLEM })),
    ...networkUse,
    ...(source.tree === undefined ? [] : warnOfChangedNetworks(stack, source.tree, answer.known)).map((text) =>
      asWarning('ignoredSetting', text),
    ),
    ...services.flatMap((service) => service.findings),
    ...findEngineRefusals(adjusted, changes, facts),
    ...checkResult(selectDueSteps(RESULT_STEPS, intent), state),
  ];
  const rulings = ruleOnFindings(findings, intent);
  const short = (name: string): string => shortName(name, stack);
  const running = answer.services.map(nameOf);
  const written = new Set(writes.map(({ current, body }) => (current?.Spec ?? body)?.Name));
  const changed = new Set(changes.map(({ name }) => name));
  const managers = context.nodes.filter(({ role, isReady }) => role === 'manager' && isReady);
  const openedHosts = findOpenedHosts(state);
  const askedSettings = listAskedSettings(rulings);
  const conversions = listDataConversions(state);
  const dataMoves = rulings.flatMap((ruling) => (ruling.effect === 'move' ? ruling.move : []));
  const dataSaves = rulings.flatMap((ruling) => ('saves' in ruling && ruling.saves) || []);
  const plan: StackPlan = {
    stack,
    changes,
    unchanged: running.filter((name) => written.has(name) && !changed.has(short(name))).map(short),
    orphans: running.filter((name) => !written.has(name) && !inactiveServices.has(name)).map(short),
    ...collectMessages(rulings, services, facts),
    ...(openedHosts.length > 0 && { openedHosts }),
    ...(askedSettings.length > 0 && { askedSettings }),
    ...(conversions.length > 0 && { conversions }),
    ...(dataMoves.length > 0 && { dataMoves }),
    ...(dataSaves.length > 0 && { dataSaves }),
    evidence: facts.evidence,
    inventory: facts.inventory,
    nextRecord: createInventoryAfterPlan(state, source.formerlyDeclared),
    before: context.before,
    rolledBack: findRolledBackServices(services, context.before),
    managers: managers.map(({ hostname }) => hostname),
  };
  return {
    plan,
    specs: services.map(({ spec }) => spec),
    rulings,
    problems: listRuledProblems(rulings),
    lacksIpAddresses: listRuledProblems(ruleOnFindings(networkUse, intent)).length > 0,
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
    neighbours: facts.neighbours,
    nodes,
    engine,
    evidence,
    roles,
    settings: facts.settings,
    acceptedLogins: facts.acceptedLogins,
  };
}

/** Pairs the services with the IDs of the requests that would write them. The rules keep the order of the requests. */
function indexByRequest(
  services: readonly AdjustedService[],
  answer: PlanAnswer,
): ReadonlyMap<string, AdjustedService> {
  const adjusted = new Map<string, AdjustedService>();
  for (const [index, { id }] of selectServiceWrites(answer).entries()) {
    const service = services[index];
    if (service !== undefined) adjusted.set(id, service);
  }
  return adjusted;
}

/**
 * Checks that the Swarm's networks have enough IP addresses for the changes. A lack of addresses is only a warning if
 * the services have had as many addresses before.
 */
function checkNetworkUse(changes: readonly StackChange[], { answer, released = [] }: GatheredFacts): PlanFindings {
  return findOverfullNetworks(changes, answer, released).map(({ isReturn, ...problem }) => {
    const [, name] = problem.path;
    const warning = `${name} ${problem.found}. The command continues anyway, because it only returns to what ran before`;
    return isReturn ? asWarning('mayNotWork', warning) : { kind: 'mayNotStart', problem, warning };
  });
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

/** Sorts the messages of the Compose files, of Docker and of the rules into the fields that a plan prints. */
function collectMessages(
  rulings: readonly Ruling[],
  services: readonly AdjustedService[],
  { source, answer, cluster, results }: GatheredFacts,
): Pick<StackPlan, 'notes' | 'news' | 'remarks' | 'warnings' | 'risks'> {
  const texts = rulings.flatMap((ruling) => ('text' in ruling ? ruling.text : []));
  const fromTasks = rulings.filter(({ finding }) => finding.isFromTasks);
  return {
    notes: [
      ...correctClosedPortNotes(source.notes, results.closedPorts ?? [], cluster.spec),
      ...listOwnProxyNotes(results.issuers ?? [], cluster.spec),
      ...extractDockerNotes(answer.stderr, (image) => Object.hasOwn(answer.facts.unresolved, image)),
      ...describeUnresolvedImages(services, answer.facts),
      ...new Set(listRuledTexts(rulings, 'note')),
    ],
    news: listRuledTexts(
      rulings.filter(({ finding }) => finding.kind === 'news'),
      'note',
    ),
    remarks: [...(source.remarks ?? []), ...texts.filter(isRemark)],
    warnings: listRuledWarnings(rulings),
    risks: listRuledTexts(fromTasks, 'warn'),
  };
}

/** Finds the services, networks, secrets and configs that Docker would refuse, or whose image it can't get. */
function findEngineRefusals(
  adjusted: ReadonlyMap<string, AdjustedService>,
  changes: readonly StackChange[],
  { source, answer, missingImages }: GatheredFacts,
): PlanFindings {
  const toObjection = (problem: ServiceProblem): Objection => ({ kind: 'cannotStart', problem });
  const ofServices = [...adjusted].flatMap(([id, service]) => {
    const isChanged = changes.some((one) => one.id === id);
    const refusal = answer.writes.find((one) => one.id === id)?.refusal;
    const refused = isChanged && refusal ? [parseEngineRefusal(refusal)] : [];
    const problems = [...refused, ...refuseMissingImage(service, missingImages)];
    return attributeFindings(service.name, problems.map(toObjection));
  });
  return [...ofServices, ...findRefusedObjects(source, changes, answer).map(toObjection)];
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
