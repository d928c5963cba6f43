/**
 * Safety 30: the data of a new service gets a disk, or the deployment is refused. A service that already runs with the
 * same flaw only gets a warning, because a refusal would protect nothing and block its releases.
 */

import { isDisposable } from '../../compose/mounts/binds.ts';
import { answerLine } from '../../compose/mounts/evidence/answers.ts';
import { isNamedLikeFile } from '../../compose/mounts/hints.ts';
import { adviseFolderMount, writesDatabase } from '../../compose/mounts/judge.ts';
import { normalizeMountPath, pathBelow } from '../../compose/mounts/paths.ts';
import { formatContainerPathLine } from '../../compose/mounts/unnamed/names.ts';
import { mayBeLost } from '../../compose/mounts/unnamed/unnamed-volumes.ts';
import { explainDatabaseInSources, explainDisklessPath, type NoDisk } from '../../compose/mounts/unnamed/words.ts';
import type { MountGap } from '../../compose/results.ts';
import { fieldAt } from '../../compose/values/tree.ts';
import { imageOf, type Mount, mountsOf } from '../../docker/service-spec.ts';
import type { ServiceProblem } from '../../model/stack-plan.ts';
import { isJob, runsOnce } from '../../swarm/specs/condition.ts';
import { isScheduled } from '../../swarm/specs/job-template.ts';
import { boundMachinePathOf, outlineOf } from '../../swarm/specs/mounts.ts';
import type { Objection, PlanFindings } from '../findings.ts';
import { findDatabaseFolder, listKnownDataFolders } from '../inventory/database-folder.ts';
import type { PlannedService, RuleContext, ServiceCheck } from '../rule.ts';
import { findFixedMountAt, nameAnonymousVolume } from '../unnamed/mounts.ts';
import { listDisklessSourceDatabases } from './new-disks.ts';

/** Objects to data that would start without a disk. @param skip the name that `--skip` takes to accept the loss */
export function objectToMissingDisk(problem: ServiceProblem, skip: string): Objection {
  return { kind: 'getsNoDisk', problem, consent: { volume: skip, when: 'To deploy it as it is' } };
}

/** Objects to a path in a new service's container that has data and gets no disk. */
export function objectToDisklessPath(
  { target, found, remedy }: NoDisk & { readonly target: string },
  service: PlannedService,
  context: RuleContext,
): PlanFindings {
  const { name, spec, current } = service;
  const endsAnyway =
    runsOnce(spec) || (isJob(spec) && !isScheduled(spec)) || context.results.order?.once.get(name)?.isAwaited;
  if (current !== undefined || endsAnyway || isFolderOfOtherService(target, service, context)) return [];
  const problem = {
    path: [],
    found: `would lose ${target} with each restart or update, because ${found}`,
    remedy: `a disk: ${remedy}. If it may be lost, add ${formatContainerPathLine(name, target, 'skip')} at the top level`,
  };
  return [objectToMissingDisk(problem, nameAnonymousVolume(context.stack, name, target))];
}

/**
 * Whether a path is only a `VOLUME` of the image, for which another service has a named volume. A worker or a job with
 * the app's image declares the app's folder for uploads too, but the Compose files show that only the app needs it.
 */
function isFolderOfOtherService(target: string, { name, spec }: PlannedService, context: RuleContext): boolean {
  const { results, evidence, asked } = context;
  const isWrittenInFiles = results.storage?.get(name)?.evidence.nameless.includes(target) === true;
  if (isWrittenInFiles || findDatabaseFolder({ spec, image: evidence.images.get(name) })) return false;
  const contextOf = (service: string) => results.builds?.get(service)?.recipe?.context;
  const hasImageOfApp = (other: PlannedService): boolean =>
    fieldAt(other.entry, 'build') === undefined
      ? imageOf(other.spec) === imageOf(spec)
      : contextOf(other.name) === contextOf(name);
  return asked.filter(hasImageOfApp).some((other) => outlineOf(other.spec).mounts.some((one) => one.target === target));
}

/** Checks the data that is in no named volume. `adjustVolumes` and `keepUnnamed` object if a volume can't get a disk. */
export const checkNewData: ServiceCheck = (service, context) => {
  if (service.current !== undefined) return [];
  return [
    ...checkUnclearPaths(service, context),
    ...checkMachinePaths(service, context),
    ...checkMountGaps(service, context),
    ...checkDatabasesInSources(service, context),
  ];
};

