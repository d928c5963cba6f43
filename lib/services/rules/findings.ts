/**
 * What a rule can find out about a plan. A finding doesn't say what happens to the command, because the table in
 * `effects.ts` decides that.
 */

import type { Note } from '../../base/text/remarks.ts';
import type { DataSave, ServiceProblem } from '../model/stack-plan.ts';

export type PlanFinding = PlanMessage | Objection;
export type PlanFindings = readonly PlanFinding[];

interface FindingOrigin {
  /** The service's name without the stack's prefix, which the planner fills in. @default the whole stack */
  readonly service?: string;
  /** The finding comes from inspecting running tasks, so it may only show after a first start. @default false */
  readonly isFromTasks?: boolean;
}

/**
 * The reasons why a finding may stay a mere warning. A finding that fits none of them, because it would lose data or
 * give a wrong result under default settings, must be an `Objection`.
 */
export type PlanWarningKind =
  /** The running stack has the same problem already, so a refusal would protect nothing. */
  | 'existingFault'
  /** The user has asked for this change, by an edit, an option or the command itself. */
  | 'requestedChange'
  /** A setting in the Compose files has no effect, and the service keeps the safer behaviour. */
  | 'ignoredSetting'
  /** A service may not start or work, which loses nothing and shows at once. */
  | 'mayNotWork'
  /** A service stops using data, which stays where it is. */
  | 'unusedData'
  /** A disk hides files that the image still has. */
  | 'hiddenFiles'
  /** Files end with their task, but the program can create them again. */
  | 'replaceableFiles'
  /** A path has no disk. New data there also gets `getsNoDisk`, and data that exists gets `losesTaskData`. */
  | 'disklessPath'
  /** The user has chosen another version of a database, and the release begins with a snapshot. */
  | 'otherVersion'
  /** An earlier command, such as a restore or a migration, still runs or has not finished. */
  | 'unfinishedWork'
  /** The translation of the Compose files has advice. The rules judge its result, and object if that loses data. */
  | 'adviceOnFiles'
  /** A check lacks a fact, and a refusal for that reason alone would block urgent releases. */
  | 'unknownFact';

export type PlanMessageKind =
  PlanWarningKind | 'line' | 'note' | 'news' | 'dataNotYetAtRisk' | 'unsearchedTask' | 'unknownVersion' | 'closesHost';

/** A finding that stops no command. */
export interface PlanMessage extends FindingOrigin {
  readonly kind: PlanMessageKind;
  readonly text: Note;
}

/** A setting that would change although nobody has asked for that. The rules are in the folder `accidents`. */
export type AccidentKind =
  | 'otherFiles'
  /** As `otherFiles`, but the user has chosen the files, or they change nothing. */
  | 'chosenFiles'
  | 'endsUrl'
  | 'olderCommit'
  | 'losesValue'
  | 'fallbackSecret'
  | 'shellSecret'
  | 'sharedSecret'
  | 'sharedRole'
  | 'otherBucket'
  | 'rejectedLogin';

