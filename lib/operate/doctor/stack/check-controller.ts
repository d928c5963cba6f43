import { denialIn } from '../../../aws/errors.ts';
import { askForPolicy } from '../../../base/team-policies.ts';
import { age, counted } from '../../../base/text/words.ts';
import { AWAITS_CONSENT, type HeldRule } from '../../../cluster/held-rules.ts';
import { withRemedy } from '../../../cluster/launches/launch-remedies.ts';
import { whyFailed } from '../../../cluster/launches/launches.ts';
import { LIMITS } from '../../../cluster/limits.ts';
import { SILENT_AFTER_MS } from '../../overview/silent-controller.ts';
import type { DoctorFacts } from '../facts.ts';
import type { CheckResult, Finding } from '../finding.ts';
import { typeFindings } from '../machines/check-types.ts';

/** Milliseconds. No repair takes longer than this, but a large rollout may. */
const LONG = 15 * 60_000;

const OWN_TROUBLE: readonly string[] = ['stuck', 'unreadable-record', 'side-work', 'action-fails'] satisfies HeldRule[];

export function checkAccess(facts: DoctorFacts): CheckResult {
  const { overview, wake, silent, alarms, images, missing, region, isSessionDenied } = facts;
  const findings: Finding[] = [];
  const place = { cluster: overview.cluster, region };
  const remedy = askForPolicy('view', place);
  const onlyLooks = !wake.seen && isSessionDenied === true;
  if (!wake.seen && !onlyLooks) {
    const what = `can't invoke the controller, so your commands wait for its next pass: ${wake.reason}`;
    findings.push({ check: 'access', severity: 'warning', what, remedy: askForPolicy('operate', place) });
  }
  for (const read of [alarms, images, missing]) {
    if (read.seen || denialIn(read.reason) === undefined) continue;
    findings.push({ check: 'access', severity: 'warning', what: `a check is skipped: ${read.reason}`, remedy });
  }
  const denied = [...silent].filter(([, reason]) => denialIn(reason));
  const [first] = denied;
  if (first !== undefined) {
    findings.push({ check: 'access', severity: 'error', what: `can't ask the machines: ${first[1]}`, remedy });
  }
  const said = onlyLooks
    ? `you can only look at ${overview.cluster}, so some checks are skipped`
    : `you can read ${overview.cluster} and invoke its controller`;
  return { check: 'access', said, looked: true, findings };
}

export function checkController({ overview }: DoctorFacts): CheckResult {
  const { at, lastPass, pause, mode, recovery } = overview;
  const findings: Finding[] = [];
  const add = (severity: Finding['severity'], what: string, remedy: string): void => {
    findings.push({ check: 'controller', severity, what, remedy });
  };
  const unheard = lastPass === undefined ? undefined : at - lastPass.at;
  if (lastPass === undefined || (unheard ?? 0) > SILENT_AFTER_MS) {
    const what = unheard === undefined ? 'it has not reported yet' : `it last reported ${age(unheard)} ago`;
    add('error', what, 'Check its log and its dead-letter queue. See `everswarm docs reconciler-silent`.');
  }
  if (pause !== undefined) {
    const what = `${pause.by} paused it ${age(at - pause.at)} ago, so it repairs nothing: ${pause.reason}`;
    add('warning', what, 'Resume it with `everswarm cluster resume`.');
  }
  if (mode === 'removing') add('error', 'the cluster is being deleted', 'Deploy the stack again to keep it.');
  if (recovery !== undefined) {
    const what = `a recovery from ${recovery.survivor} is running; ${recovery.by} started it`;
    const undo = recovery.begunAt === undefined ? ' `everswarm rescue recover --undo` still withdraws it.' : '';
    add('warning', what, `Follow it with \`everswarm status --watch\`.${undo}`);
  }
  for (const { rule, subject, reason } of overview.held.filter((one) => OWN_TROUBLE.includes(one.rule))) {
    add('error', `${subject}: ${reason}`, `See \`everswarm docs held-${rule}\`.`);
  }
  const broken = lastPass?.notWholeSince;
  if (broken !== undefined && at - broken > LONG && !overview.whole) {
    const what = `the cluster has not been whole for ${age(at - broken)}`;
    add('error', what, '`everswarm status` shows which actions are held, and why.');
  }
  return { check: 'controller', said: `it last reported ${age(unheard ?? 0)} ago`, looked: true, findings };
}

export function checkLaunches(facts: DoctorFacts): CheckResult {
  const { cluster } = facts;
  const failing = [...cluster.records.launches.values()].filter(
    ({ failures, confirmedAt }) => failures > 0 && confirmedAt === undefined,
  );
  const findings = failing.map((record): Finding => {
    const { slot, failures } = record;
    const isParked = failures >= LIMITS.failuresToPark;
    const cause = whyFailed(record, cluster.instancesById);
    const error = cause === undefined ? '' : `: ${withRemedy(cause)}`;
    return {
      check: 'launches',
      severity: isParked ? 'error' : 'warning',
      what: `${failures} ${failures === 1 ? 'launch' : 'launches in a row'} failed for ${slot}${error}`,
      remedy: isParked
        ? 'Fix the cause, then run `everswarm cluster reconcile`. See `everswarm docs launches-parked`.'
        : 'The controller tries again, less and less often. See `everswarm cluster events`.',
    };
  });
  return {
    check: 'launches',
    said: 'no launch is failing',
    looked: true,
    findings: [...findings, ...typeFindings(facts)],
  };
}

export function checkRollouts({ overview }: DoctorFacts): CheckResult {
  const findings = overview.groups.flatMap(({ name, rollout: { phase, pause, outdated } }): readonly Finding[] => {
    if (phase !== 'paused') return [];
    const why = `${pause?.by ?? 'the controller'} paused the rollout of ${name}: ${pause?.reason ?? ''}`;
    return [
      {
        check: 'rollouts',
        severity: 'warning',
        what: `${why}; ${counted(outdated, 'machine')} to replace`,
        remedy:
          `Continue with \`everswarm cluster rollout resume ${name}\`, ` +
          `or return with \`everswarm cluster rollout undo ${name}\`.`,
      },
    ];
  });
  const waiting = overview.held.flatMap(({ rule, subject, reason }): readonly Finding[] => {
    if (!AWAITS_CONSENT.includes(rule) && rule !== 'outage-checks' && rule !== 'outage-failed') return [];
    const severity = rule === 'outage-failed' ? 'error' : 'warning';
    return [
      { check: 'rollouts', severity, what: `${subject}: ${reason}`, remedy: `See \`everswarm docs held-${rule}\`.` },
    ];
  });
  return { check: 'rollouts', said: 'no rollout is paused', looked: true, findings: [...findings, ...waiting] };
}
