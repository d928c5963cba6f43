import { terminate } from '../../../lab/region/ec2/lifecycle.ts';
import { TAG } from '../../../lib/base/names.ts';
import { restartEngine } from '../person.ts';
import { type Deed, deploy, type Scene } from './deeds.ts';

/** What a person does about a volume, by the words that its hold must contain. The first match counts. */
export const REMEDIES: readonly (readonly [RegExp, Deed])[] = [
  [/`--undo`/, withdraw],
  [/systemctl restart docker/, restartEngines],
  [/everswarm volumes keep/, keep],
  [/If it never had data/, beginAgain],
  [/everswarm volumes restore/, restore],
  [/everswarm volumes move/, move],
  [/Deploy it again/, deploy],
  [/everswarm (machine )?replace/, replace],
];

/** Restarts Docker only on the machine that the hold is about. */
function restartEngines({ world, record, hold = '' }: Scene): boolean {
  const named = world.truth
    .live()
    .filter(
      ({ id, tags }) => hold.includes(id) || (record?.home !== undefined && tags.get(TAG.logicalId) === record.home),
    );
  for (const { id } of named) if (world.truth.engine(id)?.hung) restartEngine(world, id);
  return true;
}

/** Terminates the machine, because the controller doesn't replace an only manager. */
function replace({ world, hold = '' }: Scene): boolean {
  const machine = world.truth.live().find(({ id }) => new RegExp(`everswarm (machine )?replace ${id}`).test(hold));
  if (machine !== undefined) terminate(world.region.internals.ec2, machine);
  return machine !== undefined;
}

async function withdraw({ commands }: Scene): Promise<boolean> {
  await commands.order(undefined);
  return true;
}

async function keep({ commands, record, homes, home }: Scene): Promise<boolean> {
  const own = homes.find(({ logicalId }) => logicalId === record?.home) ?? home;
  const hasDisk = record?.diskId !== undefined || commands.account.disk !== undefined;
  await commands.keep(own.logicalId, hasDisk ? undefined : commands.placeOfLocalData);
  return true;
}

async function move({ commands, home }: Scene): Promise<boolean> {
  await commands.order({ what: 'move', home: home.logicalId });
  return true;
}

/** Repairs the tags. If they are right, chooses the newest data that is left, or does without. */
async function restore({ world, commands, homes, home, retagged }: Scene): Promise<boolean> {
  if (retagged.size > 0) {
    for (const id of retagged) world.tagger.undo(id);
    world.timeline.add('user', `repairs the tags of ${[...retagged].join(', ')}`);
    retagged.clear();
    return true;
  }
  const disk = commands.diskWithData ?? commands.usedDisks.find(({ tags }) => !tags.has(TAG.mark));
  const beside = homes.find(({ zone }) => zone === disk?.zone);
  const backup = commands.backups.at(-1);
  if (disk !== undefined && beside !== undefined) await commands.restore(beside.logicalId, disk);
  else if (backup !== undefined) await commands.restore(home.logicalId, backup);
  else await giveUp(commands);
  return true;
}

async function beginAgain(scene: Scene): Promise<boolean> {
  if (scene.commands.account.disk !== undefined) return await restore(scene);
  await giveUp(scene.commands);
  return true;
}

async function giveUp(commands: Scene['commands']): Promise<void> {
  if (commands.deployed !== undefined) await commands.remove();
  await commands.release();
}
