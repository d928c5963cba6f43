import { STACK_LABEL } from '../../../base/names.ts';
import { OperateError } from '../../../operate/errors.ts';
import { pathBelow } from '../../compose/mounts/paths.ts';
import { shortName } from '../../docker/service-spec.ts';
import { formatSkipFlags } from '../../model/skip-flags.ts';
import {
  createDisposablePathTest,
  type DataRisk,
  describeDataRisks,
  formatKeepFoldersCommand,
  risksOf,
} from '../../rules/data/at-risk.ts';
import { describeStepAfterKeep } from '../../rules/data/beside-code.ts';
import { nameAnonymousVolume } from '../../rules/unnamed/mounts.ts';
import type { VolumeUser } from '../../swarm/volume-users.ts';
import type { KeepPlan } from './plan-keep.ts';
import { needsDiskRewrite } from './rewrite.ts';

/**
 * Finds the data without a disk in the tasks that `volumes keep` stops, apart from the folders that the command keeps.
 */
export function findOtherData(plan: KeepPlan): readonly { readonly user: VolumeUser; readonly risk: DataRisk }[] {
  const { users, seen, folders } = plan;
  return users
    .filter((user) => needsDiskRewrite(user, plan))
    .flatMap((user) => {
      const kept = folders?.service === user.name ? [...folders.volumes.keys()] : [];
      // Whether this command saves the data: it must lie in a folder that gets a disk. Data in a separate mount inside
      // such a folder is not saved, because the copy of the folder leaves out other mounts.
      const isKept = (risk: DataRisk) =>
        kept.some((path) => pathBelow(path, risk.path) !== undefined && !pathBelow(path, risk.place));
      return risksOf(user.service.Spec, seen?.get(user.name) ?? [], createDisposablePathTest(user.service.Spec))
        .filter((risk) => risk.file !== undefined && !isKept(risk))
        .map((risk) => ({ user, risk }));
    });
}

/**
 * Refuses to stop a task that also has data outside the volumes and folders that get a disk, because that data would be
 * lost (Safety 31). `volumes keep` reads no Compose file, so every folder that evidently has data counts.
 * @param skip the folders whose data the person agrees to lose, each by the name that it would have as a volume
 * @throws OperateError `UnfitDisk`
 */
export function refuseOtherData(plan: KeepPlan, skip: readonly string[]): void {
  const unaccepted = findOtherData(plan).flatMap(({ user, risk }) => {
    const stack = user.labels[STACK_LABEL] ?? user.name;
    const volume = nameAnonymousVolume(stack, shortName(user.name, stack), risk.path);
    return skip.includes(volume) ? [] : [{ user, risk, volume }];
  });
  const user = unaccepted[0]?.user;
  if (user === undefined) return;
  const serviceRisks = unaccepted.filter((one) => one.user === user);
  const named = plan.folders?.service === user.name ? [...plan.folders.volumes.keys()] : [];
  const command = formatKeepFoldersCommand(user.service.Spec, [
    ...named.map((path) => ({ path })),
    ...serviceRisks.map(({ risk }) => risk),
  ]);
  const nextStep = describeStepAfterKeep(
    user.service.Spec,
    serviceRisks.map(({ risk }) => risk),
  );
  const flags = formatSkipFlags(serviceRisks.map(({ volume }) => volume));
  throw new OperateError(
    'UnfitDisk',
    `${user.name} also has ${describeDataRisks(serviceRisks.map(({ risk }) => risk))}`,
    `Run ${command}, which takes its local volumes along${nextStep}. If that data may be lost, add \`${flags}\`.`,
  );
}
