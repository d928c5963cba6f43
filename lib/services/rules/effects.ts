/**
 * The one table that says what each finding of a rule does to each command. Its principle is that a return to an earlier
 * release is refused only if it would destroy data or admit strangers.
 *
 * If each rule decided for itself, some would refuse the command that ends an outage. A service that can't return stays
 * as a whole, because a mix of two specs has never run, and whatever its health, because people roll back when things
 * are down. The rollback then plans again without that service, so that all checks judge the real result.
 */

import { type Note, noteText } from '../../base/text/remarks.ts';
import { shellWord } from '../../base/text/shell-words.ts';
import type { PlanIntent } from '../model/plan-input.ts';
import type { DataMove, DataSave, PlanWarning, ServiceProblem } from '../model/stack-plan.ts';
import {
  asWarning,
  type Objection,
  type ObjectionKind,
  type PlanFinding,
  type PlanFindings,
  type PlanMessageKind,
  type PlanWarningKind,
} from './findings.ts';

/** How a finding is shown if the command continues. */
type MessageEffect = 'line' | 'note' | 'warn' | 'omit';

/**
 * - `refuse`: the command changes nothing, unless `--skip` overrules the objection.
 * - `ask`: the command continues only if a person will see the warning and answer a question, or with `--skip`.
 * - `offer`: as `refuse`, but a person is offered to move the data to a disk first, if that takes no other step.
 * - `carry`: the data first moves to a disk, with which the service returns.
 * - `save`: the command continues, and the data is copied to disks of its own.
 * - `leave`: the service stays as it is, and the command continues with the others.
 * - `keep`: as `leave`, unless `--skip` overrules the objection.
 */
type ObjectionEffect = MessageEffect | 'refuse' | 'ask' | 'offer' | 'carry' | 'save' | 'leave' | 'keep';

/** `restore` is `rollback --restore`. It can't leave newer code alone, which would run on the older data (Safety 35). */
const COLUMNS = { deploy: 0, secrets: 0, rollback: 1, undo: 2, restore: 3, restart: 4, scale: 5 } as const;
type Row<Effect> = readonly [Effect, Effect, Effect, Effect, Effect, Effect];

