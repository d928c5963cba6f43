/** Reports actions that the controller postpones (holds) as problems, where no more specific diagnosis exists. */
import { shortList } from '../../base/text/few.ts';
import { volumeSubject } from '../disks/disks.ts';
import { holdsRefresh, isKeptForPerson } from '../groups/refresh-window.ts';
import { type HeldRule, HOLD_MESSAGES } from '../held-rules.ts';
import {
  type DiagnosisFacts,
  type FindingSource,
  type HeldAction,
  listVolumeSymptoms,
  type PossibleFinding,
} from './facts.ts';
import { askToRun, leaveToController, SYMPTOM, toSentence } from './finding.ts';
import { describeQuorumLoss, listQuorumLossSymptoms } from './swarm-findings.ts';

function describeHold({ rule, subject, reason }: HeldAction, effect: string): PossibleFinding {
  // Why the controller postpones the action, as a sentence. It may quote a machine, so it becomes the `cause`, which
  // mails show, only for the rules that are known to be safe (`HOLD_MESSAGES`). Otherwise it is the `detail`.
  const quoted = toSentence(`${subject}: ${reason}`);
  return {
    kind: 'action-held',
    about: SYMPTOM.hold(rule, subject),
    subject,
    severity: 'error',
    ...(HOLD_MESSAGES.has(rule)
      ? { cause: quoted }
      : { cause: `The controller is stuck at ${subject}.`, detail: quoted }),
    effect,
    nextStep: askToRun(`everswarm docs held-${rule}`, (command) => `Follow ${command}.`),
    symptoms: [],
  };
}

const hasRule = (rules: readonly HeldRule[]) => (hold: HeldAction) => rules.some((rule) => rule === hold.rule);

/** Reports the situations in which the controller can't bring the Swarm back by itself, such as a split Swarm. */
export const findSwarmHolds: FindingSource = (facts) =>
  facts.held.filter(hasRule(['outage-failed', 'split', 'foreign-swarm'])).map((hold) => ({
    ...describeHold(hold, describeQuorumLoss(facts.cluster)),
    kind: 'quorum-lost',
    about: SYMPTOM.quorum,
    symptoms: [...listQuorumLossSymptoms(facts), SYMPTOM.hold(hold.rule, hold.subject)],
  }));

function describeVolumeHold(facts: DiagnosisFacts, hold: HeldAction): PossibleFinding {
  const volume = facts.cluster.disks.find((disk) => volumeSubject(disk.volume) === hold.subject)?.volume;
  if (volume === undefined) return { ...describeHold(hold, 'The tasks on this machine may fail.'), kind: 'disk-held' };
  const effect = `The services that use ${volume} cannot work until its disk does.`;
  const finding = { ...describeHold(hold, effect), kind: 'disk-held' } as const;
  const symptoms = [...listVolumeSymptoms(facts, [volume]), SYMPTOM.alarm('volume-waiting')];
  if (hold.rule !== 'remount') return { ...finding, symptoms };
  return { ...finding, symptoms, nextStep: leaveToController('is mounting the disk again') };
}

/**
 * Reports disks that fail or whose machine doesn't come back. These are shown even beside a problem of that machine,
 * because they have a different remedy.
 */
export const findVolumeHolds: FindingSource = (facts) =>
  facts.held.filter(hasRule(['stranded', 'disk-fails', 'remount'])).map((hold) => describeVolumeHold(facts, hold));

const CONTROLLER_RULES: readonly HeldRule[] = ['stuck', 'unreadable-record', 'side-work', 'action-fails'];

export const findControllerHolds: FindingSource = ({ held }) =>
  held
    .filter(hasRule(CONTROLLER_RULES))
    .map((hold) => describeHold(hold, 'The controller cannot finish this step, but continues its other repairs.'));

/**
 * Reports the working machines that the controller keeps, because something on them could not come back. Machines with
 * the same local volumes are one problem, because they have one remedy.
 */
export const findHeldMachines: FindingSource = ({ cluster, held }) => {
  const holds = held.filter(isKeptForPerson).map((hold) => ({ ...hold, isRefresh: holdsRefresh(cluster, hold) }));
  const byCause = Map.groupBy(holds, (hold) =>
    hold.localVolumes === undefined ? hold : `${hold.isRefresh} ${hold.localVolumes.join()}`,
  );
  return [...byCause.values()].flatMap(([hold, ...others]): readonly PossibleFinding[] => {
    if (hold === undefined) return [];
    const { isRefresh } = hold;
    const lacks = isRefresh ? 'it gets no security updates' : 'the change waits';
    const likewise =
      others.length === 0 ? '' : ` The same goes for ${shortList(others.map(({ subject }) => subject))}.`;
    const otherHolds = others.map(({ rule, subject }) => SYMPTOM.hold(rule, subject));
    return [
      {
        ...describeHold(hold, `The machine keeps running, but ${lacks} until you act.${likewise}`),
        kind: 'machine-held',
        severity: 'warning',
        cause: toSentence(`The controller is ${hold.reason}`),
        symptoms: [...otherHolds, ...(isRefresh ? [SYMPTOM.alarm('refresh-held')] : [])],
      },
    ];
  });
};
