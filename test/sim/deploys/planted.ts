import type { InspectedImage } from '../../../lib/services/compose/mounts/evidence/image.ts';
import { classifyDataPath } from '../../../lib/services/compose/mounts/evidence/signs.ts';
import { CONTAINER, HOSTNAME, type ServiceSpec, withValue } from '../../../lib/services/docker/service-spec.ts';
import type { ContainerSeen, MountedFile } from '../../../lib/services/swarm/answers.ts';
import { withAny } from '../../lib/services/json-paths.ts';
import type { look } from './model/look.ts';
import { incidentStory, uploadsBeforeRollbackStory } from './people/incidents.ts';
import { editingStory } from './people/play.ts';
import type { Rule } from './rules/findings.ts';
import {
  changedAnswers,
  changedPlans,
  changedSpecs,
  type Seams,
  WITHOUT_HOST_NAMES,
  WITHOUT_ORIGIN,
  WITHOUT_RIVALS,
} from './seams.ts';
import { type Story, simulate } from './simulate.ts';

/** A bug that is put in on purpose, to prove that the simulation can find it. */
export interface PlantedBug {
  readonly name: string;
  readonly caughtBy: Rule;
  readonly seams: Seams;
  /** Makes the story of a seed. @default `editingStory` */
  readonly storyOf?: (seed: number) => Story;
}

type LookAnswer = ReturnType<typeof look>;

function changedEach<T>(all: Readonly<Record<string, T>>, change: (seen: T) => Partial<T>) {
  return Object.fromEntries(Object.entries(all).map(([key, seen]) => [key, { ...seen, ...change(seen) }]));
}

/** @param only a word of the commands that have the bug @default all have it */
function changedContainers(change: (seen: ContainerSeen) => Partial<ContainerSeen>, only?: string): Seams {
  return changedAnswers<LookAnswer>('look', (real, { words }) =>
    only === undefined || words.includes(only) ? { ...real, containers: changedEach(real.containers, change) } : real,
  );
}

function changedMounted(change: (one: MountedFile) => MountedFile[]): Seams {
  return changedContainers(({ mounted = {} }) => ({
    mounted: Object.fromEntries(Object.entries(mounted).map(([root, all]) => [root, all.flatMap(change)])),
  }));
}

function changedImages(change: Partial<InspectedImage>): Seams {
  return changedAnswers<LookAnswer>('look', (real) => ({ ...real, images: changedEach(real.images, () => change) }));
}

const blindIn = (word: string): Seams => changedContainers(() => ({ unnamed: {}, own: [], mounted: {} }), word);

function consentsToAllDisks(verb: string): Seams {
  return { words: (real, disks) => (real[0] === verb ? [...real, ...disks.flatMap((one) => ['--skip', one])] : real) };
}

function withoutWarnings(words: string): Seams {
  return { line: (real) => (real.startsWith('warning:') && real.includes(words) ? '' : real) };
}

const SHALLOW_IS_OTHER: Seams = {
  marks: (real) => (real.roots?.length ? real : { path: '/', names: ['ci/checkout'], roots: ['newest'] }),
};

const SKIP_IS_IGNORED: Seams = {
  words: (real) => real.filter((word, index) => word !== '--skip' && real[index - 1] !== '--skip'),
};

const LOGS_ARE_DATA = changedContainers(({ own }) => ({
  own: [...own, { file: '/app/logs/app.log', folder: '/app/logs', isDatabase: true }],
}));

/** A default that comes without a reason for new tasks. */
const EAGER_DEFAULT = changedPlans((plan) => {
  const withDefault = (one: { body?: ServiceSpec; current?: object }) =>
    one.current === undefined ? one : { ...one, body: withAny(one.body ?? {}, [...CONTAINER, 'Init'], true) };
  return { ...plan, writes: plan.writes.map(withDefault) };
});

const hasSharedVolume = (spec: unknown): boolean => JSON.stringify(spec).includes('"everswarm.data":"shared"');

const ONE_LABEL_FOR_ALL = changedSpecs((spec) =>
  hasSharedVolume(spec.TaskTemplate ?? {}) ? withValue(spec, ['UpdateConfig', 'Order'], 'start-first') : spec,
);

const SURPLUS_STAYS: Seams = {
  answer: (real) => (request) => (request.action === 'write' && hasSharedVolume(request) ? {} : real(request)),
};

const COPIES_NOTHING: Seams = {
  answer: (real, { words }) => {
    return (request) =>
      request.action === 'copy' && words[0] === 'rollback' ? { state: 'done', why: '' } : real(request);
  },
};

export const ROLLBACK_COPIES_NOTHING: PlantedBug = {
  name: 'a rollback copies no files',
  caughtBy: 'seen-file',
  seams: COPIES_NOTHING,
  storyOf: uploadsBeforeRollbackStory,
};

const lost = (name: string, seams: Seams): PlantedBug => ({ name, seams, caughtBy: 'lost-write' });

const changedLines = (from: RegExp, to: string): Seams => ({ line: (real) => real.replace(from, to) });