// biome-ignore format: the columns are aligned
const EFFECTS: Record<PlanMessageKind, Row<MessageEffect>> & Record<ObjectionKind, Row<ObjectionEffect>> = {
  //                   deploy    rollback  undo      restore   restart   scale
  line:               ['line',   'line',   'line',   'line',   'line',   'line'],
  note:               ['note',   'note',   'note',   'note',   'note',   'note'],
  news:               ['note',   'note',   'note',   'note',   'note',   'note'],
  existingFault:      ['warn',   'warn',   'warn',   'warn',   'warn',   'warn'],
  requestedChange:    ['warn',   'warn',   'warn',   'warn',   'warn',   'warn'],
  ignoredSetting:     ['warn',   'warn',   'warn',   'warn',   'warn',   'warn'],
  mayNotWork:         ['warn',   'warn',   'warn',   'warn',   'warn',   'warn'],
  unusedData:         ['warn',   'warn',   'warn',   'warn',   'warn',   'warn'],
  hiddenFiles:        ['warn',   'warn',   'warn',   'warn',   'warn',   'warn'],
  replaceableFiles:   ['warn',   'warn',   'warn',   'warn',   'warn',   'warn'],
  disklessPath:       ['warn',   'warn',   'warn',   'warn',   'warn',   'warn'],
  otherVersion:       ['warn',   'warn',   'warn',   'warn',   'warn',   'warn'],
  unfinishedWork:     ['warn',   'warn',   'warn',   'warn',   'warn',   'warn'],
  adviceOnFiles:      ['warn',   'warn',   'warn',   'warn',   'warn',   'warn'],
  unknownFact:        ['warn',   'warn',   'warn',   'warn',   'warn',   'warn'],
  dataNotYetAtRisk:   ['warn',   'omit',   'omit',   'omit',   'warn',   'warn'],
  unsearchedTask:     ['warn',   'warn',   'warn',   'warn',   'warn',   'warn'],
  unknownVersion:     ['warn',   'omit',   'omit',   'omit',   'omit',   'omit'],
  closesHost:         ['note',   'warn',   'warn',   'warn',   'note',   'note'],
  mistakeInFiles:     ['refuse', 'warn',   'warn',   'warn',   'refuse', 'refuse'],
  cannotStart:        ['refuse', 'leave',  'leave',  'refuse', 'refuse', 'refuse'],
  mayNotStart:        ['refuse', 'warn',   'warn',   'warn',   'refuse', 'refuse'],
  lacksCredentials:   ['refuse', 'warn',   'warn',   'warn',   'warn',   'warn'],
  leavesData:         ['refuse', 'warn',   'warn',   'warn',   'refuse', 'refuse'],
  databaseLeavesData: ['refuse', 'keep',   'keep',   'keep',   'refuse', 'refuse'],
  swapsDisk:          ['refuse', 'leave',  'leave',  'leave',  'refuse', 'refuse'],
  newerCodeSwapsDisk: ['refuse', 'leave',  'leave',  'refuse', 'refuse', 'refuse'],
  cannotOpenData:     ['refuse', 'leave',  'leave',  'leave',  'refuse', 'refuse'],
  mayNotOpenData:     ['omit',   'keep',   'omit',   'keep',   'omit',   'omit'],
  losesTaskData:      ['offer',  'save',   'save',   'save',   'offer',  'offer'],
  losesTaskDatabase:  ['offer',  'carry',  'carry',  'carry',  'offer',  'offer'],
  losesFixedDatabase: ['refuse', 'leave',  'save',   'refuse', 'refuse', 'refuse'],
  mayLoseTaskData:    ['refuse', 'warn',   'warn',   'warn',   'refuse', 'refuse'],
  mayLoseDataForGood: ['refuse', 'leave',  'leave',  'refuse', 'refuse', 'refuse'],
  getsNoDisk:         ['refuse', 'omit',   'omit',   'omit',   'omit',   'omit'],
  emptyBesideData:    ['ask',    'warn',   'warn',   'warn',   'warn',   'warn'],
  unsureStack:        ['ask',    'omit',   'omit',   'omit',   'omit',   'omit'],
  bypassesProxy:      ['refuse', 'omit',   'omit',   'omit',   'omit',   'omit'],
  secondWriter:       ['refuse', 'refuse', 'refuse', 'refuse', 'refuse', 'refuse'],
  runsTwice:          ['refuse', 'omit',   'omit',   'omit',   'omit',   'omit'],
  sharedDatabase:     ['refuse', 'warn',   'warn',   'warn',   'refuse', 'refuse'],
  ambiguousName:      ['refuse', 'warn',   'warn',   'warn',   'warn',   'warn'],
  opensHost:          ['refuse', 'refuse', 'refuse', 'refuse', 'refuse', 'refuse'],
  opensDebugger:      ['refuse', 'warn',   'warn',   'warn',   'warn',   'warn'],
  opensPath:          ['ask',    'leave',  'leave',  'ask',    'refuse', 'refuse'],
  otherFiles:         ['ask',    'omit',   'omit',   'omit',   'omit',   'omit'],
  chosenFiles:        ['omit',   'omit',   'omit',   'omit',   'omit',   'omit'],
  endsUrl:            ['ask',    'warn',   'warn',   'warn',   'warn',   'warn'],
  olderCommit:        ['ask',    'omit',   'omit',   'omit',   'omit',   'omit'],
  losesValue:         ['ask',    'omit',   'omit',   'omit',   'omit',   'omit'],
  fallbackSecret:     ['ask',    'omit',   'omit',   'omit',   'omit',   'omit'],
  shellSecret:        ['ask',    'omit',   'omit',   'omit',   'omit',   'omit'],
  sharedSecret:       ['ask',    'omit',   'omit',   'omit',   'omit',   'omit'],
  sharedRole:         ['ask',    'omit',   'omit',   'omit',   'omit',   'omit'],
  otherBucket:        ['ask',    'omit',   'omit',   'omit',   'omit',   'omit'],
  rejectedLogin:      ['ask',    'warn',   'warn',   'warn',   'warn',   'warn'],
};

/** A finding, and what it does to the command that is being planned. */
export type Ruling = { readonly finding: PlanFinding } & (
  | {
      readonly effect: MessageEffect;
      readonly text: Note;
      /** The data to copy to disks of its own before the release. @default none */
      readonly saves?: readonly DataSave[] | undefined;
      /** The setting that the question before the release must name. */
      readonly asked?: string | undefined;
    }
  | { readonly effect: 'move'; readonly move: DataMove; readonly saves: readonly DataSave[] | undefined }
  | { readonly effect: 'refuse'; readonly problem: ServiceProblem }
  | { readonly effect: 'leave'; readonly finding: Objection; readonly service: string; readonly reason: string }
);

type Request = Pick<PlanIntent, 'command' | 'skip' | 'restored' | 'canAsk' | 'mayMoveData'>;

