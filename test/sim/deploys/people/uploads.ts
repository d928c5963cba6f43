import type { Dice } from '../../dice.ts';
import { oneOf, type Project, SETTINGS } from './project.ts';

/** The keys of the volumes that a service writes to, also those of folders. */
function keysOf(project: Project, name: string): readonly string[] {
  const mounts = project.services.find((one) => one.name === name)?.mounts ?? [];
  return mounts
    .filter(({ source, isReadOnly }) => !['', '.', SETTINGS.source].includes(source) && !isReadOnly)
    .map(({ source }) => source.replace('./', 'folder.'))
    .filter((key) => !project.volumes[key]?.external);
}

/** Adds the label of a shared volume, or removes it. People also put it on databases, and forget a volume. */
export function toggleSharing(dice: Dice, project: Project): void {
  const writers = project.services.filter(({ name }) => keysOf(project, name).length > 0);
  if (writers.length === 0) return;
  const entry = writers.find(({ kind }) => kind === 'app' || kind === 'notes') ?? oneOf(dice, writers);
  const keys = keysOf(project, entry.name);
  const isShared = keys.some((key) => project.volumes[key]?.labels !== undefined);
  for (const key of dice.chance(0.7) ? keys : [oneOf(dice, keys)]) {
    const { labels: _, ...rest } = project.volumes[key] ?? {};
    project.volumes[key] = isShared ? rest : { ...rest, labels: { 'everswarm.data': 'shared' } };
  }
  if (dice.chance(0.7)) entry.replicas = isShared ? 1 : 2;
}
