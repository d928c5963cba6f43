import { VOLUME_LABELS } from '../../../base/names.ts';
import { shortList } from '../../../base/text/few.ts';
import { DISK_LIMITS, type DiskWish } from '../../../cluster/disks/labels.ts';
import { findUnmetConstraint } from '../../../controller/plan/services/constraints.ts';
import { findAwaitedRunOnceServices } from '../../compose/order/start-order.ts';
import { shortName } from '../../docker/service-spec.ts';
import { isScheduled } from '../../swarm/specs/job-template.ts';
import { releaseLockPort } from '../../swarm/specs/lock-port.ts';
import { diskWishOf, isTemplate, outlineOf, volumeMountOf, volumesOf } from '../../swarm/specs/mounts.ts';
import { suggestSharedLabel } from '../../swarm/specs/sharing.ts';
import { asLine, asNote, asWarning, type Objection } from '../findings.ts';
import { isDeployment, type PlannedService, type RuleContext, type RuleResult, type StackRule } from '../rule.ts';
import { findLastingPolicy } from '../settings/outlast-repairs.ts';
import { isMadeForRefusedPath } from '../storage/expected-data.ts';
import { copiedFolderOf } from './copy-steps.ts';
import { describeFoundDisk } from './kinds.ts';
import { objectToLocalVolumes } from './local-volumes.ts';
import { placeVolumes, type VolumeDecisions } from './place.ts';
import { type DiskMount, findDiskRefusals, listDiskMountsOfService } from './refusals.ts';
import { collectSwarmServices, findServicesMounting, isOfStack, type WrittenService } from './services.ts';
import { findStayingDisks } from './staying.ts';
import { describeRestartCondition, withDisks, withRunningSizes } from './with-disks.ts';
import {
  describeBackupCost,
  describeKeptDisk,
  describeReplacedDisk,
  describeTotalDiskCost,
  formatDiskCost,
} from './words.ts';

/** Gives the named volumes their disks, and objects to or warns of those that stay local (docs/apps/volumes.md). */
export const adjustVolumes: StackRule = (context) => {
  const { planned, cluster } = context;
  const facts = cluster.volumes;
  if (facts === undefined) {
    return new Map(planned.map(({ name, current }) => [name, { findings: noteLeftDisks(current).map(asNote) }]));
  }
  const services = collectSwarmServices(context);
  const decided = { services, facts, placed: placeVolumes(services, facts) };
  return new Map(planned.map((service) => [service.name, giveDisks(service, decided, context)]));
};

function giveDisks(
  { name, spec, current }: PlannedService,
  decided: VolumeDecisions,
  context: RuleContext,
): RuleResult {
  const service = decided.services.written.find(({ short }) => short === name);
  if (service === undefined) return {};
  const disks = [...new Map(listDiskMountsOfService(service, decided).map((disk) => [disk.volume, disk])).values()];
  const diskRequests = disks.map((disk) => chooseDiskWish(service, disk));
  const sized = withRunningSizes(spec, current);
  const changed =
    diskRequests.length === 0
      ? { spec: sized, notes: [] }
      : withDisks(sized, diskRequests, service.shares ? undefined : decided.services.lockPortFor(service.name));
  const specWithDisks =
    service.shares && diskRequests.length > 0 ? releaseLockPort(changed.spec, current) : changed.spec;
  const lines = disks.flatMap((disk) => describeDiskChange(service, disk, decided));
  const notes = [
    ...changed.notes.map((note) => `${name}: ${note}`),
    ...(disks.length === 0 ? [] : listRestartNotes(context, decided)),
    ...disks.flatMap((disk) => listDiskNotes(service, disk, decided)),
    ...noteUnusedDisks(decided, context),
    ...noteTotalPrice(decided),
    ...volumesOf([service]).flatMap((volume) => noteUnsharedVolume(volume, decided)),
  ];
  const warnings = volumesOf([service]).flatMap((volume) => warnOfLocalVolume(volume, decided) ?? []);
  const objections = findDiskRefusals(service, decided).map((problem): Objection => ({ kind: 'cannotStart', problem }));
  const findings = [
    ...lines.map(asLine),
    ...notes.map(asNote),
    ...warnings.map((text) => asWarning('disklessPath', text)),
    ...objections,
    ...objectToLocalVolumes(service, decided, context),
  ];
  return { spec: specWithDisks, findings };
}

