/** Diagnoses failed releases. Why: docs/decisions/0064-one-diagnosis.md */

import { shortList } from '../../base/text/few.ts';
import { formatAge, momentInWords } from '../../base/text/words.ts';
import { MINUTE, type Timestamp } from '../../base/time.ts';
import type { StackFailure } from '../services/failed-releases.ts';
import type { FindingSource } from './facts.ts';
import { askToRun, type FindingStep, SYMPTOM } from './finding.ts';

/** A rollback that has reported no result for this long has lost its command, or has not helped. */
const ROLLBACK_TIMEOUT = 10 * MINUTE;

/** A deployment has several stages of up to ten minutes each. */
const DEPLOYMENT_TIMEOUT = 20 * MINUTE;

/** A command that was killed reports nothing, so people must not be told to wait for its result forever. */
function withoutOverdueCommand(failure: StackFailure, now: Timestamp): StackFailure {
  const { rollback, reportedAt, stack } = failure;
  if (failure.correction !== undefined) {
    return now - reportedAt < DEPLOYMENT_TIMEOUT ? failure : { ...failure, correction: undefined };
  }
  if (rollback === undefined || now - reportedAt < ROLLBACK_TIMEOUT) return failure;
  if (rollback === 'begun') return { ...failure, rollback: undefined, command: `everswarm rollback ${stack}` };
  return { ...failure, rollback: 'failed' };
}

const MIGRATION_SENTENCES = {
  started: 'Its migration was started, and may have changed the data.',
  finished: "Its migration has run, and a rollback doesn't undo that.",
} as const;

function describeFailure({ stack, number, isUnfinished, migration }: StackFailure): string {
  const release = number === undefined ? 'The last release' : `Release ${number}`;
  const result = isUnfinished ? 'was not finished' : 'has failed';
  const failed = `${release} of ${stack} ${result}.`;
  return migration === undefined ? failed : `${failed} ${MIGRATION_SENTENCES[migration]}`;
}

function describeEffect({ services, rollback, at }: StackFailure, now: Timestamp): string {
  if (services.length === 0) return `That was ${formatAge(now - at)} ago, and its changes may not be live.`;
  const broken = `${shortList(services)} ${services.length === 1 ? "doesn't" : "don't"} work`;
  return rollback === 'failed' ? `The rollback has failed too, and ${broken}.` : `Now ${broken}.`;
}

function describeRestore({ restore, services }: StackFailure): string {
  if (restore === undefined || services.length === 0) return '';
  const loss = `discards all writes since ${momentInWords(restore.takenAt)}`;
  return ` As a last resort, \`${restore.command}\` restores a snapshot, which ${loss}.`;
}

function describeConversion({ stack, converting, rollback }: StackFailure): string {
  if (converting === undefined) return '';
  const risk = ` Use the newer image of ${shortList(converting)}, because it may have converted the data.`;
  return rollback === 'failed' ? risk : `${risk} \`everswarm rollback ${stack}\` helps only if nothing was converted.`;
}

/** The steps come in the order of their cost: a rollback, a corrected deployment, and a restore, which loses data. */
function chooseReleaseStep(failure: StackFailure): FindingStep {
  const { stack, rollback, command, isUnfinished, converting, correction: running } = failure;
  // A rollback would stop the running release, which is probably the correction.
  if (running !== undefined)
    return { by: 'controller', text: `Release ${running} is running, so wait for its result.` };
  if (rollback === 'begun' || rollback === 'written') {
    return { by: 'controller', text: 'A rollback is running, so wait for its result.' };
  }
  const deploy = `everswarm deploy ${stack}`;
  const version = isUnfinished ? 'again' : 'a corrected version';
  const details = describeConversion(failure) + describeRestore(failure);
  const correction = `${version} with \`${deploy}\`, which keeps the data.${details}`;
  const isRollbackDoubtful = rollback === 'failed' || converting !== undefined;
  if (command === undefined || isRollbackDoubtful) return askToRun(deploy, () => `Deploy ${correction}`);
  return askToRun(command, (quoted) => `Run ${quoted}. If that doesn't help, deploy ${correction}`);
}

export const findFailedReleases: FindingSource = ({ cluster, failedReleases = [] }) =>
  failedReleases.map((stored) => {
    const failure = withoutOverdueCommand(stored, cluster.now);
    const { stack, services } = failure;
    return {
      kind: 'release-failed',
      subject: stack,
      severity: 'warning',
      cause: describeFailure(failure),
      effect: describeEffect(failure, cluster.now),
      nextStep: chooseReleaseStep(failure),
      symptoms: services.length === 0 ? [] : [...services.map(SYMPTOM.service), SYMPTOM.alarm('requests-failing')],
    };
  });
