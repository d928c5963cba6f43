import { SHARED_LABEL } from '../../../../lib/base/names.ts';
import type { Dice } from '../../dice.ts';

/** What people put into a file for each kind of service. */
export const KINDS = {
  db: {
    images: ['postgres:17', 'postgres:18', 'acme/pg:17', 'acme/pg:large'],
    targets: ['/var/lib/postgresql/data', '/var/lib/postgresql'],
    folders: ['./pgdata', './postgres'],
  },
  queue: {
    images: ['rabbitmq:4', 'acme/broker:4'],
    targets: ['/var/lib/rabbitmq', '/var/lib/rabbitmq/mnesia'],
    folders: ['./rabbitmq'],
  },
  notes: {
    images: ['acme/notes:1', 'acme/notes:2', 'acme/notes:3', 'acme/notes:large'],
    targets: ['/srv/data', '/srv'],
    folders: ['./state', './storage'],
  },
  app: { images: [], targets: ['/app/data', '/app/media'], folders: ['./data', './media'] },
  cache: { images: ['redis:7', 'acme/cache:7'], targets: [], folders: [] },
  proxy: { images: ['nginx:1', 'acme/proxy:1'], targets: [], folders: [] },
} as const;
export type Kind = keyof typeof KINDS;

export interface Mount {
  /** The key of a volume, or a folder. Empty for a volume without a name. */
  source: string;
  target: string;
  isReadOnly?: boolean;
}

export interface Entry {
  name: string;
  readonly kind: Kind;
  /** `undefined`: it is built. */
  image: string | undefined;
  mounts: Mount[];
  variable: number;
  replicas: number;
  hostname?: string | undefined;
  user?: string;
  command?: readonly string[];
  /** It has the label that asks to share its disks. */
  shares?: boolean;
  /** It does some work, and ends. @default it serves */
  readonly ends?: true;
  /** When it runs. @default it is no cron job */
  readonly schedule?: string;
  /** Further fields of the file. */
  readonly fields?: object;
}

/** The mounts with which people mean to keep data. */
export function dataMounts({ mounts }: Entry): readonly Mount[] {
  return mounts.filter(({ source, isReadOnly }) => source !== '.' && source !== SETTINGS.source && !isReadOnly);
}

/** The files of a project at one moment. An edit changes a copy. */
export interface Project {
  /** Its repository. */
  readonly origin: string;
  services: Entry[];
  volumes: Record<string, { name?: string; external?: boolean; labels?: Record<string, string> }>;
  /** The lines `x-everswarm <key>: <value>`. */
  lines: Record<string, string>;
  /** `volumes` are those of the Dockerfile, and `data` the files that the program writes. */
  sources: { version: number; volumes: string[]; data: readonly string[] };
}

export function oneOf<T>(dice: Dice, from: readonly T[]): T {
  const picked = dice.pick(from);
  if (picked === undefined) throw new Error('there is nothing to choose from');
  return picked;
}

/** No list of the product has it. */
function anyName(dice: Dice): string {
  return Array.from({ length: 6 }, () => oneOf(dice, [...'abcdefghijklmnopqrstuvwxyz'])).join('');
}

export const PASSWORD = 'open-sesame';

/** The folder with settings, of which Git tracks a file. */
export const SETTINGS = { source: './config', target: '/app/config' } as const;

/** The files that an application writes: beside its code, among its settings, and in folders of any name. */
function dataOfApp(dice: Dice): readonly string[] {
  return Array.from({ length: oneOf(dice, [0, 1, 1, 2]) }, () => {
    const [own, inner] = [`/app/${anyName(dice)}`, anyName(dice)];
    const folder = oneOf(dice, ['/app', own, `${own}/${inner}`, SETTINGS.target, ...KINDS.app.targets]);
    return `${folder}/${anyName(dice)}${oneOf(dice, ['', '.db', `.${anyName(dice)}`])}`;
  });
}

