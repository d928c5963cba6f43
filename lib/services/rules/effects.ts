/** The one table that says what each finding of a rule does to each command. */

import { type Note, noteText } from '../../base/text/remarks.ts';
import type { PlanCommand, PlanIntent } from '../model/plan-input.ts';
import type { ServiceProblem } from '../model/stack-plan.ts';
import type { Objection, ObjectionKind, PlanFinding, PlanFindings, PlanMessageKind } from './findings.ts';

/** How a finding is shown if the command continues. */
type MessageEffect = 'line' | 'note' | 'warn' | 'omit';
type ObjectionEffect = MessageEffect | 'refuse';

type Row<Effect> = readonly [deploy: Effect, rollback: Effect, undo: Effect, restart: Effect, scale: Effect];
const COLUMNS = { deploy: 0, rollback: 1, undo: 2, restart: 3, scale: 4 } as const;

// biome-ignore format: the columns are aligned
const EFFECTS: Record<PlanMessageKind, Row<MessageEffect>> & Record<ObjectionKind, Row<ObjectionEffect>> = {
  //                 deploy    rollback  undo      restart   scale
  line:             ['line',   'line',   'line',   'line',   'line'],
  note:             ['note',   'note',   'note',   'note',   'note'],
  warning:          ['warn',   'warn',   'warn',   'warn',   'warn'],
  dataNotYetAtRisk: ['warn',   'omit',   'omit',   'warn',   'warn'],
  unknownVersion:   ['warn',   'omit',   'omit',   'omit',   'omit'],
  mistakeInFiles:   ['refuse', 'refuse', 'refuse', 'refuse', 'refuse'],
  cannotStart:      ['refuse', 'refuse', 'refuse', 'refuse', 'refuse'],
  mayNotStart:      ['refuse', 'warn',   'warn',   'refuse', 'refuse'],
  lacksCredentials: ['refuse', 'warn',   'warn',   'warn',   'warn'],
  leavesData:       ['refuse', 'refuse', 'refuse', 'refuse', 'refuse'],
  leavesFolder:     ['refuse', 'warn',   'warn',   'refuse', 'refuse'],
  cannotOpenData:   ['refuse', 'warn',   'warn',   'refuse', 'refuse'],
  losesTaskData:    ['refuse', 'warn',   'warn',   'refuse', 'refuse'],
  secondWriter:     ['refuse', 'refuse', 'refuse', 'refuse', 'refuse'],
  sharedDatabase:   ['refuse', 'warn',   'warn',   'refuse', 'refuse'],
  opensHost:        ['refuse', 'refuse', 'refuse', 'refuse', 'refuse'],
};

/** A finding, and what it does to the command that is being planned. */
export type Ruling = { readonly finding: PlanFinding } & (
  | { readonly effect: MessageEffect; readonly text: Note }
  | { readonly effect: 'refuse'; readonly problem: ServiceProblem }
);

type Request = Pick<PlanIntent, 'command' | 'skip'>;

export function ruleOnFindings(findings: PlanFindings, request: Request): readonly Ruling[] {
  return findings.map((finding) =>
    'problem' in finding
      ? ruleOnObjection(finding, request)
      : { finding, effect: EFFECTS[finding.kind][COLUMNS[request.command]], text: finding.text },
  );
}

function ruleOnObjection(finding: Objection, { command, skip }: Request): Ruling {
  const { kind, service, problem, consent, warning = `${service} ${problem.found}` } = finding;
  const effect = EFFECTS[kind][COLUMNS[command]];
  if (effect !== 'refuse') return { finding, effect, text: warning };
  if (consent !== undefined && skip.includes(consent.volume)) {
    return { finding, effect: consent.warning === undefined ? 'omit' : 'warn', text: consent.warning ?? warning };
  }
  const path = service === undefined ? problem.path : ['services', service, ...problem.path];
  return { finding, effect, problem: { ...withSkipHint(finding, command), path } };
}

function withSkipHint({ problem, consent }: Objection, command: PlanCommand): ServiceProblem {
  if (consent === undefined) return problem;
  const hint = `${consent.when ?? 'To continue without that data'}, add \`--skip ${consent.volume}\` to the command`;
  // A remedy is an edit of the Compose files, so a command without those files may print only what it has found.
  const field = command === 'deploy' ? 'remedy' : 'found';
  return { ...problem, [field]: `${problem[field]}. ${hint}` };
}

export function listRuledTexts(rulings: readonly Ruling[], effect: MessageEffect): readonly string[] {
  return rulings.flatMap((ruling) => (ruling.effect === effect ? noteText(ruling.text) : []));
}

/** Lists the reasons to refuse the command. Their paths begin at the top of the Compose files. */
export function listRuledProblems(rulings: readonly Ruling[]): readonly ServiceProblem[] {
  return rulings.flatMap((ruling) => (ruling.effect === 'refuse' ? ruling.problem : []));
}
