import { shortList } from '../../../base/text/few.ts';
import {
  ALMOST_FULL_PERCENT,
  describeMachineInodeShortage,
  findFullDisksOfManagers,
  findFullWorkers,
} from '../../../cluster/disks/fullness.ts';
import type { MachineProbe } from '../../../cluster/seen/observation.ts';
import type { DoctorFacts } from '../facts.ts';
import type { Finding } from '../finding.ts';
import { adviseOnDisk, type DiskAdvice } from './disk-advice.ts';

/** A machine with fewer free bytes for Docker gets a warning. */
const MIN_FREE = 2 * 2 ** 30;
/**
 * The maximum number of machines that `doctor` asks what fills their disks, because each needs its own session and gets
 * its own entry in the output.
 */
const MAX_EXAMINED = 5;

/** The machines that `doctor` asks what fills their disks, the fullest first. */
export function machinesShortOfSpace(answers: readonly MachineProbe[]): readonly string[] {
  return answers
    .flatMap(({ instanceId, freeBytes, usedBytes = 0 }) => {
      if (freeBytes === undefined) return [];
      const isAlmostFull = Math.ceil((100 * usedBytes) / (usedBytes + freeBytes)) >= ALMOST_FULL_PERCENT;
      return isAlmostFull || freeBytes < MIN_FREE ? [{ instanceId, freeBytes }] : [];
    })
    .sort((a, b) => a.freeBytes - b.freeBytes)
    .slice(0, MAX_EXAMINED)
    .map(({ instanceId }) => instanceId);
}

function adviseOnMachine({ cluster, diskUse }: DoctorFacts, instanceId: string): DiskAdvice {
  return adviseOnDisk(cluster.instancesById.get(instanceId)?.logicalId ?? instanceId, diskUse?.get(instanceId));
}

function createFinding(severity: Finding['severity'], what: string, { users, remedy }: DiskAdvice): Finding {
  return { check: 'engines', severity, what: `${what}${users}`, remedy };
}

/**
 * Reports each manager whose disk the cluster's diagnosis calls full, and adds what fills the disk, if the manager has
 * reported that.
 */
function reportFullManagers(facts: DoctorFacts): readonly Finding[] {
  return findFullDisksOfManagers(facts.cluster).flatMap(({ logicalId, instanceId, kind }) => {
    if (kind === 'root' || facts.diskUse?.has(instanceId) !== true) return [];
    const diagnosed = facts.overview.findings.find(
      (one) => one.kind === 'machine-disk-full' && one.subject === logicalId,
    );
    if (diagnosed === undefined) return [];
    const detailed = createFinding('error', diagnosed.cause.replace(/\.$/, ''), adviseOnMachine(facts, instanceId));
    return [{ ...detailed, kind: diagnosed.kind, subject: logicalId }];
  });
}

/**
 * Makes the warnings about machines that are short of disk space. A machine that has reported what fills its disk gets
 * its own warning, and the other machines share one.
 */
function warnOfLowSpace(
  facts: DoctorFacts,
  machines: readonly MachineProbe[],
  text: { what(names: string): string; readonly remedy: string },
): readonly Finding[] {
  const ids = machines.map(({ instanceId }) => instanceId);
  const examined = ids.filter((id) => facts.diskUse?.has(id));
  const others = ids.filter((id) => !examined.includes(id));
  const shared = createFinding('warning', text.what(shortList(others)), { users: '', remedy: text.remedy });
  return [
    ...examined.map((id) => createFinding('warning', text.what(id), adviseOnMachine(facts, id))),
    ...(others.length > 0 ? [shared] : []),
  ];
}

/** Reports the machines whose own disks are almost full, for `everswarm doctor`'s check `engines`. */
export function spaceFindings(facts: DoctorFacts): readonly Finding[] {
  const { answers, cluster } = facts;
  const workers = findFullWorkers(cluster, (id) => answers.find(({ instanceId }) => instanceId === id));
  const ofWorkers = answers.filter(({ instanceId }) => workers.includes(instanceId));
  const managers = findFullDisksOfManagers(cluster).flatMap(({ instanceId, kind }) =>
    kind === 'volume' ? [instanceId] : [],
  );
  const short = answers
    .filter(({ instanceId }) => !workers.includes(instanceId) && !managers.includes(instanceId))
    .filter(({ freeBytes }) => freeBytes !== undefined && freeBytes < MIN_FREE);
  return [
    ...reportFullManagers(facts),
    ...[...Map.groupBy(ofWorkers, describeMachineInodeShortage)].flatMap(([shortage, alike]) =>
      warnOfLowSpace(facts, alike, {
        what: (names) => `a disk is almost full on ${names}${shortage === undefined ? '' : `: ${shortage}`}`,
        remedy: 'See `everswarm docs worker-full`.',
      }),
    ),
    ...warnOfLowSpace(facts, short, {
      what: (names) => `less than 2 GiB free at /var/lib/docker on ${names}`,
      remedy: 'Run `everswarm machine prune` with each of these machines, or declare a larger volume.',
    }),
  ];
}
