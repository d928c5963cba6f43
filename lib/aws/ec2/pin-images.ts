import { isDeepStrictEqual } from 'node:util';
import type { Timestamp } from '../../base/time.ts';
import { configHash } from '../../spec/groups/config-hash.ts';
import { machineCount } from '../../spec/groups/groups.ts';
import { refreshTime } from '../../spec/groups/update-policy.ts';
import type { CommittedSpec, GroupSpec, PinnedImage } from '../../spec/spec.ts';
import { checkPin, describeAmis, type ImageClients, readNewestAmi } from './images.ts';

type Pinned = Pick<CommittedSpec, 'spec' | 'images'>;

/**
 * Chooses the exact AMI that each group's machines boot from under a new `swarm.yaml`.
 * @throws ImageError
 */
export function pinImages(
  spec: Pinned['spec'],
  before: Pinned | undefined,
  clients: ImageClients,
  now: Timestamp,
): Promise<Record<string, PinnedImage>> {
  return confirmImages({ spec, images: selectKeptAmiPins(spec, before) }, before, clients, now);
}

/**
 * Selects the AMIs that were chosen (pinned) earlier for the groups whose `ami` setting has not changed. These groups
 * keep their AMI, because an unrelated change of `swarm.yaml` must not replace machines only because the publisher has
 * released a newer AMI.
 */
export function selectKeptAmiPins(spec: Pinned['spec'], before: Pinned | undefined): Pinned['images'] {
  const kept = Object.entries(before?.images ?? {}).filter(([name]) =>
    isDeepStrictEqual(before?.spec.groups[name]?.ami, spec.groups[name]?.ami),
  );
  return Object.fromEntries(kept);
}

/**
 * Returns the AMI for each group under a new `swarm.yaml`. If machines would be launched from an AMI that was chosen
 * (pinned) earlier, it checks that AMI, because a machine must not be terminated for a successor that can't start.
 * A group gets the newest AMI if it has none yet, or if its AMI is gone and its `update.refresh` allows that.
 * @throws ImageError
 */
export async function confirmImages(
  { spec, images }: Pinned,
  before: Pinned | undefined,
  clients: ImageClients,
  now: Timestamp,
): Promise<Record<string, PinnedImage>> {
  const pins = Object.entries(spec.groups).map(async ([name, group]): Promise<[string, PinnedImage]> => {
    const pin = images[name];
    if (pin === undefined) return [name, await readNewestAmi(name, group, clients, now)];
    if (!wouldLaunchMachines(name, { group, pin }, before)) return [name, pin];
    const isAvailable = await checkPin(name, group, pin.imageId, clients.ec2, refreshTime(group.update) !== undefined);
    return [name, isAvailable ? pin : await readNewestAmi(name, group, clients, now)];
  });
  return Object.fromEntries(await Promise.all(pins));
}

/**
 * Whether the new `swarm.yaml` makes the controller launch machines for the group: additional machines, or replacements
 * with a changed configuration.
 */
function wouldLaunchMachines(
  name: string,
  { group, pin }: { readonly group: GroupSpec; readonly pin: PinnedImage },
  before: Pinned | undefined,
): boolean {
  const [former, formerPin] = [before?.spec.groups[name], before?.images[name]];
  if (former === undefined || formerPin === undefined) return true;
  return configHash(group, pin, name) !== configHash(former, formerPin, name) || hasNewMachines(former, group);
}

function hasNewMachines({ allocation: before }: GroupSpec, { allocation: after }: GroupSpec): boolean {
  if (after.kind === 'size') return before.kind !== 'size' || after.size > before.size;
  return after.logicalIds.some((logicalId) => before.kind === 'size' || !before.logicalIds.includes(logicalId));
}

interface PinnedGroup {
  readonly spec: GroupSpec;
  readonly pinned: PinnedImage;
  /** The hash of the group's last configuration with which machines became healthy. */
  readonly goodHash: string | undefined;
}

/**
 * Builds the stored description of a group's AMI for an automatic update to the newest AMI. If the group runs tasks and
 * its previous AMI is still available, the result names that AMI too, so that the controller can test the new AMI and
 * go back to the previous one (Safety 40).
 */
export async function buildRefreshedAmiPin(
  { spec, pinned, goodHash }: PinnedGroup,
  newest: PinnedImage,
  { ec2 }: ImageClients,
): Promise<PinnedImage> {
  if (spec.flavor === 'vanilla' || goodHash === undefined) return newest;
  const { refresh, automaticFor: _, unfinishedPins: __, ...present } = pinned;
  const from = refresh?.fromHash === goodHash ? refresh.from : present;
  const [former] = await describeAmis([from.imageId], ec2);
  const isWithdrawn = former?.state !== 'available';
  // Without a way back, a test can only protect the group's other machines.
  if (from.imageId === newest.imageId || (isWithdrawn && machineCount(spec) <= 1)) return newest;
  return { ...newest, refresh: { from, fromHash: goodHash, ...(isWithdrawn && { isWithdrawn }) } };
}
