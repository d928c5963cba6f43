import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import * as z from 'zod';
import { table } from '../../../lib/cli/terminal/layout.ts';
import { deployedStage } from '../../demo/deployed-stage.ts';
import { Progress } from '../../demo/progress.ts';
import { LAB_REGION, type Lab } from '../../lab.ts';
import { DEFAULT_DOCKER } from '../../machines/image/recipe.ts';
import { withLab } from '../with-lab.ts';
import { type Attempt, Lane, type Setting } from './lane.ts';
import { uploadAttempts } from './uploads.ts';
import { BAD_VERSIONS, WARMING_UP } from './versions.ts';

/**
 * Measures what bad deployments cost visitors, and whether good ones pass. Needs real engines, so root on Linux.
 * `npm run bench -- releases [--only <pattern of kinds>|good|uploads] [--good N] [--docker] [--flag=OPTION] [--verbose]`
 * `--docker` adds the figures of `docker stack deploy`, and each `--flag` is passed to `everswarm deploy`.
 */
const NAME = `bench-releases-${process.pid}`;
/** Every fifth good version answers 503 while it warms up, which must not count as a failure. */
const WARMING_EVERY = 5;
const SPEC = `
cluster: releases
network: { cidr: 10.76.0.0/16 }
ingress: {}
registries: [ecr]
groups:
  managers: { flavor: swarm-manager, allocation: { logicalIds: [10.76.0.10] } }
  workers: { flavor: swarm-worker, allocation: { size: 1 } }
`;

const { values } = parseArgs({
  options: {
    only: { type: 'string', default: '' },
    good: { type: 'string', default: '3' },
    // Each lane gets 50 requests a second. With more lanes, two cores would slow the deployments down.
    lanes: { type: 'string', default: '2' },
    flag: { type: 'string', multiple: true, default: [] },
    docker: { type: 'boolean', default: false },
    verbose: { type: 'boolean' },
  },
});
const count = z.coerce.number().int().positive();
const [goodRounds, maxLanes] = [count.parse(values.good), count.parse(values.lanes)];
const progress = new Progress(process.stdout, { coloured: false });

async function prepare(directory: string, lab: Lab): Promise<Setting> {
  const spec = join(directory, 'swarm.yaml');
  await writeFile(spec, SPEC);
  const stage = await deployedStage(NAME, progress, { spec, output: join(directory, 'cdk.out') });
  const balancer = (await stage.store.load()).committed?.deployment.ingress?.dnsName;
  if (balancer === undefined) throw new Error('The cluster has no load balancer.');
  const registry = `${LAB_REGION.account}.dkr.ecr.${LAB_REGION.region}.amazonaws.com`;
  const image = `${registry}/shop`;
  lab.services.ecr.createRepository('shop');
  const push = `set -e; export DOCKER_CONFIG=/tmp/push
    docker login --username AWS --password ${lab.services.ecr.tokens.issue(undefined).password} ${registry}
    docker tag busybox:latest ${image}:good
    tar c -T /dev/null | docker import --platform linux/${process.arch === 'arm64' ? 'amd64' : 'arm64'} - ${image}:foreign
    for tag in good foreign; do docker push ${image}:$tag; done
    docker rmi ${image}:foreign`;
  await stage.engines.onLeader(['bash', '-c', push]);
  return { stage, progress, directory, balancer, image, flags: values.flag, comparesDocker: values.docker };
}

/** The time from the first failed request to the last. */
function countErrorSeconds({ requests: { failures } }: Attempt): number {
  return ((failures.at(-1)?.at ?? 0) - (failures[0]?.at ?? 0)) / 1000;
}

function cells(attempt: Attempt): readonly string[] {
  const { requests, isDown, code, seconds } = attempt;
  const errors = `${countErrorSeconds(attempt).toFixed(1)}${isDown ? ', still down' : ''}`;
  return [errors, `${requests.failures.length} of ${requests.sent}`, `${code}`, seconds.toFixed(1)];
}

function show(kind: string, attempt: Attempt): readonly string[] {
  const [errors, failed, code, seconds] = cells(attempt);
  progress.say(
    `${kind}: exit code ${code} after ${seconds} s; failed requests: ${failed}; seconds of errors: ${errors}`,
  );
  if (values.verbose) progress.say(attempt.output.replace(/^/gm, '    '));
  return [kind, ...cells(attempt)];
}

/** Lets each lane take the next item until none is left. @returns the results in the order of the items */
async function shareOut<Item, Result>(
  lanes: readonly Lane[],
  items: readonly Item[],
  play: (lane: Lane, item: Item) => Promise<Result>,
): Promise<readonly Result[]> {
  const results: Result[] = [];
  const left = items.entries();
  const work = async (lane: Lane) => {
    for (const [index, item] of left) results[index] = await play(lane, item);
  };
  await Promise.all(lanes.map(work));
  return results;
}

async function runBenchmark(directory: string, lab: Lab): Promise<void> {
  const setting = await prepare(directory, lab);
  const isChosen = (kind: string) => new RegExp(values.only).test(kind);
  const versions = Object.entries(BAD_VERSIONS).filter(([kind]) => isChosen(kind));
  const rounds = Array.from({ length: isChosen('good') ? goodRounds : 0 }, (_, index) => index + 1);
  const length = Math.min(maxLanes, Math.max(versions.length, rounds.length));
  const lanes = Array.from({ length }, (_, number) => new Lane(setting, number));
  await Promise.all(lanes.map((lane) => lane.reset()));

  const good = await shareOut(lanes, rounds, async (lane, round) => {
    const warmsUp = round % WARMING_EVERY === 0;
    const attempt = await lane.deploy(warmsUp ? WARMING_UP : undefined);
    return { attempt, row: show(`good, round ${round}${warmsUp ? ', warms up' : ''}`, attempt) };
  });
  const bad = await shareOut(lanes, versions, async (lane, [kind, version]) => {
    await lane.reset();
    const { own, plain } = await lane.bad(version);
    return [show(kind, own), ...(plain === undefined ? [] : [show('  the same with Docker', plain)])];
  });
  const uploads: (readonly string[])[] = [];
  for await (const [kind, attempt] of isChosen('uploads') ? uploadAttempts(setting) : []) {
    uploads.push(show(kind, attempt));
  }

  progress.heading('What visitors got, and how the command has ended');
  const header = ['THE NEW VERSION', 'SECONDS OF ERRORS', 'FAILED REQUESTS', 'EXIT', 'SECONDS'];
  progress.table(table(header, [...bad.flat(), ...good.map(({ row }) => row), ...uploads]).join('\n'));
  const failed = good.filter(({ attempt }) => attempt.code !== 0);
  if (good.length > 0) progress.say(`${failed.length} of ${good.length} good releases have failed or were undone.`);
  for (const { attempt } of failed) progress.say(attempt.output);
  if (failed.length > 0) process.exitCode = 1;
  setting.stage.close();
}

await withLab({ name: NAME, docker: DEFAULT_DOCKER }, progress, runBenchmark);
