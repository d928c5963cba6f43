import { answerLine } from '../../compose/mounts/evidence/answers.ts';
import { readDeployedMounts, scratchPaths } from '../../compose/mounts/labels.ts';
import { containerOf, imageOf, MOUNTS, type Mount, mountsOf, withValue } from '../../docker/service-spec.ts';
import { asLine, asNote } from '../findings.ts';
import type { PlannedService, RuleContext, RuleResult } from '../rule.ts';
import { getsImage } from '../updates/check-processor.ts';

/**
 * Makes the volume or tmpfs that lies beneath files mounted from the project start empty and with ordinary permissions,
 * which `docker stack deploy` can't express.
 */
export function adjustFolders({ spec }: PlannedService): RuleResult {
  const targets = readDeployedMounts(spec.Labels).flatMap(({ target, kind }) => (kind === 'scratch' ? [] : [target]));
  const adjust = (mount: Mount): Mount => {
    if (!targets.includes(mount.Target ?? '') || mount.Source) return mount;
    if (mount.Type === 'volume') return withValue(mount, ['VolumeOptions', 'NoCopy'], true);
    return withValue(mount, ['TmpfsOptions', 'Mode'], mount.ReadOnly ? 0o755 : 0o777);
  };
  const mounts = mountsOf(spec);
  return mounts.length === 0 ? {} : { spec: withValue(spec, MOUNTS, mounts.map(adjust)) };
}

/**
 * The size limit of a folder for logs or caches that is kept in memory (tmpfs). Logs grow without end, and must not use
 * up a machine's memory.
 */
const SCRATCH_MIB = 256;

/**
 * Moves a folder for logs or caches into memory if the service couldn't write to it, because an anonymous volume
 * belongs to the image's owner of the folder, or to root. runc before 1.1.8 ignores the mode if the image has that
 * folder: github.com/opencontainers/runc/issues/3911
 */
export function makeScratchWritable(service: PlannedService, context: RuleContext): RuleResult {
  const { name, spec } = service;
  const paths = scratchPaths(spec.Labels);
  if (paths.length === 0) return {};
  const notes: string[] = [];
  const mounts = mountsOf(spec).map((mount): Mount => {
    const { Target, Source } = mount;
    if (Source || !Target || !paths.includes(Target)) return mount;
    const runningMount = findRunningScratchMount(service, Target);
    const isInMemory =
      runningMount === undefined ? isUnwritable(service, Target, context) : runningMount.Type === 'tmpfs';
    if (!isInMemory) return mount;
    if (runningMount === undefined) {
      const remedy = "If that fails, let the image have that folder, with the service's user as its owner";
      notes.push(`${name} doesn't run as root, so ${Target} is in memory, and holds ${SCRATCH_MIB} MiB. ${remedy}`);
    }
    return { Type: 'tmpfs', Target, TmpfsOptions: { SizeBytes: SCRATCH_MIB * 1024 * 1024, Mode: 0o777 } };
  });
  return {
    spec: withValue(spec, MOUNTS, mounts),
    findings: [...notes.map(asNote), ...describeNewScratchFolders(service).map(asLine)],
  };
}

function describeNewScratchFolders({ spec, current }: PlannedService): readonly string[] {
  return readDeployedMounts(spec.Labels)
    .filter(({ kind, target }) => kind === 'scratch' && !scratchPaths(current?.Labels).includes(target))
    .filter(({ target }) => mountsOf(spec).some(({ Target, Source }) => Target === target && !Source))
    .map(({ target, name }) => {
      const line = answerLine(name, 'volume');
      return `${target} has no disk, so its files are lost when the task ends; to keep it, add the line ${line}`;
    });
}

/**
 * Returns the mount that a running service has for a folder of logs or caches (scratch). The service keeps that mount
 * as long as its image and its user don't change.
 */
export function findRunningScratchMount(service: PlannedService, path: string): Mount | undefined {
  const { spec, current = {} } = service;
  if (getsImage(service) || containerOf(spec).User !== containerOf(current).User) return undefined;
  return mountsOf(current).find(({ Target }) => Target === path);
}

function isUnwritable({ spec, current }: PlannedService, path: string, { planned, evidence }: RuleContext): boolean {
  const user = containerOf(spec).User ?? '';
  // The machines don't inspect the image of a scheduled job. So the owner of the folder is looked up under any service
  // with the same image, which a job usually shares with its app.
  const servicesWithImage = planned.filter((one) => imageOf(one.spec) === imageOf(spec));
  const image = servicesWithImage
    .map(({ name }) => evidence.images.get(name))
    .find((one) => one?.owners?.[user] !== undefined);
  if (image === undefined && mountsOf(current).some((one) => one.Target === path && one.Type === 'tmpfs')) return true;
  const isRoot = /^(0|root|)(:|$)/.test(image?.owners?.[user] ?? user);
  return !isRoot && (image?.folders?.[path]?.isClosed ?? true);
}
