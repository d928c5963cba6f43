/** The first line of `status` and of the dashboard. The worst finding sets it, so that it contradicts nothing below. */

import { type ClusterFinding, type FindingKind, findAlarmCauses, SYMPTOM } from '../../cluster/diagnosis/finding.ts';
import { verdictOnServices } from '../services/in-words.ts';
import type { ClusterOverview } from './overview.ts';
import { waitsForWindow } from './requested-states.ts';

export interface OverviewHeadline {
  readonly text: string;
  readonly tone: 'good' | 'busy' | 'unsure' | 'bad' | 'off';
  /** True if the text already says how the machines are. @default it says nothing about them */
  readonly coversMachines?: boolean;
}

/** `%` stands for the finding's subject. A kind without a title leaves the headline to the count of services. */
const TITLES: ReadonlyMap<string, string | undefined> = new Map(
  Object.entries({
    'cluster-stopped': 'paused and stopped',
    'certificate-expired': "the Swarm's certificates have expired",
    'swarm-locked': 'the manager % is locked',
    'swarm-state-lost': "the Swarm's state is lost",
    'quorum-lost': 'the Swarm has no leader',
    'managers-silent': 'state unknown',
    'planned-outage': 'the only manager is being replaced',
    'machine-down': 'the machine % is down',
    'machine-disk-full': 'a disk of % is almost full',
    'tasks-fail': "tasks can't start on %",
    'launch-fails': "a machine can't be launched",
    'ami-on-trial': 'a new AMI is failing its test',
    'ami-failed': 'a new AMI has failed its test',
    'rollout-failed': 'the change of % has failed',
    'volume-disk-missing': 'the disk of % is missing',
    'volume-full': 'the disk of % needs more space',
    'disk-held': 'a disk is not available',
    'backup-overdue': 'a backup is overdue',
    'out-of-memory': 'a service has run out of memory',
    'service-warning': 'the service % needs attention',
    'service-down': undefined,
    'release-failed': 'a release of % has failed',
    'action-held': 'the controller is stuck',
    'machine-held': 'an update of % needs you',
    'controller-paused': 'repairs are paused',
    'controller-silent': 'the controller does not report',
  } as const satisfies Record<FindingKind, string | undefined>),
);

const WORST_FIRST = ['bad', 'unsure', 'busy', 'off'] as const;

/** A service that is down is only a warning for the exit code of `doctor`, but people must see it in red. */
export function chooseFindingTone({ kind, severity, symptoms }: ClusterFinding): (typeof WORST_FIRST)[number] {
  if (severity === 'note') return kind === 'cluster-stopped' ? 'off' : 'busy';
  // Silence proves no outage (Safety 42).
  if (kind === 'managers-silent') return 'unsure';
  const stopsService = symptoms.some((symptom) => symptom.startsWith(SYMPTOM.service('')));
  return severity === 'error' || stopsService ? 'bad' : 'unsure';
}

export function sortWorstFirst(findings: readonly ClusterFinding[]): readonly ClusterFinding[] {
  const rank = (finding: ClusterFinding) => WORST_FIRST.indexOf(chooseFindingTone(finding));
  return findings.toSorted((a, b) => rank(a) - rank(b));
}

/** Returns `undefined` if nothing is wrong, and there is nothing to say about services either. */
export function chooseOverviewHeadline({ findings, services }: ClusterOverview): OverviewHeadline | undefined {
  const verdict = verdictOnServices(services);
  const [worst] = sortWorstFirst(findings);
  const title = worst && TITLES.get(worst.kind);
  if (worst === undefined || title === undefined) return verdict;
  const tone = chooseFindingTone(worst);
  if (tone === 'busy' || (tone === 'unsure' && verdict?.tone === 'bad')) return verdict;
  const coversMachines = findAlarmCauses([worst], 'not-whole').length > 0;
  return { text: title.replace('%', () => worst.subject), tone, coversMachines };
}

/** Sums up the machines in a word. `whole` alone would not do, because a change that waits for Sunday is no trouble. */
export function judgeMachines(overview: ClusterOverview): 'healthy' | 'changing' | 'degraded' {
  const { whole, groups, held, doing, waiting } = overview;
  if (whole) return 'healthy';
  const hasObstacle = !held.every(waitsForWindow);
  if (hasObstacle || groups.some(({ healthy, declared }) => healthy < declared)) return 'degraded';
  return held.length > 0 && doing.length + waiting.length === 0 ? 'healthy' : 'changing';
}