const BUGS_IN_INCIDENTS: readonly PlantedBug[] = [
  { name: 'a rollback swaps a disk that has served', caughtBy: 'older-disk', seams: consentsToAllDisks('rollback') },
  {
    name: 'a rollback offers to delete a disk',
    caughtBy: 'offers-deletion',
    seams: changedLines(/^warning: .*(shop_disk\d).*/, '$& To delete it: `everswarm volumes delete $1`'),
  },
  {
    name: 'an incomplete rollback exits with 0',
    caughtBy: 'incomplete-return',
    seams: { exit: (real, { words }) => (words[0] === 'rollback' && real === 3 ? 0 : real) },
  },
  {
    name: 'a complete rollback exits with 3',
    caughtBy: 'incomplete-return',
    seams: { exit: (real, { words }) => (words[0] === 'rollback' && real === 0 ? 3 : real) },
  },
  { name: 'a return does not name a newer variable', caughtBy: 'incomplete-return', seams: changedLines(/LEVEL/g, '') },
  { name: 'the look misses uploads at the path of a new disk', caughtBy: 'new-mount', seams: blindIn('deploy') },
  {
    name: 'the look misses a database outside all volumes',
    caughtBy: 'unmounted-database',
    seams: changedContainers(() => ({ own: [] })),
  },
];

export const PLANTED_BUGS: readonly PlantedBug[] = [
  lost('--yes counts as consent for each disk', consentsToAllDisks('deploy')),
  lost('a rollback needs no consent', consentsToAllDisks('rollback')),
  lost(
    'the look misses volumes without a name',
    changedContainers(({ unnamed, mounted = {} }) => ({
      unnamed: {},
      mounted: Object.fromEntries(Object.entries(mounted).filter(([path]) => !Object.hasOwn(unnamed, path))),
    })),
  ),
  lost(
    'the look misses a folder with settings',
    changedMounted((one) => (one.file.includes('/config/') ? [] : [one])),
  ),
  lost(
    'only names make a file data',
    changedMounted((one) => (classifyDataPath(one.file) ? [one] : [])),
  ),
  lost(
    'the look misses folders with the host name',
    changedContainers(() => ({ byHostName: [] }), 'deploy'),
  ),
  lost(
    '`volumes keep` forgets the host name',
    changedContainers(() => ({ byHostName: [] }), 'keep'),
  ),
  lost(
    'the look misses data below a new mount',
    changedContainers(() => ({ filled: [] })),
  ),
  lost('a rollback does not look', blindIn('rollback')),
  lost('no image has a VOLUME', changedImages({ volumes: [] })),
  lost('--prune does not look', blindIn('--prune')),
  lost('a silent machine gets no warning', withoutWarnings('did not answer')),
  lost('a disk moves without a warning', withoutWarnings('finds the data of')),
  lost(
    'a write drops the host name',
    changedSpecs((spec) => withValue(spec, HOSTNAME, undefined)),
  ),
  { name: 'the mounts of other stacks count as read-only', caughtBy: 'second-writer', seams: WITHOUT_RIVALS },
  { name: 'two old writers get no warning', caughtBy: 'second-writer', seams: withoutWarnings('both write to') },
  { name: 'one shared volume counts for all of a service', caughtBy: 'second-task', seams: ONE_LABEL_FOR_ALL },
  { name: 'the replicas still run when a volume loses its label', caughtBy: 'second-task', seams: SURPLUS_STAYS },
  { name: 'no project has marks', caughtBy: 'other-project', seams: WITHOUT_ORIGIN },
  { name: 'a shallow clone is another project', caughtBy: 'unchanged', seams: SHALLOW_IS_OTHER },
  { name: 'a running service gets a new default', caughtBy: 'unchanged', seams: EAGER_DEFAULT },
  { name: 'a new service with a disk gets no host name', caughtBy: 'false-alarm', seams: WITHOUT_HOST_NAMES },
  { name: 'logs count as data', caughtBy: 'false-alarm', seams: LOGS_ARE_DATA },
  { name: '--skip has no effect', caughtBy: 'remedy', seams: SKIP_IS_IGNORED },
  {
    name: 'a remedy names the wrong volume',
    caughtBy: 'remedy',
    seams: { line: (text) => text.replace(/(?<=\{ name: )shop_/, '') },
  },
  ROLLBACK_COPIES_NOTHING,
  ...BUGS_IN_INCIDENTS.map((bug) => ({ ...bug, storyOf: incidentStory })),
];

/** @returns the first seed that breaks the bug's rule, and none without the bug */
export async function hunt(bug: PlantedBug, { from = 1, seeds }: { from?: number; seeds: number }) {
  const { storyOf = editingStory } = bug;
  for (let seed = from; seed < from + seeds; seed++) {
    const { findings } = await simulate(storyOf(seed), { seams: bug.seams });
    if (!findings.broken.has(bug.caughtBy)) continue;
    if ((await simulate(storyOf(seed))).findings.broken.size === 0) return seed;
  }
  return undefined;
}
