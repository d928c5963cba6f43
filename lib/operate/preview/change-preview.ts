import type { RefreshHold } from '../../cluster/groups/refresh-delays.ts';
import type { Wait } from '../../cluster/input.ts';
import type { ActionKind, Held } from '../../controller/plan/action.ts';
import type { Architecture } from '../../spec/groups/instance-type.ts';

/** What a change of the spec would do to a cluster. Plain data, shown as text, JSON and YAML. */
export interface ChangePreview {
  /** The fields that differ between the two specs. */
  readonly changes: readonly FieldChange[];
  /** All steps from the current state to the declared one, in the controller's order. */
  readonly steps: readonly PreviewStep[];
  /** The actions of the controller's next pass. */
  readonly next: readonly NextAction[];
  readonly held: readonly Held[];
  readonly waiting: readonly Wait[];
  /** The number of machines that new ones replace. */
  readonly replaced: number;
  /** The number of new machines that replace none. */
  readonly launched: number;
  /** The number of terminated machines that none replaces. */
  readonly ended: number;
  /** The number of machines that are changed while they run. */
  readonly inPlace: number;
  /** Declared changes that the controller would not make. */
  readonly refused: readonly ChangeRefusal[];
  /** Missing if the spec stays the same, like `warnings`. */
  readonly layout?: readonly GroupLayout[];
  /** The risks of the change. A second line is there to be copied into the spec. */
  readonly warnings?: readonly string[];
  /** The replacement among `refused` that only waits for consent. Missing if there is none. */
  readonly outage?: AwaitedOutage | undefined;
  /** Missing if the steps cost no local data. */
  readonly atRisk?: DataAtRisk | undefined;
  /** The homes among the replaced machines. Missing if there are none. */
  readonly pauses?: readonly HomePause[] | undefined;
  /** Missing if no refresh concerns a volume. */
  readonly refreshes?: readonly NextRefresh[] | undefined;
}

export interface GroupLayout {
  readonly group: string;
  readonly instanceType: string;
  readonly processor: Architecture;
  /** Each logical ID with its zone. A group with a size has the zones over which it spreads. */
  readonly places: readonly { readonly zone: string; readonly logicalId?: string }[];
}

/** The only manager needs a new machine. */
export interface AwaitedOutage {
  readonly logicalId: string;
  /** A clause. */
  readonly why: string;
  /** When the controller replaces it by itself, e.g. `Sun 03:00-06:00 UTC`; `undefined`: never. */
  readonly window: string | undefined;
}

/** Local volumes whose services will begin empty. */
export interface DataAtRisk {
  readonly volumes: readonly string[];
  /** A clause for each volume, and one if the list is incomplete. */
  readonly risks: readonly string[];
  /** Complete sentences. */
  readonly remedy: string;
}

/** Services that stop while their home is replaced. */
export interface HomePause {
  readonly home: string;
  readonly volumes: readonly string[];
  /** Empty if the managers have not listed them. */
  readonly services: readonly string[];
}

/** The next refresh that the controller would begin by itself. */
export interface NextRefresh {
  readonly group: string;
  /** When the image is old enough, in milliseconds since the epoch. */
  readonly due: number;
  /** E.g. `Sun 03:00-06:00 UTC`; `undefined`: it may begin at any time. */
  readonly window: string | undefined;
  readonly pauses: readonly HomePause[];
  readonly hold: RefreshHold | undefined;
}

export interface FieldChange {
  /** E.g. `network.cidr`, `groups.workers.instanceType`. */
  readonly path: string;
  /** As text for people; `-` if the field is absent. */
  readonly from: string;
  readonly to: string;
  readonly effect: FieldEffect;
}

/** What a changed field causes. */
export type FieldEffect =
  /** New machines replace the old ones. */
  | 'replace'
  /** Running machines get the new value. */
  | 'in-place'
  /** The group gets more or fewer machines. */
  | 'count'
  /** Nothing beyond the commit. */
  | 'none'
  /** Only `cdk deploy` can make the change. */
  | 'deploy'
  /** The field can't change after the first deployment. */
  | 'never';

export type StepKind = 'settings' | 'launch' | 'replace' | 'hand-over' | 'end';

export interface PreviewStep {
  readonly what: StepKind;
  /** A logical ID, or a group. */
  readonly subject: string;
  /** The number of machines. */
  readonly count: number;
  readonly reason: string;
}

/** One action of the next pass, or several equal ones. */
export interface NextAction {
  readonly what: ActionKind;
  /** The action in words, e.g. `launch a machine`. */
  readonly does: string;
  readonly subject: string;
  readonly reason: string;
}

export interface ChangeRefusal {
  /**
   * A stable name: `needs-deploy`, `fixed`, `home`, `boot-script`, `old-controller`, `paused`, `no-majority`,
   * `recovering`, `removing`, `endless`.
   */
  readonly code: string;
  readonly what: string;
  readonly why: string;
  /** What the operator can do about it, as a complete sentence. */
  readonly remedy: string;
}
