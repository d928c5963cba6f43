import type { AmiSeen } from '../../../aws/ec2/images.ts';
import { formatAge } from '../../../base/text/words.ts';
import { DAY } from '../../../base/time.ts';
import type { Cluster } from '../../../cluster/cluster.ts';
import { type Group, sortedLogicalIdsOf } from '../../../cluster/groups/groups.ts';
import { imageExpiry } from '../../../cluster/groups/image-refresh.ts';
import { adviseAnotherAmi, findCurrentImageCheck, isOldAmi, parameterOf } from '../../../cluster/groups/stale-amis.ts';
import { formatStackOperand } from '../../../cluster/services/stack-of-service.ts';
import type { MissingImage } from '../../../controller/observe/impact.ts';
import { canReplaceMachines } from '../../../controller/plan/disruption-budget.ts';
import { refreshWindowOf } from '../../../spec/settings/disks.ts';
import { describeAmi } from '../../change/refresh.ts';
import type { DoctorFacts } from '../facts.ts';
import type { CheckResult, Finding } from '../finding.ts';

/**
 * `doctor` reports an automatic AMI update that is overdue by this long. Some delay is normal, because the controller
 * waits until nothing else is going on.
 */
const MAX_REFRESH_DELAY = 2 * DAY;

/** Reports the AMIs of the machines, and each image of a service that a new machine could not pull. */
export function checkImages(facts: DoctorFacts): CheckResult {
  const amis = checkAmis(facts);
  const missing = (facts.missingImages ?? []).map(describeMissingImage);
  const skipped = facts.isSessionDenied ? "; skipped: whether the registries still have the services' images" : '';
  return { ...amis, said: `${amis.said}${skipped}`, findings: [...missing, ...amis.findings] };
}

/** Reports AMIs without recent fixes, and those with which no launch will succeed. */
function checkAmis(facts: DoctorFacts): CheckResult {
  const { cluster, images } = facts;
  if (!images.seen) return { check: 'images', said: `can't read them: ${images.reason}`, looked: false, findings: [] };
  const amisById = new Map(images.value.map((image) => [image.id, image]));
  const findings = cluster.groups.flatMap((group) => {
    const image = amisById.get(cluster.committed.images[group.name]?.imageId ?? '');
    return image === undefined ? [] : (judgeAmi(facts, group, image) ?? []);
  });
  const oldest = Math.min(...images.value.flatMap(({ createdAt }) => createdAt ?? []));
  const said = Number.isFinite(oldest)
    ? `the oldest AMI for new machines is ${formatAge(cluster.now - oldest)} old`
    : "EC2 names no date for the groups' AMIs";
  return { check: 'images', said, looked: true, findings };
}

type AmiProblem = Pick<Finding, 'remedy'> & { readonly problem: string; readonly severity?: Finding['severity'] };

function judgeAmi(facts: DoctorFacts, group: Group, image: AmiSeen): Finding | undefined {
  const { cluster } = facts;
  const amiProblem = findAmiProblem(facts, group, image);
  if (amiProblem === undefined) return undefined;
  const { problem, remedy, severity = 'warning' } = amiProblem;
  const what = `the image of ${group.name}, ${describeAmi(image, cluster.now)}, ${problem}`;
  return { check: 'images', severity, what, remedy };
}

function describeRefresh({ name, spec }: Group): string {
  return spec.ami.source.kind === 'parameter'
    ? `run \`everswarm machine refresh ${name}\``
    : 'write another `ami` into swarm.yaml, and run `everswarm cluster apply`';
}

function findAmiProblem(facts: DoctorFacts, group: Group, image: AmiSeen): AmiProblem | undefined {
  const { cluster } = facts;
  const { now } = cluster;
  const parameter = parameterOf(group);
  const remedy = `To replace it, ${describeRefresh(group)}.`;
  if (image.state !== 'available') return { problem: 'can no longer be launched', remedy, severity: 'error' };
  if (parameter !== undefined && isStale(facts, group, image)) {
    const problem = `gets no more security updates, because the parameter ${parameter} names no newer AMI`;
    return { problem, remedy: adviseAnotherAmi([group]) };
  }
  if (image.deprecatedAt !== undefined && image.deprecatedAt <= now) {
    return { problem: 'is deprecated and may soon be gone', remedy };
  }
  const expiry = parameter === undefined ? undefined : imageExpiry(cluster, group);
  if (expiry !== undefined) return now < expiry ? undefined : explainLateRefresh(cluster, group, expiry);
  if (!isOldAmi(image.createdAt, now)) return undefined;
  return { problem: 'is never refreshed, so it lacks the newest fixes', remedy, severity: 'note' };
}

/**
 * True if the AMI is old, and still the newest one of its parameter. Age alone proves nothing, because a group may only
 * be waiting for its next refresh. If this person can't read the parameter, the controller's last check decides.
 */
function isStale({ cluster, newestImages }: DoctorFacts, group: Group, { id, createdAt }: AmiSeen): boolean {
  const newest = newestImages?.get(group.name);
  if (newest !== undefined) return newest === id && isOldAmi(createdAt, cluster.now);
  const check = findCurrentImageCheck(cluster, group);
  if (check === undefined || check.problem !== undefined) return false;
  if (check.stale !== undefined) return check.stale.imageId === id;
  // Older controllers store no verdict. Their check has found this AMI, unless it began a refresh that was rolled back.
  const isRolledBack = check.refreshedTo !== undefined && check.refreshedTo !== group.hash;
  return !isRolledBack && isOldAmi(createdAt, check.at);
}

/**
 * Explains why the automatic update of a group's AMI, which was due at `expiry`, has not happened. Returns `undefined`
 * if the delay is normal.
 */
function explainLateRefresh(cluster: Cluster, group: Group, expiry: number): AmiProblem | undefined {
  const { now, records } = cluster;
  const refresh = describeRefresh(group);
  const overdue = `should have been replaced ${formatAge(now - expiry)} ago`;
  if (!canReplaceMachines(group)) {
    const remedy =
      `To accept the outage, ${refresh}, ` +
      `and then \`everswarm machine replace ${sortedLogicalIdsOf(group.spec).join()}\`. ` +
      'With `update: { outage: window }`, the controller does it in the weekly window.';
    return { problem: `${overdue}, but the replacement of a single manager is an outage`, remedy };
  }
  const check = records.imageChecks?.get(group.name);
  if (check?.problem !== undefined && check.isHeld !== true) {
    return { problem: `stays: ${check.problem}`, remedy: `When that is fixed, ${refresh}.` };
  }
  const allowedDelay = MAX_REFRESH_DELAY + (refreshWindowOf(cluster.committed.spec) ? 7 * DAY : 0);
  if ((check !== undefined && check.at >= expiry) || now - expiry < allowedDelay) return undefined;
  return {
    problem: overdue,
    remedy: 'The controller waits until nothing else is in progress. See `everswarm status`.',
  };
}

function describeMissingImage({ service, image, isRefused }: MissingImage): Finding {
  const cause = isRefused
    ? `the registry of ${image} refuses the cluster's credentials`
    : `the registry no longer has ${image}`;
  return {
    check: 'images',
    severity: 'warning',
    what: `${cause}, so ${service} can't start on a new machine after a repair`,
    remedy: isRefused
      ? 'Store a new access token in the secret that `registries` in swarm.yaml names.'
      : `If \`deploy\` builds this image, run \`everswarm deploy ${formatStackOperand(service)}\`, ` +
        'which pushes the image again. Otherwise push the image, or deploy a tag that exists.',
  };
}
