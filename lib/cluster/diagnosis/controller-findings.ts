/** Diagnoses a controller that repairs nothing, because it is paused or doesn't run. */

import { counted, formatAge } from '../../base/text/words.ts';
import { MINUTE } from '../../base/time.ts';
import { isLive } from '../groups/groups.ts';
import { isStoppedOnRequest } from '../groups/stopped.ts';
import type { FindingSource } from './facts.ts';
import { askToRun, SYMPTOM, toSentence } from './finding.ts';
import { formatInstanceCommand } from './machine-states.ts';
import { listQuorumLossSymptoms } from './swarm-findings.ts';

/**
 * The controller runs every minute and reports at least every five. After this long without a report, it counts as
 * silent.
 */
export const SILENT_AFTER_MS = 7 * MINUTE;

const NO_REPAIRS = 'Meanwhile, a machine that fails is not repaired.';

export const RESUME_COMMAND = 'everswarm cluster resume';

/** Reports calmly that a person has paused the controller and stopped all managers, for example for the night. */
export const findStoppedCluster: FindingSource = (facts) => {
  const { name, now, records, managerIds, instances } = facts.cluster;
  const { pause } = records;
  const stopped = instances.filter(isStoppedOnRequest);
  const names = stopped.map(({ id, logicalId }) => logicalId ?? id);
  const [first] = stopped;
  if (pause === undefined || first === undefined || managerIds.declared.size === 0) return [];
  if (![...managerIds.declared].every((manager) => names.includes(manager))) return [];
  const start = formatInstanceCommand('start-instances', first.zone, stopped);
  const running = instances.filter((instance) => instance.group !== undefined && isLive(instance));
  const what = running.length === 0 ? 'The cluster is stopped' : 'All managers of the cluster are stopped';
  const stillOn = running.length === 0 ? '' : ` EC2 still runs ${counted(running.length, 'other machine')}.`;
  return [
    {
      kind: 'cluster-stopped',
      subject: name,
      severity: 'note',
      cause: `${what}, and ${pause.by} paused it ${formatAge(now - pause.at)} ago (${pause.reason}).`,
      effect: `The disks keep their data.${stillOn}`,
      nextStep: {
        by: 'person',
        text: `To start the cluster, run \`${start}\`. Once that is done, run \`everswarm cluster resume\`.`,
      },
      symptoms: [
        ...listQuorumLossSymptoms(facts),
        ...names.map(SYMPTOM.machine),
        SYMPTOM.hold('paused', name),
        SYMPTOM.alarm('managers-silent'),
      ],
    },
  ];
};

export const findPause: FindingSource = ({ cluster: { name, now, records, instances } }) => {
  const { pause } = records;
  if (pause === undefined) return [];
  const stopped = instances.filter(isStoppedOnRequest);
  const [first] = stopped;
  const start = first && formatInstanceCommand('start-instances', first.zone, stopped);
  return [
    {
      kind: 'controller-paused',
      subject: name,
      severity: 'warning',
      cause: toSentence(`The controller was paused by ${pause.by} ${formatAge(now - pause.at)} ago: ${pause.reason}`),
      effect: NO_REPAIRS,
      nextStep:
        start === undefined
          ? askToRun(RESUME_COMMAND, (command) => `Run ${command}, so that the controller repairs again.`)
          : { by: 'person', text: `Start the stopped machines with \`${start}\`. Then run \`${RESUME_COMMAND}\`.` },
      symptoms: [SYMPTOM.hold('paused', name)],
    },
  ];
};

/**
 * The advice for people when the controller has stopped reporting. The alarm `reconciler-silent` includes it, because a
 * controller that doesn't run can't store a diagnosis for the alarm's mail.
 */
export const WAKE_CONTROLLER = askToRun(
  'everswarm cluster reconcile',
  (command) => `Run ${command} to start the controller. If that fails, follow \`everswarm docs reconciler-silent\`.`,
);

const READ_ERRORS = askToRun(
  'everswarm cluster events',
  (command) => `Run ${command} to see all errors, and follow \`everswarm docs reconciler-failing\`.`,
);

export const findSilentController: FindingSource = ({ cluster: { name, now }, lastPassAt, passError }) => {
  const silentFor = now - (lastPassAt ?? now);
  if (silentFor <= SILENT_AFTER_MS && passError === undefined) return [];
  const howLong = lastPassAt === undefined ? 'yet' : `for ${formatAge(silentFor)}`;
  const why = passError === undefined ? 'although it should run every minute' : `because it fails with ${passError}`;
  return [
    {
      kind: 'controller-silent',
      subject: name,
      severity: 'error',
      cause: toSentence(`The controller has not reported ${howLong}, ${why}`),
      effect: NO_REPAIRS,
      nextStep: passError === undefined ? WAKE_CONTROLLER : READ_ERRORS,
      symptoms: [SYMPTOM.alarm('reconciler-silent')],
    },
  ];
};
