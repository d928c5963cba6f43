import { posix } from 'node:path';
import { PROJECT_LABEL, STACK_LABEL } from '../../../base/names.ts';
import { shortList } from '../../../base/text/few.ts';
import { pathBelow } from '../../compose/mounts/paths.ts';
import { warnOfDatabaseInSources } from '../../compose/mounts/unnamed/words.ts';
import { compareMarks, readMarks } from '../../compose/read/origin.ts';
import { stackLine } from '../../compose/read/stack-name.ts';
import type { LeftOut, LocalDataFile, TranslationResults } from '../../compose/results.ts';
import { imageOf, shortName } from '../../docker/service-spec.ts';
import { isBuiltFor } from '../../docker/stand-in.ts';
import { knownOutline, outlineOf, type VolumeMount, volumeMountOf } from '../../swarm/specs/mounts.ts';
import { isOfStack } from '../disks/services.ts';
import { asWarning, type PlanFinding, type PlanFindings } from '../findings.ts';
import type { PlannedService, RuleContext, ServiceRule } from '../rule.ts';
import { OTHER_FOLDER_CONSENT } from './same-project.ts';

/**
 * Safety 32: checks what a service's new disks would start with. Docker fills a new volume from the image, so the plan
 * is refused if the build has copied data files from this computer to that path, such as a test database that is not in
 * Git.
 */
export const judgeNewDisks: ServiceRule = (service, context) => {
  const { mounts } = outlineOf(service.spec);
  const newDiskMounts = mounts.filter((mount) => isNewDisk(mount, context));
  const sources = service.current === undefined ? listDisklessSourceDatabases(service, context.results) : [];
  const findings = [
    ...mounts.map((mount) =>
      judgeLocalData(mount, newDiskMounts.includes(mount), findLocalDataInImage(mount, service, context)),
    ),
    ...objectToRenamedProjectFolder(newDiskMounts, service, context),
    sources.flatMap(warnOfDatabaseInSources).map((text) => asWarning('disklessPath', text)),
  ].flat();
  const written = newDiskMounts.filter(({ isReadOnly }) => !isReadOnly);
  return { findings, newDisks: written.map(({ volume }) => volume) };
};

/** Lists a service's mounts of sources that are left out, and that have database files which no disk would hold. */
export function listDisklessSourceDatabases(
  { name, spec }: PlannedService,
  { leftOut = [] }: TranslationResults,
): readonly LeftOut[] {
  const { mounts } = outlineOf(spec);
  const isLost = (file: string): boolean =>
    !mounts.some(({ kind, target }) => kind === 'disk' && pathBelow(target, file));
  return leftOut
    .filter(({ service }) => service === name)
    .map((one) => ({ ...one, databases: one.databases.filter(isLost) }))
    .filter(({ databases }) => databases.length > 0);
}

function isNewDisk({ kind, volume }: VolumeMount, { cluster: { volumes } }: RuleContext): boolean {
  if (kind !== 'disk' || volumes === undefined || volumes.orders.has(volume)) return false;
  const state = volumes.records.get(volume)?.state;
  return state === 'wanted' || (state === undefined && !volumes.disks.some((disk) => disk.volume === volume));
}

/**
 * Finds the data files of the user's computer, such as a test database, that the build has copied into the image at the
 * path of this volume. Docker would fill a new disk with those files.
 */
function findLocalDataInImage({ target }: VolumeMount, { name, spec }: PlannedService, context: RuleContext) {
  const { stack, results, evidence } = context;
  if (!isBuiltFor(imageOf(spec), `${stack}_${name}`)) return [];
  const inImage = (evidence.images.get(name)?.files ?? []).filter((file) => pathBelow(target, file));
  const names = new Set(inImage.map((file) => posix.basename(file).replace(/\*$/, '')));
  return (results.storage?.get(name)?.localData ?? []).filter(
    (one) => one.target === target && (one.isCertain || names.has(posix.basename(one.file))),
  );
}

function judgeLocalData(
  { volume, target, index }: VolumeMount,
  isNew: boolean,
  data: readonly LocalDataFile[],
): PlanFindings {
  if (data.length === 0) return [];
  const files = `${shortList(data.map(({ file }) => file))} from this computer`;
  const lines = [...new Set(data.map(({ line }) => `\`${line}\``))];
  const ignore = `the ${lines.length === 1 ? 'line' : 'lines'} ${shortList(lines)} in .dockerignore`;
  if (!isNew) {
    const found =
      `the build puts ${files} into the image at ${target}, ` +
      `and ${volume} was first filled with the files that an image had there`;
    return [asWarning('existingFault', `${found}. Check its data, and add ${ignore}`)];
  }
  const found = `would start with ${files}, which is not in Git: the build copies it to ${target}`;
  const remedy = `${ignore}. If the disk should start with it, add it to Git`;
  return [{ kind: 'mistakeInFiles', problem: { path: ['volumes', index], value: volume, found, remedy } }];
}

/**
 * Objects if the project's folder seems to have been renamed. The new name makes a second stack, which starts without the
 * data of the first stack.
 */
function objectToRenamedProjectFolder(
  newDisks: readonly VolumeMount[],
  { name }: PlannedService,
  context: RuleContext,
): PlanFindings {
  const { stack, known, results } = context;
  const running = known.services.map(knownOutline);
  if (newDisks.length === 0 || !results.origin?.isNamedByFolder || running.some((one) => isOfStack(one, stack)))
    return [];
  const { marks } = results.origin;
  const stacks = running.flatMap((one) => {
    const other = one.labels[STACK_LABEL];
    const former = readMarks(one.labels[PROJECT_LABEL]);
    if (other === undefined || former === undefined || former.isNamed || former.computer !== marks.computer) return [];
    // Decides whether the other stack was deployed from this same project. A project without Git can't be identified,
    // so the other stack counts if it has a service and a volume with the same names as this stack's.
    const isAlike =
      one.name === `${other}_${name}` &&
      newDisks.some(({ volume }) => volumeMountOf(one, `${other}_${shortName(volume, stack)}`));
    const isSameProject = marks.computer === undefined ? compareMarks(former, marks) === 'same' : isAlike;
    return isSameProject && one.mounts.length > 0 ? [other] : [];
  });
  return [...new Set(stacks)].map((other): PlanFinding => {
    const found = `empty disks, but this project seems to run as ${other} already, from another folder`;
    const keep = `\`everswarm deploy ${other}\`, or \`${stackLine(other)}\` in the file`;
    const remedy = `${keep}, to keep using its data. For a second stack, name it: \`everswarm deploy ${stack}\``;
    return {
      kind: 'unsureStack',
      consent: OTHER_FOLDER_CONSENT,
      problem: { path: [], found: `would start in the new stack ${stack} with ${found}`, remedy },
      warning: `${stack} starts with ${found}. To keep using its data, use ${keep}`,
    };
  });
}
