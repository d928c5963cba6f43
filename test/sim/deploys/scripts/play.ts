import assert from 'node:assert/strict';
import { CONTAINER, withValue } from '../../../../lib/services/docker/service-spec.ts';
import { type Command, outputOf, type Product } from '../command.ts';
import type { Project } from '../people/project.ts';
import type { Story } from '../simulate.ts';
import type { World } from '../world.ts';
import { ADVISED_RESTORE, type Script, type Step } from './script.ts';
import { shopAt, type Version } from './shop.ts';

/** With so many tasks, a /24 network has IP addresses left, but only those of its reserve. */
const CROWD = 200;

const stackIn = (line: string): string => /^\w+ (shop|staging)/.exec(line)?.[1] ?? '';

/** People type the commands of a script, however the earlier ones have ended. */
export function scriptedStory({ steps, hasStep, isCrowded, snapshotDuration = 0 }: Script): Story {
  return async (world) => {
    world.disks.snapshotDuration = snapshotDuration;
    let version: Version = { number: 1 };
    for (const step of steps) {
      version = step.version ?? version;
      const project = shopAt(version, hasStep, stackIn(step.line));
      // These ignore the lock, so nothing could be said about a command beside them.
      if (/^(docker|volumes)/.test(step.line)) await world.rest();
      const command = type(world, step, project);
      await (step.overlap === undefined ? world.rest() : world.pass(step.overlap, world.isIdle));
      if (isCrowded) world.swarm.foreignTasks = CROWD;
      const advice = /`everswarm (scale \S+)` starts it/.exec(outputOf(command))?.[1];
      if (advice !== undefined) type(world, { line: advice }, project);
      if (step.overlap === undefined && (advice || step.pause)) await world.rest(step.pause);
    }
    await world.rest();
  };
}

function type(world: World, { line, fault, awsFault, snapshot = 0 }: Step, project: Project): Command {
  const snapshots = world.disks.snapshotsOf('shop_data');
  const typed = line === ADVISED_RESTORE ? findAdvisedRestore(world) : line;
  const words = typed.replace('SNAPSHOT', snapshots[snapshot % snapshots.length]?.SnapshotId ?? 'none').split(' ');
  const stack = stackIn(line);
  const checkout = words[0] === 'deploy' ? ({ project, clone: 'own', folder: 'shop' } as const) : undefined;
  return world.type(
    { words, stack, checkout, fault, awsFault },
    words[0] === 'docker' ? { product: byHand(world) } : {},
  );
}

function findAdvisedRestore({ commands }: World): string {
  const text = commands.at(-1)?.lines.join('\n') ?? '';
  return /^ +everswarm (rollback .*--restore.*)/m.exec(text)?.[1] ?? assert.fail(`no restore is advised: ${text}`);
}

/** `docker service update --env-add` */
function byHand({ swarm }: World): Product {
  return async (_, [, , , name = '']) => {
    const { spec } = swarm.services.get(name) ?? {};
    if (spec === undefined) return 1;
    swarm.write(withValue(spec, [...CONTAINER, 'Env'], ['LEVEL=0', `HAND=${swarm.now()}`]));
    return 0;
  };
}
