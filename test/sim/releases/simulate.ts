import { runCli } from '../../../lib/cli/run.ts';
import { CONTAINER, withValue } from '../../../lib/services/docker/service-spec.ts';
import { composeOf, imageFor, type Version } from './project.ts';
import { Referee, textOf } from './rules.ts';
import type { Script, Step } from './script.ts';
import { type Command, createWorld, type Product, type World } from './world.ts';

/** Longer than the default time of any command. */
const MOST_SECONDS = 4000;

export type Result = Awaited<ReturnType<typeof simulateReleases>>;

/** Lets people type the commands of a script. @param productOf the command line for a step @default today's */
export async function simulateReleases(
  { steps, hasStep }: Script,
  productOf: (index: number) => Product = () => runCli,
) {
  const world = await createWorld();
  const referee = new Referee(world);
  const began = world.now();
  const typed: { readonly index: number; readonly title: string; readonly command: Command }[] = [];
  const isIdle = () => typed.every(({ command }) => command.exit !== undefined);
  let version: Version = { number: 1 };
  const type = (index: number, step: Step): Command => {
    const { fault } = step;
    const command: Command = {
      words: wordsOf(step, world),
      compose: composeOf(version, hasStep),
      fault,
      lines: [],
      releases: [],
      writes: 0,
    };
    const harm = fault === undefined ? '' : `, ${fault.kind} after write ${fault.after}`;
    typed.push({
      index,
      command,
      title: `${(world.now() - began) / 1000} s $ ${command.words.join(' ')} # ${imageFor(version)}${harm}`,
    });
    const product = step.line.startsWith('docker') ? byHand(world) : productOf(index);
    void product(world.computerOf(command), command.words).then(
      (exit) => {
        command.exit ??= exit;
        referee.ended(command);
      },
      (error: unknown) => referee.check('ends', false, String(error)),
    );
    return command;
  };
  for (const [index, step] of steps.entries()) {
    version = step.version ?? version;
    // These ignore the lock, so nothing could be said about a command beside them.
    if (/^(docker|volumes)/.test(step.line)) await world.pass(MOST_SECONDS, isIdle);
    const command = type(index, step);
    await world.pass(step.overlap ?? MOST_SECONDS, isIdle);
    const advice = /`everswarm (scale \S+)` starts it/.exec(textOf(command))?.[1];
    if (advice !== undefined) type(index, { line: advice });
    if (step.overlap !== undefined) continue;
    await world.pass(MOST_SECONDS, isIdle);
    await world.pass(step.pause ?? 0);
  }
  await world.pass(MOST_SECONDS, isIdle);
  referee.check('ends', isIdle(), 'a command hangs');
  const timeline = typed.flatMap(({ title, command: { lines, exit, releases } }) => [
    title,
    ...lines.filter(Boolean).map((line) => `    ${line}`),
    `  exit ${exit}${releases.map(({ number }) => `, release ${number}`).join('')}`,
  ]);
  return { violations: referee.violations, timeline, typed, world };
}

function wordsOf({ line, fault, snapshot = 0 }: Step, { disks }: World): readonly string[] {
  const own = disks.snapshots.filter(({ Tags }) => Tags?.some(({ Value }) => Value === 'shop_data'));
  const words = line.replace('SNAPSHOT', own[snapshot % own.length]?.SnapshotId ?? 'none').split(' ');
  return [
    ...words,
    ...(line.includes('backup shop') ? [] : ['--yes']),
    ...(fault?.kind === 'stalled' ? ['--timeout', '30s'] : []),
  ];
}

/** `docker service update --env-add` */
function byHand({ swarm, now }: World): Product {
  return async (_, [, , , name = '']) => {
    const { Spec } = swarm.services.get(name) ?? {};
    if (Spec !== undefined) swarm.write(withValue(Spec, [...CONTAINER, 'Env'], [`HAND=${now()}`]));
    return Spec === undefined ? 1 : 0;
  };
}
