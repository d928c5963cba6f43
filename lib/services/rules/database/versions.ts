import { releaseSnapshotDays } from '../../../spec/settings/disks.ts';
import { describeUnversionedDatabaseImage, findUnversionedDatabaseImage } from '../../compose/moving-tags.ts';
import type { DataFormat } from '../../docker/data-formats.ts';
import { imageOf, type ServiceSpec } from '../../docker/service-spec.ts';
import { outlineOf } from '../../swarm/specs/mounts.ts';
import { asNote, asWarning, type PlanFindings } from '../findings.ts';
import { readTaggedVersion } from '../inventory/disk-tags.ts';
import { mountsVolume } from '../inventory/owned-disks.ts';
import type { PlannedState } from '../result/planned-state.ts';
import type { PlannedService, RuleContext, ServiceCheck } from '../rule.ts';
import { getsImage } from '../updates/check-processor.ts';
import { type DatabaseChange, findDatabaseChange, isNewerVersion } from './database-change.ts';

const MANUAL = '"Upgrade a database" in `everswarm docs volumes`';

/** Checks that the version of a database's image can open the database's data. */
export function checkDatabaseVersions(service: PlannedService, state: PlannedState): PlanFindings {
  const aboutTag = checkMovingTag(service, state);
  const change = findDatabaseChange(service, state);
  if (change === undefined) return aboutTag;
  const tagNotes = aboutTag.filter(({ kind }) => kind === 'note');
  if (hasKnownVersions(change)) return [...tagNotes, ...checkKnownVersionChange(service, change, state)];
  const keepsVersion =
    change.to !== undefined && change.to === (change.from ?? findCopiedVersion(service, change, state));
  // A warning about a tag such as `latest` already says that the version is unknown.
  if (keepsVersion || aboutTag.length > tagNotes.length) return aboutTag;
  const kind = mountsVolume(service.current, change.volume) ? 'otherVersion' : 'unknownVersion';
  return [...tagNotes, { kind, text: describeUnknownVersion(service.name, change) }];
}

/** A copy that a service opens for the first time has the version that the tag of its backup names. */
function findCopiedVersion({ current }: PlannedService, { volume }: DatabaseChange, { cluster }: PlannedState) {
  const { disks = [], snapshots = [] } = cluster.volumes ?? {};
  if (mountsVolume(current, volume) || snapshots instanceof Error) return undefined;
  const disk = disks.find((one) => one.volume === volume && one.isCurrent && one.lastUse === undefined);
  const tag = snapshots.find(({ id }) => id === disk?.snapshotId)?.lastUse;
  return tag && readTaggedVersion(tag);
}

function hasKnownVersions(change: DatabaseChange): change is KnownChange {
  return Boolean(change.format && change.data && change.to);
}

type KnownChange = DatabaseChange & { readonly format: DataFormat; readonly data: string; readonly to: string };

function checkKnownVersionChange(
  { name, spec }: PlannedService,
  change: KnownChange,
  context: RuleContext,
): PlanFindings {
  const { format, volume, data, from, to, isServer } = change;
  if (to === data) return [];
  const server = `${format.program} ${to}`;
  const files = `the data of version ${data} in ${volume}`;
  const wayBack = describeWayBack(volume, spec, context);
  if (format.converts && to === from) return [];
  if (format.converts && isNewerVersion(to, data)) {
    return [asWarning('otherVersion', `${name} gets ${server}, which converts or refuses ${files}. ${wayBack}`)];
  }
  const found = `${server}, which can't open ${files}`;

  if (!isServer) return [asWarning('mayNotWork', `${name} gets ${found}. If it runs the server, see ${MANUAL}`)];
  const warning = `${name} gets ${server}, so its image must convert ${files}. ${wayBack}`;
  const problem = {
    path: [context.results.builds?.has(name) ? 'build' : 'image'],
    found: `has ${found}`,
    remedy:
      `an image of version ${data}, or load a dump into a new volume: see ${MANUAL}. ` +
      'To start empty instead, rename the volume',
  };
  return [
    {
      kind: 'cannotOpenData',
      problem,
      reason: `its former image has ${found}`,
      consent: { volume, when: 'If the image upgrades the data by itself', warning },
    },
  ];
}

function describeWayBack(volume: string, spec: ServiceSpec, { cluster }: RuleContext): string {
  const hasDisk = outlineOf(spec).mounts.some((mount) => mount.volume === volume && mount.kind === 'disk');
  if (!hasDisk) return 'A volume without a disk gets no snapshot, so first make a dump';
  if (releaseSnapshotDays(cluster.spec) === undefined)
    return `This cluster takes no snapshot before a release, so first run \`everswarm volumes backup ${volume}\``;
  return `The only way back is \`everswarm rollback --restore ${volume}\`, which loses the writes since this release`;
}

function describeUnknownVersion(name: string, { volume, data, to }: DatabaseChange): string {
  const image = to === undefined ? 'an unknown version' : `version ${to}`;
  const found = `the database ${name} gets an image of ${image}, and the version of its data in ${volume} is ${data ?? 'unknown'}`;
  return `${found}. Another major version can refuse the data, or convert it for good. See ${MANUAL}`;
}

/**
 * Warns if a database's image tag names no major version, as with `postgres:latest`. A running database gets the newest
 * image of such a tag only with `pull_policy: always`, or when the files change to that tag.
 */
const checkMovingTag: ServiceCheck = (service, { results, evidence }) => {
  const { name, entry, current } = service;
  const image = findUnversionedDatabaseImage(name, entry, { results, volumes: evidence.images.get(name)?.volumes });
  if (image === undefined || !getsImage(service)) return [];
  // An image that `deploy` builds gets only a note and no warning, because each change of its sources gives it another
  // digest.
  if (current === undefined || results.builds?.has(name))
    return [asNote(describeUnversionedDatabaseImage(name, image, results))];
  const found = `the database ${name} gets another image, and ${image} names no major version`;
  const risk = 'Another one can refuse the data, or convert it so that no rollback helps';
  const present = imageOf(current);
  const remedy = present.includes('@')
    ? `To keep the present image, write\nimage: ${present}`
    : 'Name the version that runs now in the tag';
  return [asWarning('otherVersion', `${found}. ${risk}. ${remedy}`)];
};
