import type { PinnedImage } from '../../spec/spec.ts';
import { LIMITS } from '../limits.ts';
import type { Records, RolloutRecord } from '../records.ts';
import type { InstanceSeen } from '../seen/observation.ts';
import type { TrialRecord } from './records.ts';

/**
 * The test (trial) of a new AMI that has not passed yet (Safety 40).
 * Why: docs/decisions/0048-a-new-ami-is-on-trial.md
 */
export interface AmiTrial {
  readonly subject: Pick<TrialRecord, 'imageId' | 'pinnedAt' | 'hash'>;
  readonly formerImage: PinnedImage;
  /** True if EC2 no longer launches the former AMI. Lost machines then get the new AMI, and a failure only pauses. */
  readonly isFormerWithdrawn?: boolean;
  /** The stored progress of the AMI's test, or `undefined` if the test has not begun. */
  readonly record: TrialRecord | undefined;
  /** The IDs of the live machines that have the new AMI, and on which its test has had no result yet. */
  readonly newcomers: readonly string[];
  /** True if the next machine may get the new AMI. */
  readonly needsMachine: boolean;
}

interface RefreshedGroup {
  readonly image: PinnedImage | undefined;
  readonly hash: string | undefined;
  readonly rollout: RolloutRecord;
}

/** Finds a group's unfinished test of a new AMI. `live` has the cluster's pending and running machines. */
export function findAmiTrial(
  { image, hash, rollout }: RefreshedGroup,
  records: Records,
  live: readonly InstanceSeen[],
): AmiTrial | undefined {
  if (image?.refresh === undefined || hash === undefined) return undefined;
  const { imageId, pinnedAt, refresh } = image;
  const isRolledOut = rollout.good?.hash !== refresh.fromHash || hash === refresh.fromHash;
  if (isRolledOut) return undefined;
  const stored = records.imageChecks?.get(rollout.group)?.trial;
  const record = stored?.pinnedAt === pinnedAt && stored.hash === hash ? stored : undefined;
  const hasPassed = record !== undefined && record.baseline === undefined && record.failure === undefined;
  const isOverruled = refresh.isWithdrawn && record?.failure !== undefined && (rollout.resumedAt ?? 0) > record.at;
  if (hasPassed || isOverruled) return undefined;
  const newcomers = live.filter(({ id, configHash }) => configHash === hash && !record?.idle?.includes(id));
  return {
    subject: { imageId, pinnedAt, hash },
    formerImage: refresh.from,
    isFormerWithdrawn: refresh.isWithdrawn === true,
    record,
    newcomers: newcomers.map(({ id }) => id).sort(),
    needsMachine: record?.baseline !== undefined && record.candidate === undefined && newcomers.length === 0,
  };
}

/** True while this machine must stay drained, so that its tasks move to the machine that tests a new AMI. */
export function isDonor(trial: AmiTrial | undefined, instanceId: string, now: number): boolean {
  const donor = trial?.record?.candidate?.donor;
  return donor?.instanceId === instanceId && now < donor.until;
}

/** The tests in which this AMI has failed, in any group, the oldest first. */
export function failedTrials({ imageChecks }: Records, imageId: string): readonly TrialRecord[] {
  const trials = [...(imageChecks?.values() ?? [])].flatMap(({ trial }) => trial ?? []);
  return trials
    .filter((record) => record.imageId === imageId && record.failure !== undefined)
    .sort((a, b) => a.at - b.at);
}

/** When the controller may test a failed AMI again, or infinity if the AMI was surely to blame. */
export function nextTrialAt({ at, failure }: TrialRecord): number {
  return failure?.isConclusive === true ? Number.POSITIVE_INFINITY : at + LIMITS.trialAgain;
}
