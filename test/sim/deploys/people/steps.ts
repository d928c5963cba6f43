import { skipsIn } from '../command.ts';
import { type Container, mountFor, pathOf } from '../model/container.ts';
import { MACHINES } from '../model/engines.ts';
import { containersOf, type Service } from '../model/swarm.ts';
import { Violation } from '../rules/findings.ts';
import { OLDER_RELEASES } from '../seams.ts';
import { EDITS } from './edits.ts';
import { insist } from './insist.ts';
import type { Clone } from './laptop.ts';
import { newProject, oneOf, type Project } from './project.ts';
import type { Deployment, Stack, Team } from './team.ts';
import { toggleSharing } from './uploads.ts';

type Step = (team: Team, stack: Stack) => Promise<void>;

export const PLAIN = { isNamed: false, clone: 'own', prune: false } as const;

/** The newest files of a stack, in any clone. */
export function again({ dice }: Team, { name, isNamed, history }: Stack, project = history[0]): Deployment {
  const clone = oneOf<Clone>(dice, ['own', 'own', 'colleague', 'shallow']);
  return { stack: name, isNamed, project: structuredClone(project), clone, prune: false, skip: [] };
}

/** The first deployment. An older release may have made it, also twice. */
export async function begin(team: Team): Promise<void> {
  const { dice } = team;
  const first = { ...PLAIN, stack: 'shop', project: newProject(dice, 'acme/shop'), skip: [] };
  if (dice.chance(0.7)) return await insist(team, first);
  const [name, release] = oneOf(dice, Object.entries(OLDER_RELEASES));
  team.findings.note(`${name} deploys`);
  await team.deploy(first, release);
  if (dice.chance(0.5)) await team.deploy({ ...first, stack: 'staging', isNamed: true }, release);
}

const edit: Step = async (team, stack) => {
  const { dice } = team;
  const deployment = { ...again(team, stack), prune: dice.chance(0.4) };
  const { project } = deployment;
  for (let tries = 0; tries < 10; tries++) {
    const before = JSON.stringify(project);
    const [what, change] = oneOf(dice, Object.entries(EDITS));
    change(dice, project, oneOf(dice, project.services));
    if (JSON.stringify(project) === before) continue;
    team.findings.note(`  ${what}`);
    if (dice.chance(0.75)) break;
  }
  if (dice.chance(0.05)) {
    team.swarm.engines.silent.add(oneOf(dice, MACHINES));
    team.findings.note(`  ${[...team.swarm.engines.silent]} does not answer`);
  }
  await insist(team, deployment);
  team.swarm.engines.silent.clear();
};

/** @returns the warnings */
async function deployUnchanged(team: Team, stack: Stack): Promise<readonly string[]> {
  if (stack.isBehind) return [];
  const tasks = () =>
    team.swarm
      .servicesOf(null)
      .flatMap(containersOf)
      .map(({ id }) => id);
  const before = tasks().join();
  const { refusals, warnings } = await team.deploy(again(team, stack));
  team.findings.count('unchanged files');
  if (refusals[0] !== undefined) throw new Violation('unchanged', `it is refused: ${refusals[0].text}`);
  if (tasks().join() !== before) throw new Violation('unchanged', 'a task has changed');
  const names = stack.history[0].services.map(({ name }) => `${stack.name}_${name}`);
  for (const { disk, services } of stack.isOld ? team.ledger.rivals() : []) {
    const asks = [...team.stacks.values()].some(({ history }) =>
      /"(shares|external)":true/.test(JSON.stringify(history)),
    );
    if (asks || !services.some(({ name }) => names.includes(name)) || warnings.some((one) => one.includes(disk)))
      continue;
    throw new Violation('second-writer', `no warning says that two stacks write to ${disk}`);
  }
  return warnings;
}

