import type { InspectedImage } from '../../../lib/services/compose/mounts/evidence/image.ts';
import { evidentData } from '../../../lib/services/compose/mounts/evidence/signs.ts';
import type { ServiceSpec } from '../../../lib/services/docker/service-spec.ts';
import { withValue } from '../../../lib/services/docker/service-spec.ts';
import type { ContainerSeen, MountedFile } from '../../../lib/services/swarm/answers.ts';
import type { AskEngines } from '../../../lib/services/swarm/look.ts';
import { withAny } from '../../lib/services/json-paths.ts';
import {
  type Command,
  changedSpecs,
  HOSTNAME,
  type Seams,
  WITHOUT_HOST_NAMES,
  WITHOUT_ORIGIN,
  WITHOUT_RIVALS,
} from './seams.ts';
import { simulateDeploys } from './simulate.ts';
import type { Rule } from './world.ts';

/** A bug that is put in on purpose, to prove that the simulation can find it. */
export interface PlantedBug {
  readonly name: string;
  readonly caughtBy: Rule;
  readonly seams: Seams;
}

function changedLook(change: (real: AskEngines) => AskEngines, only?: Command): Seams {
  return {
    options: (real, command) =>
      real.look && command === (only ?? command) ? { ...real, look: change(real.look) } : real,
  };
}

function changedContainers(change: (seen: ContainerSeen) => Partial<ContainerSeen>, only?: Command): Seams {
  return changedLook(
    (real) => async (questions) => {
      const { images, containers } = await real(questions);
      return { images, containers: new Map([...containers].map(([id, seen]) => [id, { ...seen, ...change(seen) }])) };
    },
    only,
  );
}

function changedMounted(change: (one: MountedFile) => MountedFile[]): Seams {
  return changedContainers(({ mounted = {} }) => ({
    mounted: Object.fromEntries(Object.entries(mounted).map(([root, all]) => [root, all.flatMap(change)])),
  }));
}

function changedImages(change: Partial<InspectedImage>): Seams {
  return changedLook((real) => async (questions) => {
    const { images, containers } = await real(questions);
    return { containers, images: new Map([...images].map(([name, seen]) => [name, { ...seen, ...change }])) };
  });
}

function consentsToAllDisks(only: Command): Seams {
  return {
    options: (real, command) =>
      command === only ? { ...real, skip: [...(real.volumes?.records.keys() ?? [])] } : real,
  };
}

function withoutWarnings(words: string): Seams {
  return { plan: (real) => ({ ...real, warnings: real.warnings.filter((one) => !one.includes(words)) }) };
}

const PRUNE_IS_BLIND: Seams = {
  options: (real, command) => (real.prune && command === 'deploy' ? { ...real, look: undefined } : real),
};

const SHALLOW_IS_OTHER: Seams = {
  bundle(real) {
    const { origin } = real.results;
    if (origin === undefined || origin.marks.roots?.length) return real;
    const marks = { path: '/', names: ['ci/checkout'], roots: ['newest'] };
    return { ...real, results: { ...real.results, origin: { ...origin, marks } } };
  },
};

const LOGS_ARE_DATA = changedContainers(({ own }) => ({
  own: [...own, { file: '/app/logs/app.log', folder: '/app/logs', isDatabase: true }],
}));

/** A default that comes without a reason for new tasks. */
const EAGER_DEFAULT: Seams = {
  answer: (real) => (request) => {
    const answer = real(request);
    if (request.action !== 'plan' || !('writes' in answer) || !Array.isArray(answer.writes)) return answer;
    const named = (one: { body: ServiceSpec; current?: object }) =>
      one.current === undefined ? one : { ...one, body: withAny(one.body, [...HOSTNAME.slice(0, -1), 'Init'], true) };
    return { ...answer, writes: answer.writes.map(named) };
  },
};

const hasSharedVolume = (spec: unknown): boolean => JSON.stringify(spec).includes('"everswarm.data":"shared"');

const ONE_LABEL_FOR_ALL = changedSpecs((spec) =>
  hasSharedVolume(spec.TaskTemplate ?? {}) ? withValue(spec, ['UpdateConfig', 'Order'], 'start-first') : spec,
);

const SURPLUS_STAYS: Seams = {
  answer: (real) => (request) => (request.action === 'write' && hasSharedVolume(request) ? {} : real(request)),
};

const lost = (name: string, seams: Seams): PlantedBug => ({ name, seams, caughtBy: 'lost-write' });

export const PLANTED_BUGS: readonly PlantedBug[] = [
  lost('--yes counts as consent for each disk', consentsToAllDisks('deploy')),
  lost('a rollback needs no consent', consentsToAllDisks('rollback')),
  lost(
    'the look misses volumes without a name',
    changedContainers(() => ({ unnamed: {} })),
  ),
  lost(
    'the look misses a folder with settings',
    changedMounted((one) => (one.file.includes('/config/') ? [] : [one])),
  ),
  lost(
    'only names make a file data',
    changedMounted((one) => (evidentData(one.file) ? [one] : [])),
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
  lost(
    'a rollback does not look',
    changedContainers(() => ({ unnamed: {}, own: [], mounted: {} }), 'rollback'),
  ),
  lost('no image has a VOLUME', changedImages({ volumes: [] })),
  lost('--prune does not look', PRUNE_IS_BLIND),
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
  { name: '--skip has no effect', caughtBy: 'remedy', seams: { options: (real) => ({ ...real, skip: [] }) } },
  {
    name: 'a remedy names the wrong volume',
    caughtBy: 'remedy',
    seams: { refusal: (text) => text.replace(/(?<=\{ name: )shop_/, '') },
  },
];

/** @returns the first seed that breaks the bug's rule, and none without the bug */
export async function hunt(bug: PlantedBug, { from = 1, seeds }: { from?: number; seeds: number }) {
  for (let seed = from; seed < from + seeds; seed++) {
    const { violation } = await simulateDeploys(seed, bug.seams);
    if (violation?.rule === bug.caughtBy && (await simulateDeploys(seed)).violation === undefined) return seed;
  }
  return undefined;
}
