import type { Dice } from '../../dice.ts';
import { dataMounts, type Entry, KINDS, mount, newSource, type Project } from './project.ts';

/** Changes a project at one of its services. An edit that doesn't fit leaves it as it is. */
export type Edit = (dice: Dice, project: Project, entry: Entry) => void;

export const EDITS = {
  'replaces the source of a mount'(dice, project, entry) {
    const own = dice.pick(dataMounts(entry));
    if (own !== undefined) own.source = newSource(dice, project, entry);
  },
  'changes the `name` of a volume'(dice, project, entry) {
    const key = dice.pick(dataMounts(entry))?.source ?? '';
    const volume = project.volumes[key];
    if (volume !== undefined) project.volumes[key] = volume.name === undefined ? { name: `our-${key}` } : {};
  },
  'makes a volume external'(dice, project, entry) {
    const volume = project.volumes[dice.pick(dataMounts(entry))?.source ?? ''];
    if (volume?.name !== undefined && volume.labels === undefined) volume.external = volume.external !== true;
  },
  'drops a mount'(dice, _, entry) {
    const dropped = dice.pick(entry.mounts);
    entry.mounts = entry.mounts.filter((one) => one !== dropped);
  },
  'moves a mount'(dice, _, entry) {
    const [own, target] = [dice.pick(dataMounts(entry)), dice.pick(KINDS[entry.kind].targets)];
    if (own === undefined || target === undefined) return;
    entry.mounts = entry.mounts.filter((one) => one !== own);
    mount(entry, { ...own, target });
  },
  'adds a mount'(dice, project, entry) {
    const target = dice.pick(KINDS[entry.kind].targets);
    if (target !== undefined) mount(entry, { source: newSource(dice, project, entry), target });
  },
  'shares a mount with a reader'(dice, project, entry) {
    const source = dice.pick(dataMounts(entry))?.source;
    if (!source || project.services.some(({ name }) => name === 'reader')) return;
    const mounts = [{ source, target: '/shared', isReadOnly: true }];
    project.services.push({ name: 'reader', kind: 'proxy', image: 'nginx:1', mounts, variable: 0, replicas: 1 });
  },
  'changes an image'(dice, project, entry) {
    entry.image = dice.pick(KINDS[entry.kind].images);
    if (entry.image !== undefined) return;
    project.sources.version += 1;
    if (dice.chance(0.3)) project.sources.volumes = project.sources.volumes.length === 0 ? ['/app/data'] : [];
  },
  'goes to postgres:18, as its page says'(_, project) {
    const entry = project.services.find(({ kind }) => kind === 'db');
    const [only, other] = entry?.mounts ?? [];
    if (entry === undefined || other !== undefined) return;
    entry.image = 'postgres:18';
    if (only !== undefined) only.target = '/var/lib/postgresql';
  },
  'changes a host name'(dice, _, entry) {
    entry.hostname = dice.pick([undefined, 'mq', 'main']);
  },
  'changes the replicas'(_, __, entry) {
    if (entry.kind === 'app') entry.replicas = 3 - entry.replicas;
  },
  'renames a service'(_, __, entry) {
    if (entry.name !== 'reader') entry.name = entry.name === entry.kind ? `${entry.kind}2` : entry.kind;
  },
  'drops a service'(_, project, entry) {
    if (project.services.length > 1) project.services = project.services.filter((one) => one !== entry);
  },
} satisfies Record<string, Edit>;