const checkUnclearPaths: ServiceCheck = (service, context) =>
  (context.results.unnamed?.get(service.name)?.paths ?? [])
    .filter(({ target }) => findFixedMountAt(service, target, context) === undefined)
    .flatMap((path) => {
      const noDisk = explainDisklessPath(service.name, path);
      return noDisk === undefined ? [] : objectToDisklessPath({ target: path.target, ...noDisk }, service, context);
    });

/** Objects to a database on a path of the machine, where it has no backup and ends with that machine. */
const checkMachinePaths: ServiceCheck = ({ name, spec }, { tree, results, evidence }) => {
  const mounts = mountsOf(spec);
  const targetOf = (mount: Mount): string => normalizeMountPath(mount.Target ?? '');
  const folders = listKnownDataFolders({ spec, image: evidence.images.get(name) });
  const holdsFolder = (mount: Mount, folder: string): boolean =>
    pathBelow(targetOf(mount), folder) === undefined
      ? pathBelow(folder, targetOf(mount)) !== undefined && !isNamedLikeFile(targetOf(mount))
      : !mounts.some(
          (inner) => pathBelow(targetOf(mount), targetOf(inner)) && pathBelow(targetOf(inner), folder) !== undefined,
        );
  const skipped = results.unnamed?.get(name)?.skipped ?? [];

  return mounts.flatMap((mount, index) => {
    const path = boundMachinePathOf(mount);
    const bind = { service: name, target: targetOf(mount), isReadOnly: mount.ReadOnly === true };
    if (path === undefined || bind.isReadOnly || results.chosenMachinePaths?.includes(normalizeMountPath(path)))
      return [];
    if (tree === undefined || mayBeLost(tree, { name, target: bind.target, skipped })) return [];
    const isFile = writesDatabase(bind);
    if (!isFile && !folders.some((folder) => holdsFolder(mount, folder))) return [];

    const disk = isFile
      ? adviseFolderMount(bind)
      : `the line ${answerLine(path, 'volume')}, for a disk that starts empty`;
    const problem = {
      path: ['volumes', index],
      value: path,
      found: `is a path of the machine, so the data of ${name} would have no backup, and be lost with that machine`,
      remedy: `${disk}. If that path outlives its machine, as on EFS, add the line ${answerLine(path, 'machine')}`,
    };
    return objectToMissingDisk(problem, path);
  });
};

const checkMountGaps: ServiceCheck = ({ name }, { results, planned }) => {
  const isNew = (service: string): boolean => planned.some((one) => one.name === service && one.current === undefined);
  const findBlamedService = ({ causes }: MountGap) => causes.find((services) => services.every(isNew))?.[0];
  return (results.mountGaps ?? [])
    .filter((gap) => findBlamedService(gap) === name)
    .map(({ source, found, remedy }) =>
      objectToMissingDisk({ path: ['volumes'], value: source, found, remedy }, source),
    );
};

/**
 * Objects to a database file that lies among the mounted sources on this computer, and would have no disk in the
 * cluster. If the stack runs a database server, the file is probably left over from development, and gets a warning.
 */
const checkDatabasesInSources: ServiceCheck = (service, { results, planned, evidence }) => {
  const { name, entry } = service;
  const hasServer = planned.some((one) => {
    const server = findDatabaseFolder({ spec: one.spec, image: evidence.images.get(one.name) })?.server;
    return server !== undefined && server !== 'redis-server';
  });
  if (hasServer || isDisposable(fieldAt(entry, 'deploy'))) return [];
  return listDisklessSourceDatabases(service, results).map((leftOut) => {
    const { files, remedy, skipLine } = explainDatabaseInSources(leftOut);
    const problem = {
      path: ['volumes'],
      found:
        `would lose what ${name} writes to ${files} with each restart or update, ` +
        'because the mount of its sources is left out',
      remedy: `a disk: ${remedy}. If ${name} doesn't use that file, or it may be lost, add ${skipLine} at the top level`,
    };
    return objectToMissingDisk(problem, leftOut.name ?? leftOut.target);
  });
};