export function newProject(dice: Dice, origin: string): Project {
  const sources = { version: 1, volumes: dice.chance(0.2) ? ['/app/data'] : [], data: dataOfApp(dice) };
  const project: Project = { origin, services: [], volumes: {}, lines: {}, sources };
  const kinds = new Set([oneOf<Kind>(dice, ['db', 'queue', 'notes', 'app'])]);
  for (const kind of Object.keys(KINDS) as Kind[]) if (dice.chance(0.15)) kinds.add(kind);
  for (const kind of kinds) {
    const entry: Entry = {
      name: kind,
      kind,
      image: dice.pick(KINDS[kind].images),
      mounts: [],
      variable: 0,
      replicas: 1,
    };
    project.services.push(entry);
    if (kind === 'app' && dice.chance(0.6)) entry.mounts.push({ source: '.', target: '/app' });
    if (kind === 'app' && dice.chance(0.4)) entry.mounts.push({ ...SETTINGS });
    if (kind === 'app' && dice.chance(0.3)) entry.user = '1000';
    if (kind === 'app' && dice.chance(0.15)) entry.replicas = 2;
    if (kind === 'queue' && dice.chance(0.2)) entry.hostname = 'mq';
    if (kind === 'proxy' && kinds.has('app'))
      entry.mounts.push({ source: './media', target: '/media', isReadOnly: true });
    const target = dice.pick(KINDS[kind].targets);
    if (target !== undefined && dice.chance(0.75)) mount(entry, { source: newSource(dice, project, entry), target });
  }
  return project;
}

/** Declares a volume of any sort, or names a folder. */
export function newSource(dice: Dice, project: Project, { kind }: Entry): string {
  const sort = oneOf(dice, ['plain', 'plain', 'plain', 'name', 'name', 'external', 'folder', 'unnamed']);
  if (sort === 'unnamed') return '';
  if (sort === 'folder') return oneOf(dice, KINDS[kind].folders);
  const key = `${kind}-${oneOf(dice, ['data', 'files', 'store'])}`;
  project.volumes[key] ??=
    sort === 'plain' ? {} : { name: `our-${key}`, ...(sort === 'external' && { external: true }) };
  return key;
}

/** Adds a mount, in the place of one with the same target. */
export function mount(entry: Entry, added: Mount): void {
  entry.mounts = [...entry.mounts.filter(({ target }) => target !== added.target), added];
}

const SHARED = { [SHARED_LABEL.key]: SHARED_LABEL.value };

/** The Compose file. */
export function textOf({ services, volumes, lines }: Project): string {
  const entries = services.map((entry) => {
    const { name, image, mounts, variable, replicas, hostname, user, command, shares, schedule, fields: more } = entry;
    const short = mounts.map(({ source, target, isReadOnly }) => [source, target, isReadOnly && 'ro'].filter(Boolean));
    const fields = {
      ...(image === undefined ? { build: '.' } : { image }),
      hostname,
      user,
      command,
      environment: { LEVEL: `${variable}` },
      volumes: short.map((parts) => parts.join(':')),
      ...((replicas > 1 || shares) && { deploy: { replicas, ...(shares && { labels: SHARED }) } }),
      ...(schedule !== undefined && { deploy: { labels: { 'everswarm.schedule': schedule } } }),
      ...more,
    };
    return `  ${name}: ${JSON.stringify(fields)}`;
  });
  // A key with a dot is about the volume of a folder.
  const used = Object.entries(volumes).filter(
    ([key]) => key.includes('.') || services.some(({ mounts }) => mounts.some(({ source }) => source === key)),
  );
  const answers = Object.entries(lines).map(([key, value]) => `x-everswarm ${key}: ${value}`);
  const declared = used.length === 0 ? [] : [`volumes: ${JSON.stringify(Object.fromEntries(used))}`];
  return ['services:', ...entries, ...declared, ...answers].join('\n');
}