const columnOf = ({ command, restored }: Request) => COLUMNS[restored.length > 0 ? 'restore' : command];

export function ruleOnFindings(findings: PlanFindings, request: Request): readonly Ruling[] {
  return findings.map((finding) =>
    'problem' in finding
      ? ruleOnObjection(finding, request)
      : { finding, effect: EFFECTS[finding.kind][columnOf(request)], text: finding.text },
  );
}

function ruleOnObjection(finding: Objection, request: Request): Ruling {
  const { kind, service, problem, consent, warning = `${service} ${problem.found}` } = finding;
  const effect = EFFECTS[kind][columnOf(request)];
  const isOverruled = consent !== undefined && request.skip.includes(consent.volume);
  const overruled: Ruling = { finding, effect: consent?.warning ? 'warn' : 'omit', text: consent?.warning ?? warning };
  switch (effect) {
    case 'refuse':
      return isOverruled ? overruled : refuse(finding);
    case 'ask':
      if (isOverruled) return overruled;
      return request.canAsk ? { finding, effect: 'warn', text: warning, asked: consent?.setting } : refuse(finding);
    case 'offer':
      return offerMove(finding, request);
    case 'carry':
      return moveData(finding) ?? refuse(finding);
    case 'save':
      return { finding, effect: 'warn', text: finding.saving?.warning ?? warning, saves: finding.saving?.saves };
    case 'leave':
      return leaveAlone(finding, '');
    case 'keep':
      return isOverruled ? overruled : leaveAlone(finding, describeSkip(finding));
    default:
      return { finding, effect, text: warning };
  }
}

function refuse(finding: Objection): Ruling {
  const { service, problem, consent } = finding;
  const path = service === undefined ? problem.path : ['services', service, ...problem.path];
  const when = consent?.when ?? 'To continue without that data';
  const hint = consent === undefined ? '' : `. ${when}, add \`--skip ${shellWord(consent.volume)}\` to the command`;
  return { finding, effect: 'refuse', problem: { ...problem, path, remedy: `${problem.remedy}${hint}` } };
}

/** A disk that would hide code is not offered, because an edit of the Compose file can mount the disk elsewhere. */
function offerMove(finding: Objection, { canAsk, mayMoveData }: Request): Ruling {
  return (canAsk && mayMoveData && !finding.hidesCode && moveData(finding)) || refuse(finding);
}

function moveData(finding: Objection): Ruling | undefined {
  const { folders, saving, warning = '' } = finding;
  // The ruling also has the saves, for a plan that finds the data only after its release has begun.
  return folders && { finding, effect: 'move', move: { folders, warning }, saves: saving?.saves };
}

function describeSkip({ kind, consent }: Objection): string {
  const when = kind === 'mayNotOpenData' ? consent?.when : 'To do without that data';
  return `. ${when}, roll back with \`--skip ${consent?.volume}\``;
}

function leaveAlone(finding: Objection, hint: string): Ruling {
  const { service, problem } = finding;
  if (service === undefined) return refuse(finding);
  const reason = finding.reason ?? `its former version can't start: ${problem.value ?? service} ${problem.found}`;
  return { finding, effect: 'leave', service, reason: `${reason}${hint}` };
}

export function listRuledTexts(rulings: readonly Ruling[], effect: MessageEffect): readonly string[] {
  return rulings.flatMap((ruling) => (ruling.effect === effect ? noteText(ruling.text) : []));
}

export function listRuledWarnings(rulings: readonly Ruling[]): readonly PlanWarning[] {
  return [...new Set(listRuledTexts(rulings, 'warn'))] as PlanWarning[];
}

/** Passes warnings that no rule has found, such as those about a stack's history, through the table. */
export function ruleOnWarnings(
  request: Request,
  texts: readonly (readonly [PlanWarningKind, readonly string[]])[],
): readonly PlanWarning[] {
  const findings = texts.flatMap(([kind, ofKind]) => ofKind.map((text) => asWarning(kind, text)));
  return listRuledWarnings(ruleOnFindings(findings, request));
}

/** Lists the reasons to refuse the command. Their paths begin at the top of the Compose files. */
export function listRuledProblems(rulings: readonly Ruling[]): readonly ServiceProblem[] {
  return rulings.flatMap((ruling) => (ruling.effect === 'refuse' ? ruling.problem : []));
}

/** Lists the settings that may change by accident, and to which the person has yet to agree. */
export function listAskedSettings(rulings: readonly Ruling[]): readonly string[] {
  return [...new Set(rulings.flatMap((ruling) => ('asked' in ruling && ruling.asked) || []))];
}
