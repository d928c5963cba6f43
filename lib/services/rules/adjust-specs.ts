import type { InspectedImage } from '../compose/mounts/evidence/image.ts';
import type { TranslationResults } from '../compose/results.ts';
import type { Tree } from '../compose/values/tree.ts';
import type { ServiceSpec } from '../docker/service-spec.ts';
import type { PlanOptions, ServiceProblem, StartWatch } from '../model/stack-plan.ts';
import type { NodeFacts, SwarmFacts, SwarmInventory } from '../swarm/answers.ts';
import type { EngineEvidence, TaskSeen } from '../swarm/look.ts';
import type { ReplicaBounds } from '../swarm/manager.ts';
import type { RoleAccess } from '../swarm/specs/role-variables.ts';

/** A service that a deployment writes. */
export interface PlannedService {
  /** The name without the stack's. */
  readonly name: string;
  /** The engine's spec that the service will get. */
  readonly spec: ServiceSpec;
  /** The spec that the service has now; `undefined` if it is new. */
  readonly current: ServiceSpec | undefined;
  /** Its entry in the Compose files; `undefined` when a stack returns to its previous deployment. */
  readonly entry: Tree | undefined;
}

/** What an adjustment may know beside the service. */
export interface RuleContext {
  readonly stack: string;
  /** The Compose files; `undefined` when a stack returns to its previous deployment. */
  readonly tree: Tree | undefined;
  /** What the translations of the files have found. @default nothing */
  readonly results?: TranslationResults;
  /** All services of the deployment, also this one and the unchanged ones, as the former adjustments left them. */
  readonly planned: readonly PlannedService[];
  /** The services that it removes. @default none */
  readonly pruned?: readonly ServiceSpec[];
  readonly known: SwarmInventory;
  /** @default their free resources are unknown */
  readonly nodes?: readonly NodeFacts[];
  /** The engine of the manager that plans. */
  readonly engine?: SwarmFacts['engine'];
  /** @default no engine was asked about images and tasks */
  readonly evidence?: EngineEvidence;
  /** The cluster's roles that the services name. @default none */
  readonly roles?: ReadonlyMap<string, RoleAccess>;
  readonly options: PlanOptions;
}

export interface RuleResult extends StartWatch {
  /** @default the spec stays */
  readonly spec?: ServiceSpec;
  /** The write keeps the number that the service has by then, within these. @default it has the spec's number */
  readonly bounds?: ReplicaBounds;
  /** The plan shows these lines below the service, if it adds or changes the service. */
  readonly lines?: readonly string[];
  /** What the user should know, one sentence each. The plan shows equal ones once. */
  readonly notes?: readonly string[];
  /** Notes about what can cost data. */
  readonly warnings?: readonly string[];
  /** The warnings that come from a look into the service's tasks. */
  readonly risks?: readonly string[];
  readonly problems?: readonly ServiceProblem[];
}

/** A pure rule that changes or judges the spec that Docker made of the files. It sees unchanged services, too. */
export type Adjustment = (service: PlannedService, surroundings: RuleContext) => RuleResult;

export type AdjustedService = PlannedService &
  RuleResult &
  Required<Pick<RuleResult, 'lines' | 'notes' | 'warnings' | 'risks' | 'problems'>>;

/** Passes all services through the first adjustment, then all through the next one. */
export function adjustSpecs(
  adjustments: readonly Adjustment[],
  { planned, ...surroundings }: RuleContext,
): readonly AdjustedService[] {
  let services = planned.map(
    (service): AdjustedService => ({ ...service, lines: [], notes: [], warnings: [], risks: [], problems: [] }),
  );
  for (const adjust of adjustments) {
    const around = { ...surroundings, planned: services };
    services = services.map((service) => {
      const { lines = [], notes = [], warnings = [], risks = [], problems = [], ...changed } = adjust(service, around);
      return {
        ...service,
        ...changed,
        lines: [...service.lines, ...lines],
        notes: [...service.notes, ...notes],
        warnings: [...service.warnings, ...warnings],
        risks: [...service.risks, ...risks],
        problems: [...service.problems, ...problems],
      };
    });
  }
  return services;
}

/** What a deployment does to the tasks of a service, when all other adjustments are made. */
export interface TaskChange {
  /** The spec that Docker made of the files. */
  readonly asked: ServiceSpec;
  readonly image: InspectedImage | undefined;
  readonly tasks: readonly TaskSeen[];
  /** The service is new, or Swarm replaces its tasks. */
  readonly getsTasks: boolean;
  /** Swarm replaces or removes a task that it has now. */
  readonly endsTasks: boolean;
  /** A failed update will roll back by default. */
  readonly rollsBack: boolean;
}

export type ChangeRule = (service: PlannedService, change: TaskChange, around: RuleContext) => RuleResult;
