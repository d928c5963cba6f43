/** Describes the edits of the Compose files that give a service its data again. */

import { answerLine } from '../../compose/mounts/evidence/answers.ts';
import { readDeployedMounts } from '../../compose/mounts/labels.ts';
import { normalizeMountPath, volumeKeyOf } from '../../compose/mounts/paths.ts';
import { formatContainerPathLine } from '../../compose/mounts/unnamed/names.ts';
import { fieldAt, fieldsOf, textOf } from '../../compose/values/tree.ts';
import { type ServiceSpec, shortName } from '../../docker/service-spec.ts';
import { describeSeveralTasks, outlineOf, type VolumeMount } from '../../swarm/specs/mounts.ts';
import type { PlannedState } from '../result/planned-state.ts';
import { isDeployment, type PlannedService, type RuleContext } from '../rule.ts';
import { type ExpectedData, isOwnKeptFolder } from './expected-data.ts';

export function describeEditThatKeepsData(data: ExpectedData, service: PlannedService, state: PlannedState): string {
  const { volume, use } = data;
  const { name, spec } = service;
  if (use.path === '')
    return `the line ${formatContainerPathLine(name, '/PATH', 'volume')} at the top level, with the path of that folder`;
  const next = outlineOf(spec).mounts.find(({ target }) => normalizeMountPath(target) === use.path);
  const folder = readDeployedMounts(spec.Labels).find(({ target }) => target === use.path);
  if (data.running === undefined && next === undefined && isOwnKeptFolder(data, state) && describeSeveralTasks(spec))
    return `one replica: it ${describeSeveralTasks(spec)}`;
  if (data.running === undefined && folder?.kind === 'files') {
    const entry = `\`${volumeKeyOf(folder)}: { name: ${volume} }\` below the top-level \`volumes\``;
    return `${entry}, and the line ${answerLine(folder.name, 'both')}`;
  }
  return describeEditThatKeepsVolume({ former: { volume, target: use.path }, next }, service, state);
}

/** Describes the edit of the Compose files that gives a service its previous volume again. */
export function describeEditThatKeepsVolume(
  {
    former: { volume, target },
    next,
  }: { readonly former: Pick<VolumeMount, 'volume' | 'target'>; readonly next: VolumeMount | undefined },
  { spec, current }: PlannedService,
  { stack, tree, planned }: RuleContext,
): string {
  const declared = [...fieldsOf(fieldAt(tree, 'volumes'))];
  const findVolumeKey = (name: string): string | undefined =>
    declared.find(([key, entry]) => (textOf(fieldAt(entry, 'name')) ?? `${stack}_${key}`) === name)?.[0];
  const findMountedFolder = (serviceSpec: ServiceSpec | undefined) =>
    readDeployedMounts(serviceSpec?.Labels).find((one) => one.target === target);
  const top = 'below the top-level `volumes`';
  const nextKey = next && onlyReplaces(next, volume, planned) ? findVolumeKey(next.volume) : undefined;
  if (nextKey !== undefined && next?.volume !== volume && findVolumeKey(volume) === undefined) {
    return `\`${nextKey}: { name: ${volume} }\` ${top}`;
  }
  const folder = findMountedFolder(current)?.name;
  if (
    folder !== undefined &&
    volume === `${stack}_${volumeKeyOf({ name: folder })}` &&
    findMountedFolder(spec)?.name !== folder
  ) {
    return `the mount \`${folder}:${target}\``;
  }
  const short = shortName(volume, stack);
  const key = findVolumeKey(volume) ?? (declared.some(([taken]) => taken === short) ? `former-${short}` : short);
  const entry = volume === `${stack}_${key}` ? `${key}:` : `${key}: { name: ${volume} }`;
  return `the mount \`${key}:${target}\`${findVolumeKey(volume) === undefined ? `, with \`${entry}\` ${top}` : ''}`;
}

/**
 * Whether the planned volume replaces no volume other than `former`, in any service. Only then may an error advise the
 * user to point the planned volume at the old data with `name:`, because that edit affects every mount of the volume.
 */
function onlyReplaces({ volume }: VolumeMount, former: string, planned: readonly PlannedService[]): boolean {
  return planned.every(({ spec, current = {} }) => {
    const targets = outlineOf(spec).mounts.flatMap((one) => (one.volume === volume ? [one.target] : []));
    return outlineOf(current).mounts.every((one) => one.volume === former || !targets.includes(one.target));
  });
}

export function describeUnusedKeptFolder(
  { volume, use: { service, path } }: ExpectedData,
  context: RuleContext,
): string {
  const line = `the line ${formatContainerPathLine(service, path || '/PATH', 'volume')} at the top level`;
  const deletion = isDeployment(context)
    ? `. If you no longer need that data, run \`everswarm volumes delete ${volume}\``
    : '';
  const remedy = `To use that data, add ${line}${deletion}`;
  return `${service} runs without ${volume}, which has its data of ${path || 'a folder'}. ${remedy}`;
}