/**
 * Warns of restart policies that would leave a service with a disk down, in one note for all services with the same
 * condition. A service whose completion other services wait for is no server, so it gets no note.
 */
function listRestartNotes({ planned, results }: RuleContext, decided: VolumeDecisions): readonly string[] {
  const ending = findAwaitedRunOnceServices(results.order);
  const withDisk = decided.services.written.filter((service) => listDiskMountsOfService(service, decided).length > 0);
  const all = planned
    .filter(({ name, spec }) => !ending.has(name) && !isScheduled(spec) && copiedFolderOf(spec) === undefined)
    .filter(({ name }) => withDisk.some(({ short }) => short === name))
    .filter((service) => findLastingPolicy(service, { results }) === undefined)
    .flatMap(({ name, spec }) => describeRestartCondition(spec).map((note) => ({ name, note })));
  const groups = Map.groupBy(all, ({ note }) => note);
  return [...groups].map(([note, same]) => `${shortList(same.map(({ name }) => name))}: ${note}`);
}

/**
 * Notes the disks that a service leaves behind. The note has no price, because the facts about disks are not read for
 * Compose files without any volume.
 */
function noteLeftDisks(current: PlannedService['current']): readonly string[] {
  const disks = outlineOf(current ?? {}).mounts.filter(({ kind }) => kind === 'disk');
  return disks.map(({ volume }) => `${volume} keeps its disk; to delete it: \`everswarm volumes delete ${volume}\``);
}

/**
 * Decides the size and the machine of the disk that a service requests from the controller through a label (its wish).
 * A running service keeps its label unless it asks for more space, so that moving or restoring a disk changes no
 * service.
 */
function chooseDiskWish(service: WrittenService, { volume, placed, sizeGiB: labelled }: DiskMount): DiskWish {
  const running = service.before && diskWishOf(service.before, volume);
  const asked = labelled ?? diskWishOf(service, volume)?.sizeGiB;
  const isKnown = placed.kind === 'disk' || (placed.kind === 'found' && placed.disk.attachedAt !== undefined);
  if (running !== undefined && isKnown) return { ...running, sizeGiB: Math.max(running.sizeGiB, asked ?? 0) };
  const size = Math.max(asked ?? 0, findPresentSize(placed) ?? 0) || DISK_LIMITS.defaultGiB;
  return { volume, home: placed.home, sizeGiB: size, ...(placed.kind === 'found' && { diskId: placed.disk.id }) };
}

function findPresentSize(placed: DiskMount['placed']): number | undefined {
  if (placed.kind === 'new') return undefined;
  return placed.kind === 'disk' ? placed.sizeGiB : placed.disk.sizeGiB;
}

function describeDiskChange(
  service: WrittenService,
  disk: DiskMount,
  { services, facts }: VolumeDecisions,
): readonly string[] {
  const { volume, placed } = disk;
  const { sizeGiB } = chooseDiskWish(service, disk);
  const [first] = findServicesMounting(services.written, volume);
  if (placed.kind !== 'disk' && first !== service) return [`shares ${volume} with ${first?.short}, at ${placed.home}`];
  const price = formatDiskCost(sizeGiB, facts);
  if (placed.kind === 'new') {
    return [`new disk for ${volume}: ${sizeGiB} GiB at ${placed.home}, ${price}`, describeBackupCost(sizeGiB, facts)];
  }
  const present = findPresentSize(placed) ?? sizeGiB;
  const grows =
    sizeGiB > present
      ? [`the disk of ${volume} grows: ${present} → ${sizeGiB} GiB, ${price}`, "a disk can't shrink again"]
      : [];
  if (placed.kind === 'found') {
    return [
      `takes over the data of ${volume} on ${describeFoundDisk(placed.disk, facts)}, at ${placed.home}`,
      ...grows,
    ];
  }
  const hasIt = service.before !== undefined && volumeMountOf(service.before, volume)?.kind === 'disk';
  return hasIt ? grows : [`uses the disk of ${volume} with its data: ${present} GiB at ${placed.home}`, ...grows];
}

function listDiskNotes(
  { short, constraints }: WrittenService,
  disk: DiskMount,
  { facts }: VolumeDecisions,
): readonly string[] {
  const { volume, placed, sizeGiB: asked } = disk;
  const present = findPresentSize(placed) ?? 0;
  const home = facts.homes.find(({ logicalId }) => logicalId === placed.home);
  const unmet = home && findUnmetConstraint(constraints, home);
  return [
    ...(asked !== undefined && asked < present
      ? [`${volume} keeps its ${present} GiB, because a disk can't shrink to ${asked}`]
      : []),
    ...(unmet === undefined
      ? []
      : [
          `${short} must run at ${placed.home}, which has the disk of ${volume}, but the next machine there ` +
            `won't meet ${unmet}; remove that constraint`,
        ]),
  ];
}

