import type { Remark } from '../../base/text/remarks.ts';
import type { TranslationResults } from '../compose/results.ts';
import type { Tree } from '../compose/values/tree.ts';
import type { ServiceSpec } from '../docker/service-spec.ts';
import type { StackInventory } from '../model/inventory.ts';
import type { ClusterFacts, PlanIntent } from '../model/plan-input.ts';
import type { ServiceProblem, StackNow, StartWatch } from '../model/stack-plan.ts';
import type { NodeFacts, SwarmFacts, SwarmInventory } from '../swarm/answers.ts';
import type { EngineEvidence } from '../swarm/look.ts';
import type { ReplicaBounds } from '../swarm/requests.ts';
import type { RoleAccess } from '../swarm/specs/role-variables.ts';

/** A service that a deployment creates or updates, with its planned and its present settings. */
export interface PlannedService {
  /** The service's name without the stack's prefix. */
  readonly name: string;
  /** The engine's spec that the service will get. */
  readonly spec: ServiceSpec;
  /** The spec that the service has now; `undefined` if it is new. */
  readonly current: ServiceSpec | undefined;
  /** The service's entry in the Compose files; `undefined` for a rollback, a restart or a scaling. */
  readonly entry: Tree | undefined;
}

/** Everything that a rule knows apart from the service that it is applied to. */
export interface RuleContext {
  readonly intent: PlanIntent;
  readonly cluster: ClusterFacts;
  readonly stack: string;
  /** The Compose files; `undefined` for a rollback, a restart or a scaling. */
  readonly tree: Tree | undefined;
  /** What was found out while the Compose files were translated for `docker stack deploy`. */
  readonly results: TranslationResults;
  /**
   * All services of the deployment, changed or not, as Docker made them of the Compose files, before any rule adjusted
   * them.
   */
  readonly asked: readonly PlannedService[];
  /** All services of the deployment (as in `asked`), with the adjustments of the rules that have run so far. */
  readonly planned: readonly PlannedService[];
  /** The services that the deployment removes. */
  readonly pruned: readonly ServiceSpec[];
  /** The stack as it is before the deployment: its services, their tasks, and its stored releases. */
  readonly before: StackNow;
  /** The stored record of the stack's disks and of how they were used, which remains when the services are gone. */
  readonly inventory: StackInventory;
  /** The services, networks, ports and objects of all stacks. */
  readonly known: SwarmInventory;
  readonly nodes: readonly NodeFacts[];
  /** The version, drivers and networks of Docker on the manager that makes the plan. */
  readonly engine: SwarmFacts['engine'];
  readonly evidence: EngineEvidence;
  /** The IAM roles of swarm.yaml that the services ask for with a label, by name. */
  readonly roles: ReadonlyMap<string, RoleAccess>;
}

export interface RuleResult extends StartWatch {
  /** The service's changed spec. @default the spec stays as it is */
  readonly spec?: ServiceSpec;
  /**
   * Lets the update keep the number of replicas that autoscaling has given the service by then, within these bounds.
   * @default the update sets the number in the service's spec
   */
  readonly bounds?: ReplicaBounds;
  /**
   * If the release admits new IP ranges to a private host: the earlier ranges, which stay in force until the release
   * has succeeded.
   */
  readonly rangesUntilSuccess?: readonly string[] | undefined;
  /** The plan shows these lines below the service, if it adds or changes the service. */
  readonly lines?: readonly string[];
  /** What the user should know, one sentence each. The plan shows duplicate notes only once. */
  readonly notes?: readonly string[];
  /**
   * Those notes and plan lines that need no action from the user, each with a kind by which code recognises it.
   * @default none
   */
  readonly remarks?: readonly Remark[] | undefined;
  /** Notes about something that can cause a loss of data. */
  readonly warnings?: readonly string[];
  /** The subset of `warnings` that comes from inspecting the service's running tasks. */
  readonly risks?: readonly string[];
  readonly problems?: readonly ServiceProblem[];
}

/**
 * A function that the planner applies to each service of a stack, whether the service changes or not. It can return an
 * adjusted Docker spec, messages for the user, or reasons to refuse the plan. It has no side effects.
 */
export type ServiceRule = (service: PlannedService, context: RuleContext) => RuleResult;

export type AdjustedService = PlannedService &
  RuleResult &
  Required<Pick<RuleResult, 'lines' | 'notes' | 'warnings' | 'risks' | 'problems'>>;

/**
 * Applies the rules to all planned services, and collects each service's final spec and messages. A rule is applied to
 * every service before the next rule begins, so that each rule sees what the earlier rules did to all services.
 */
export function applyRules(rules: readonly ServiceRule[], initialContext: RuleContext): readonly AdjustedService[] {
  let services = initialContext.planned.map(
    (service): AdjustedService => ({ ...service, lines: [], notes: [], warnings: [], risks: [], problems: [] }),
  );
  for (const rule of rules) {
    const context = { ...initialContext, planned: services };
    services = services.map((service) => {
      const { lines = [], notes = [], warnings = [], risks = [], problems = [], ...changed } = rule(service, context);
      return {
        ...service,
        ...changed,
        lines: [...service.lines, ...lines],
        notes: [...service.notes, ...notes],
        remarks: [...(service.remarks ?? []), ...(changed.remarks ?? [])],
        warnings: [...service.warnings, ...warnings],
        risks: [...service.risks, ...risks],
        problems: [...service.problems, ...problems],
      };
    });
  }
  return services;
}