export type ObjectionKind =
  | AccidentKind
  /** The Compose files probably don't say what their author means. */
  | 'mistakeInFiles'
  | 'cannotStart'
  | 'mayNotStart'
  | 'lacksCredentials'
  /** A service would no longer see its data, which stays in its volume. */
  | 'leavesData'
  /** As `leavesData`, for a database server that keeps its volume, but would look elsewhere for its data. */
  | 'databaseLeavesData'
  /** A rollback would take a disk that may have served from a database, or swap it for the service's former disk. */
  | 'swapsDisk'
  /** As `swapsDisk`, for a service whose newer version could reach restored data if it stayed. */
  | 'newerCodeSwapsDisk'
  /** The version of a database's image can't open the data. */
  | 'cannotOpenData'
  /** A rollback would start a database's former image on data that the present image may have converted. */
  | 'mayNotOpenData'
  /** Data without a disk would end with its task. */
  | 'losesTaskData'
  /** As `losesTaskData`, for the database file of a service's only task, which would start on an empty database. */
  | 'losesTaskDatabase'
  /** As `losesTaskDatabase`, if the command can't move the file to a disk by itself. */
  | 'losesFixedDatabase'
  /** A machine doesn't answer the search for data, and its task probably has some without a disk. */
  | 'mayLoseTaskData'
  /** As `mayLoseTaskData`, if the stopped container is no remedy: Swarm would delete it, or the data is a database. */
  | 'mayLoseDataForGood'
  /** The data of a new service or volume would have no disk, or would not reach the services that share it. */
  | 'getsNoDisk'
  /** A service would get an empty disk, while no service uses another disk of the stack. */
  | 'emptyBesideData'
  /** The name of the project's folder may have chosen the wrong stack. */
  | 'unsureStack'
  /** A new public URL would bypass a password or an IP list of the project's own proxy. */
  | 'bypassesProxy'
  | 'secondWriter'
  /** A renamed service would run beside its old self. */
  | 'runsTwice'
  | 'sharedDatabase'
  | 'ambiguousName'
  | 'opensHost'
  /** The internet would reach a debugger. */
  | 'opensDebugger'
  /** A public service, or a private one with other visitors, would get the requests of a private path. */
  | 'opensPath';

/** A finding that can stop a command. */
export interface Objection extends FindingOrigin {
  readonly kind: ObjectionKind;
  readonly problem: ServiceProblem;
  /** What the plan says if the command continues. @default the service's name, and what is wrong */
  readonly warning?: string;
  /** Why a rollback leaves the service alone, as a clause after "because". @default what is wrong */
  readonly reason?: string;
  /** The volumes that `--skip` must name before a rollback returns the service. @default none */
  readonly keptVolumes?: readonly string[];
  /** The operands with which `volumes keep` alone would end the objection. @default that command isn't enough */
  readonly folders?: readonly string[] | undefined;
  /** The image has code in one of these folders, which the folder's disk would hide. @default false */
  readonly hidesCode?: boolean;
  /** The data that a rollback copies to new disks, and the warning that says so. @default none */
  readonly saving?: { readonly saves: readonly DataSave[]; readonly warning: string };
  /** @default `--skip` doesn't overrule the objection */
  readonly consent?: SkipConsent;
}

/** How a person overrules an objection with `--skip VOLUME`. */
export interface SkipConsent {
  readonly volume: string;
  /** The words that precede ", add `--skip VOLUME`". @default "To continue without that data" */
  readonly when?: string | undefined;
  /** What the plan says once the person has agreed. @default nothing */
  readonly warning?: string | undefined;
  /** What the question before the release calls the setting that changes. @default the question doesn't name it */
  readonly setting?: string;
}

/** A line that the plan shows below a service, if it adds or changes that service. */
export const asLine = (text: Note): PlanFinding => ({ kind: 'line', text });
/** A note about what this very release does. Unlike other notes, it is shown again if the next release does the same. */
export const asNews = (text: string): PlanFinding => ({ kind: 'news', text });
export const asNote = (text: Note): PlanFinding => ({ kind: 'note', text });
export const asWarning = (kind: PlanWarningKind, text: string): PlanFinding => ({ kind, text });

export function attributeFindings(service: string, findings: PlanFindings): PlanFindings {
  return findings.map((finding) => ({ ...finding, service }));
}

export function markAsFromTasks(findings: PlanFindings): PlanFindings {
  return findings.map((finding) => ({ ...finding, isFromTasks: true }));
}

/**
 * A warning about possible data loss, as `deploy` and `doctor` print it: what is wrong, and what to do. Neither part
 * ends with a full stop.
 */
export interface DataAdvice {
  readonly what: string;
  readonly remedy: string;
}

export const formatDataAdvice = ({ what, remedy }: DataAdvice): string => `${what}. ${remedy}`;
