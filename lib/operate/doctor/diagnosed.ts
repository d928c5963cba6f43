import {
  type ClusterFinding,
  describeCause,
  type FindingKind,
  findExplainingFinding,
} from '../../cluster/diagnosis/finding.ts';
import { selectHeadlineFindings } from '../overview/findings.ts';
import type { CheckName, CheckResult, Finding } from './finding.ts';

/** For each kind of problem that the cluster's diagnosis finds, the check under which `everswarm doctor` lists it. */
const CHECKS_OF_KINDS: ReadonlyMap<string, CheckName> = new Map(
  Object.entries({
    'cluster-stopped': 'controller',
    'certificate-expired': 'quorum',
    'swarm-locked': 'quorum',
    'swarm-state-lost': 'quorum',
    'quorum-lost': 'quorum',
    'managers-silent': 'quorum',
    'planned-outage': 'quorum',
    'machine-down': 'machines',
    'tasks-fail': 'machines',
    'machine-disk-full': 'engines',
    'launch-fails': 'launches',
    'ami-on-trial': 'rollouts',
    'ami-failed': 'rollouts',
    'rollout-failed': 'rollouts',
    'volume-disk-missing': 'disks',
    'volume-full': 'disks',
    'disk-held': 'disks',
    'backup-overdue': 'backups',
    'out-of-memory': 'services',
    'service-warning': 'services',
    'service-down': 'services',
    'release-failed': 'services',
    'machine-held': 'rollouts',
    'action-held': 'controller',
    'controller-paused': 'controller',
    'controller-silent': 'controller',
  } as const satisfies Record<FindingKind, CheckName>),
);

export function findDoctorCheck({ kind }: Pick<ClusterFinding, 'kind'>): CheckName {
  return CHECKS_OF_KINDS.get(kind) ?? 'controller';
}

function toDoctorFinding(finding: ClusterFinding): Finding {
  const { kind, subject, severity, effect, nextStep } = finding;
  const check = findDoctorCheck({ kind });
  return { check, severity, what: `${describeCause(finding)} ${effect}`, remedy: nextStep.text, kind, subject };
}

/**
 * Gives a problem that `everswarm doctor` has found the advice for its root cause, if the cluster's diagnosis has found
 * such a cause, for example a dead machine. The problem itself is still reported, because its check would otherwise
 * look fine.
 */
function deferToCause(finding: Finding, diagnosis: readonly ClusterFinding[]): Finding {
  const { symptom, ...rest } = finding;
  const cause = symptom === undefined ? undefined : findExplainingFinding(diagnosis, symptom);
  return cause === undefined ? rest : { ...rest, remedy: cause.nextStep.text, explainedBy: cause.kind };
}

/**
 * Adds the root causes from the cluster's diagnosis to the results of `doctor`'s checks. A problem that is only the
 * effect of such a cause gets the advice for the cause instead of its own.
 */
export function withDiagnosis(
  results: readonly CheckResult[],
  diagnosis: readonly ClusterFinding[],
): readonly CheckResult[] {
  const causes = selectHeadlineFindings(diagnosis);
  const diagnosed = causes.map(toDoctorFinding);
  return results.map((result) => {
    // Whether this check of `doctor` already reports the same problem as the cluster's diagnosis. If so, the
    // diagnosis's report is not added, because the check's report may have more details, such as what fills a disk.
    const hasDetails = (diagnosedFinding: Finding) =>
      result.findings.some(
        ({ kind, subject }) => kind === diagnosedFinding.kind && subject === diagnosedFinding.subject,
      );
    const rootCauses = diagnosed.filter(
      (diagnosedFinding) => diagnosedFinding.check === result.check && !hasDetails(diagnosedFinding),
    );
    // The check `services` is where a service's own failure is reported, so only the other checks defer to that.
    const others = result.findings.map((finding) =>
      deferToCause(finding, result.check === 'services' ? causes : diagnosis),
    );
    const problems = others.filter(({ explainedBy }) => explainedBy !== 'cluster-stopped');
    const skipped = problems.length < others.length && { looked: false, said: 'the cluster is stopped' };
    return { ...result, ...skipped, findings: [...rootCauses, ...problems] };
  });
}

/**
 * Sorts the results of `doctor`, so that the checks with a diagnosed root cause come first, in the order of those
 * causes.
 */
export function causesFirst(
  results: readonly CheckResult[],
  diagnosis: readonly ClusterFinding[],
): readonly CheckResult[] {
  const order = diagnosis.map(findDoctorCheck);
  const rank = ({ check }: CheckResult) => (order.includes(check) ? order.indexOf(check) : order.length);
  return results.toSorted((a, b) => rank(a) - rank(b));
}
