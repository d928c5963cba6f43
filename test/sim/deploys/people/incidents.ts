import assert from 'node:assert/strict';
import { containerOf, mountsOf } from '../../../../lib/services/docker/service-spec.ts';
import type { Dice } from '../../dice.ts';
import { needsNewTasks } from '../model/task.ts';
import type { Story } from '../simulate.ts';
import { EDITS, type Edit } from './edits.ts';
import { insist } from './insist.ts';
import { dataMounts, KINDS, mount, newProject, oneOf, PASSWORD, type Project } from './project.ts';
import { again, PLAIN, rollBack, unchanged } from './steps.ts';
import { type Deployment, type Stack, Team } from './team.ts';

const INCIDENTS_OF_A_SEED = 2;
/** No program starts with this value of its variable. */
const BAD_LEVEL = -1;

/** People release changes, meet trouble, roll back, and deploy a correction. The programs write after each command. */
export function incidentStory(seed: number): Story {
  return async (world, ledger) => {
    const team = new Team(world, ledger, seed);
    // If the users come only after the next release, that release can add a mount without giving anything up.
    ledger.hasUsers = team.dice.chance(0.6);
    await insist(team, { ...PLAIN, stack: 'shop', project: projectWithSite(team.dice), skip: [] });
    for (let count = 0; count < INCIDENTS_OF_A_SEED && team.stacks.has('shop'); count++) await playIncident(team);
  };
}

/**
 * An app without mounts is released twice, and gets its first uploads only then. So the rollback meets files that no
 * refusal has made anybody keep, which is rare in `incidentStory`.
 */
export function uploadsBeforeRollbackStory(seed: number): Story {
  return async (world, ledger) => {
    const team = new Team(world, ledger, seed);
    const project = newProject(team.dice, 'acme/shop');
    project.services = [{ name: 'app', kind: 'app', image: undefined, mounts: [], variable: 0, replicas: 1 }];
    project.sources = { ...project.sources, volumes: [], data: ['/app/media/photo.jpg'] };
    ledger.hasUsers = false;
    await insist(team, { ...PLAIN, stack: 'shop', project, skip: [] });
    const release = again(team, shopOf(team));
    for (const entry of release.project.services) entry.variable += 1;
    ledger.hasUsers = true;
    await insist(team, release);
    await rollBack(team, shopOf(team));
  };
}

const shopOf = ({ stacks }: Team): Stack => stacks.get('shop') ?? assert.fail('shop is not deployed');

function projectWithSite(dice: Dice): Project {
  const project = newProject(dice, 'acme/shop');
  const plain = { variable: 0, replicas: 1 };
  project.sources.data = [...project.sources.data, '/app/media/photo.jpg'];
  for (const entry of project.services) if (dice.chance(0.3)) entry.mounts = [];
  if (dice.chance(0.3) && !project.services.some(({ kind }) => kind === 'cache'))
    project.services.push({ ...plain, name: 'cache', kind: 'cache', image: 'redis:7', mounts: [] });
  if (dice.chance(0.25) && !project.services.some(({ kind }) => kind === 'app'))
    project.services.push({ ...plain, name: 'app', kind: 'app', image: undefined, mounts: [] });
  project.services.push({ ...plain, name: 'site', kind: 'proxy', image: 'nginx:1', mounts: [] });
  return project;
}

async function playIncident(team: Team): Promise<void> {
  const { dice, swarm } = team;
  const release = editRelease(team);
  const trouble = oneOf(dice, ['none', 'crash', 'crash', 'stop', 'bad release', 'undo', 'undo'] as const);
  team.findings.note(`shop: a release, with this trouble: ${trouble}`);
  if (trouble === 'bad release' || trouble === 'undo') {
    oneOf(dice, release.project.services).variable = BAD_LEVEL;
    swarm.crashes = ({ spec }) => containerOf(spec).Env?.includes(`LEVEL=${BAD_LEVEL}`) === true;
  }

  const before = shopOf(team);
  await insist(team, { ...release, undoes: trouble === 'undo' }, oneOf(dice, ['consent', 'consent', 'remedy']));
  team.ledger.hasUsers = true;
  if (shopOf(team) !== before && trouble !== 'undo') {
    await team.wait(oneOf(dice, [10, 120]));
    if (trouble === 'crash' || trouble === 'stop') await takeServiceDown(team, trouble);
    await rollBack(team, shopOf(team));
  }
  swarm.crashes = undefined;
  await team.wait(15);

  team.findings.note('shop: the corrected release');
  const correction = { ...again(team, shopOf(team)), prune: true };
  for (const entry of correction.project.services) entry.variable += 2;
  await insist(team, correction, oneOf(dice, ['remedy', 'remedy', 'consent']));
  if (dice.chance(0.3)) await unchanged(team, shopOf(team));
}

/** Each release changes the site, so that a rollback has work to do even if all other services stay. */
function editRelease(team: Team): Deployment {
  const { dice } = team;
  const release = { ...again(team, shopOf(team)), prune: true };
  for (const entry of release.project.services) {
    if (entry.name === 'site' || dice.chance(0.3)) entry.variable += 1;
    if (entry.kind === 'proxy') continue;
    for (const [chance, edit] of RELEASE_EDITS) if (dice.chance(chance)) edit(dice, release.project, entry);
  }
  return release;
}

const giveNewDisk: Edit = (dice, project, entry) => {
  const source = `disk${Object.keys(project.volumes).length}`;
  const target = dice.pick(dataMounts(entry))?.target ?? dice.pick(KINDS[entry.kind].targets) ?? '/data';
  project.volumes[source] = {};
  mount(entry, { source, target });
};

const givePassword: Edit = (dice, _, entry) => {
  if (entry.kind !== 'cache') return;
  const words = ['redis-server', '--requirepass', PASSWORD];
  entry.command = dice.chance(0.5) ? words : ['sh', '-c', words.join(' ')];
};

/** What a release does to each service, and how likely that is. */
const RELEASE_EDITS: readonly (readonly [number, Edit])[] = [
  [0.7, giveNewDisk],
  [0.6, givePassword],
  [0.3, EDITS['changes an image']],
  [0.15, EDITS['renames a service']],
  [0.1, EDITS['adds a mount']],
];

/** After a long crash, Swarm's task history no longer shows that the service has ever worked. */
async function takeServiceDown(team: Team, trouble: 'crash' | 'stop'): Promise<void> {
  const { dice, swarm } = team;
  const services = swarm.servicesOf('shop');
  const { name, spec } = dice.pick(services.filter((one) => mountsOf(one.spec).length > 0)) ?? oneOf(dice, services);
  if (trouble === 'stop') return await team.stop('shop', name);
  team.findings.note(`  ${name} crashes from now on`);
  team.findings.count('crashes before a rollback');
  swarm.crashes = (task) => task.spec.Name === name && !needsNewTasks(task.spec, spec);
  await team.wait(oneOf(dice, [5, 60]));
}
