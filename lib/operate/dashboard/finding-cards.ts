import { truncate } from '../../base/text/truncate.ts';
import { RESUME_COMMAND } from '../../cluster/diagnosis/controller-findings.ts';
import { type ClusterFinding, describeCause } from '../../cluster/diagnosis/finding.ts';
import { chooseFindingTone, type OverviewHeadline, sortWorstFirst } from '../overview/headline.ts';

/**
 * A card at the top of the dashboard's widget about one diagnosed problem (a finding): its cause, its effect and what
 * to do.
 */
export interface FindingCard {
  readonly tone: OverviewHeadline['tone'];
  readonly cause: string;
  readonly effect: string;
  readonly nextStep: readonly TextPart[];
}

export interface TextPart {
  readonly text: string;
  readonly isCode: boolean;
}

/**
 * The maximum number of problem cards on the dashboard, because more would push the services out of the widget.
 * `everswarm status --all` shows all problems.
 */
const MAX_CARDS = 4;
/**
 * The maximum length of a problem's cause on the dashboard. A cause may quote a machine, whose messages can have any
 * length.
 */
const MAX_CAUSE_LENGTH = 600;

const PRESS_RESUME = `Press Resume, or run \`${RESUME_COMMAND}\`, so that the controller repairs again.`;

/**
 * Splits advice into prose and commands, so that the dashboard can show the commands as code. The advice has its
 * commands in backticks.
 */
export function splitAtCommands(text: string): readonly TextPart[] {
  return text.split('`').map((part, index) => ({ text: part, isCode: index % 2 === 1 }));
}

/** Selects the findings that get a card, the worst first. */
export function selectCardFindings(findings: readonly ClusterFinding[]): readonly ClusterFinding[] {
  return sortWorstFirst(findings).slice(0, MAX_CARDS);
}

export function findingCards(findings: readonly ClusterFinding[]): readonly FindingCard[] {
  return selectCardFindings(findings).map((finding) => ({
    tone: chooseFindingTone(finding),
    cause: truncate(describeCause(finding), MAX_CAUSE_LENGTH),
    effect: finding.effect,
    nextStep: splitAtCommands(finding.nextStep.command === RESUME_COMMAND ? PRESS_RESUME : finding.nextStep.text),
  }));
}