function warnOfLocalVolume(volume: string, { placed, services }: VolumeDecisions): string | undefined {
  const local = placed.get(volume);
  if (local?.kind !== 'local') return undefined;
  const users = findServicesMounting(services.written, volume);
  const { key, value } = VOLUME_LABELS.disposable;
  if (local.surplus !== undefined) {
    return (
      `no disk is left for ${local.surplus.join(', ')}, because ${local.found}. That data has no backup, and can be ` +
      `lost. Before you deploy, ${local.remedy}. Or label volumes that may be lost \`${key}: ${value}\`.`
    );
  }
  const where = users.some((user) => volumeMountOf(user, volume)?.isExternal) ? 'service' : 'volume';
  const [hint = ''] = users.flatMap((user) =>
    user.multiTaskConflict === undefined
      ? []
      : user.mounts.flatMap((one) => (one.volume === volume ? suggestSharedLabel(user, one) : [])),
  );
  return (
    `${volume} stays a local volume, because ${local.found}. Its data is lost when a task of ` +
    `${users.map(({ short }) => short).join(' or ')} moves, or its machine is replaced. ` +
    `To keep it, ${local.remedy}${hint}. ` +
    `If it may be lost, label the ${where} \`${key}: ${value}\`.`
  );
}

/** Notes that services share a local volume only on one machine, while under Compose they always see one folder. */
function noteUnsharedVolume(volume: string, { placed, services }: VolumeDecisions): readonly string[] {
  const users = findServicesMounting(services.written, volume);
  const mounts = users.flatMap((user) => volumeMountOf(user, volume) ?? []);
  const isLocal = mounts.every(({ kind, isExternal }) => kind === 'local' && !isExternal);
  const placement = placed.get(volume);
  const hasNoDisk = placement?.kind === 'local' || placement?.kind === 'untouched';
  if (users.length < 2 || !isLocal || !hasNoDisk || isTemplate(volume)) return [];
  const names = shortList(users.map(({ short }) => short));
  return [`${volume} has no disk, so ${names} see each other's files only while they run on the same machine`];
}

/** From this number of new disks on, the plan shows their total price. */
const MANY_DISKS = 4;

function noteTotalPrice(decided: VolumeDecisions): readonly string[] {
  const { services, facts } = decided;
  const diskRequests = services.written.flatMap((service) =>
    listDiskMountsOfService(service, decided).flatMap((disk) =>
      disk.placed.kind === 'new' ? chooseDiskWish(service, disk) : [],
    ),
  );
  const sizes = [...new Map(diskRequests.map(({ volume, sizeGiB }) => [volume, sizeGiB])).values()];
  return sizes.length < MANY_DISKS ? [] : [describeTotalDiskCost(sizes, facts)];
}

/** Notes the disks whose last mount the deployment removes. */
function noteUnusedDisks({ services, facts }: VolumeDecisions, context: RuleContext): readonly string[] {
  const before = services.running.filter((one) => isOfStack(one, services.stack));
  // A new service with a volume may be the disk's service under a new name.
  const isReplaced = (volume: string): boolean =>
    services.written.some(({ before: was, mounts }) =>
      was ? volumeMountOf(was, volume) && mounts.some((one) => !volumeMountOf(was, one.volume)) : mounts.length > 0,
    );
  const isEmpty = (volume: string): boolean =>
    findServicesMounting(before, volume).every((user) => {
      const use = { service: shortName(user.name, services.stack), path: volumeMountOf(user, volume)?.target ?? '' };
      return isMadeForRefusedPath({ volume, use }, services.stack);
    });
  const unused = findStayingDisks(before, [...services.written, ...services.others], facts);
  // Only Compose files give a disk up. A disk that a rollback leaves behind has the newest data.
  if (!isDeployment(context)) return unused.map(({ volume, sizeGiB }) => describeKeptDisk(volume, sizeGiB, facts));
  return unused.map(({ volume, sizeGiB, words }) =>
    isReplaced(volume) && !isEmpty(volume) ? describeReplacedDisk(volume, sizeGiB, facts) : words,
  );
}