/** The person may follow a warning that names `volumes keep`. The files stay valid after that. */
export const unchanged: Step = async (team, stack) => {
  const warnings = await deployUnchanged(team, stack);
  const operands = team.dice.pick(warnings.flatMap((one) => /`everswarm volumes keep ([^`]+)`/.exec(one)?.[1] ?? []));
  if (operands === undefined || team.dice.chance(0.3)) return;
  if ((await team.keep(operands.split(' '))).refusals.length === 0) await deployUnchanged(team, stack);
};

/** Whether all that its program writes for good is on disks, and it has no other volume that could have data. */
function isSafe(container: Container): boolean {
  const { image, mounts } = container;
  const isOnDisk = (file: string) => mountFor(container, pathOf(container, file)).store.kind === 'disk';
  const isPlain = mounts.every(
    ({ target, store }) =>
      store.kind !== 'local' && (store.kind !== 'unnamed' || image.scratch.some((file) => file.startsWith(target))),
  );
  return image.data.every(isOnDisk) && isPlain;
}

function filesUnderItsId({ id, mounts }: Container): boolean {
  return mounts.some(({ store }) => [...store.files.keys()].some((file) => file.includes(id)));
}

/** Otherwise `deploy` rightly says that it ignores replicas, or that a folder in the sources is not shared. */
function runsAsWritten({ services: entries }: Project, running: readonly Service[]): boolean {
  const hasMedia = entries.some(({ mounts }) => mounts.some(({ source }) => source === './media'));
  return entries.every(({ name, replicas, mounts }) => {
    const containers = containersOf(running.find((one) => one.name === `${one.stack}_${name}`));
    const isShared = containers[0]?.mounts.some(
      ({ target, store }) => target === '/app/media' && store.name.endsWith('_folder.media'),
    );
    const hasSources = mounts.some(({ source }) => source === '.');
    return containers.length === replicas && (!hasSources || !hasMedia || isShared);
  });
}

const changeVariable: Step = async (team, stack) => {
  const deployment = again(team, stack);
  for (const entry of deployment.project.services) entry.variable += 1;
  const services = team.swarm.servicesOf(stack.name);
  const disks = (own: typeof services) =>
    own.flatMap(containersOf).flatMap(({ mounts }) => mounts.flatMap(({ store }) => store.name || []));
  const others = disks(team.swarm.servicesOf(null).filter((one) => one.stack !== stack.name));
  // Each of its services has been new with its disks, and so must have a fixed host name.
  const isAsBegun = !stack.isOld && stack.history.length === 1 && !team.findings.counts.has('keeps');
  const isHarmless =
    (isAsBegun || !services.flatMap(containersOf).some(filesUnderItsId)) &&
    !stack.isBehind &&
    runsAsWritten(deployment.project, services) &&
    services.flatMap(containersOf).every(isSafe) &&
    !disks(services).some((disk) => others.includes(disk));
  if (!isHarmless) return await insist(team, deployment);
  const { refusals, warnings } = await team.deploy(deployment);
  team.findings.count('harmless deployments');
  const [alarm] = [...refusals.map(({ text }) => text), ...warnings];
  if (alarm !== undefined) throw new Violation('false-alarm', alarm);
};

export const rollBack: Step = async (team, stack) => {
  if (stack.history.length === 1) return;
  const skip: string[] = [];
  for (;;) {
    const { refusals, offered } = await team.rollBack(stack, skip);
    const asked = [...refusals.flatMap(({ text }) => skipsIn(text)), ...offered];
    if (asked.some((one) => skip.includes(one))) throw new Violation('remedy', `--skip ${asked} does not help`);
    if (asked.length === 0 || team.dice.chance(0.5)) return;
    skip.push(...asked);
  }
};

/** With the same files, a stack that had no other state finds its disks again. */
const removeAndDeploy: Step = async (team, stack) => {
  const isSame = team.dice.chance(0.6);
  const deployment = again(team, stack, isSame ? stack.history[0] : oneOf(team.dice, stack.history));
  const isBackSoon = stack.history.length === 1 && !stack.isOld && !stack.isBehind;
  team.ledger.forget((service, store) => service.stack === stack.name && !(isBackSoon && store.kind === 'disk'));
  await team.remove(stack.name);
  const own = { ...deployment, clone: 'own' } as const;
  if (isBackSoon && (await team.deploy(own)).refusals.length === 0) return;
  team.ledger.forget((service) => service.stack === stack.name);
  await insist(team, own);
};

/** An older release has left no sign of the project, and a stack that the command names is meant. */
const anotherProject: Step = async (team, { name, isOld, history }) => {
  if (isOld || team.stacks.has('other') || history[0].origin !== 'acme/shop') return;
  const project = newProject(team.dice, oneOf(team.dice, ['acme/blog', 'rival/shop']));
  await insist(team, { ...PLAIN, stack: name, project, skip: [] });
};

function copyAs(name: string, isNamed: boolean): Step {
  return async (team, stack) => {
    if (!team.stacks.has(name)) await insist(team, { ...again(team, stack), ...PLAIN, stack: name, isNamed });
  };
}

const oldBranch: Step = (team, stack) =>
  insist(team, { ...again(team, stack, oneOf(team.dice, stack.history)), prune: team.dice.chance(0.4) });

const toggleLabel: Step = (team, stack) => {
  const deployment = again(team, stack);
  toggleSharing(team.dice, deployment.project);
  return insist(team, deployment);
};

/** What they do once they know of shared volumes. */
export const SHARING_STEPS: typeof STEPS = [
  { what: 'add or remove the label of a shared volume', weight: 4, step: toggleLabel },
  { what: 'edit the files', weight: 1, step: edit },
  { what: 'deploy the unchanged files', weight: 1, step: unchanged },
  { what: 'roll back', weight: 1, step: rollBack },
];

/** What people do, and how often. */
export const STEPS: readonly { readonly what: string; readonly weight: number; readonly step: Step }[] = [
  { what: 'edit the files', weight: 9, step: edit },
  { what: 'deploy the unchanged files', weight: 3, step: unchanged },
  { what: 'change a variable', weight: 3, step: changeVariable },
  { what: 'deploy an old branch', weight: 2, step: oldBranch },
  { what: 'roll back', weight: 2, step: rollBack },
  { what: 'remove the stack, and deploy again', weight: 1, step: removeAndDeploy },
  { what: 'deploy another project from a folder of the same name', weight: 1, step: anotherProject },
  { what: 'deploy under a second name', weight: 1, step: copyAs('staging', true) },
  { what: 'copy the project', weight: 1, step: copyAs('copy', false) },
];
