import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import { table } from '../../../lib/cli/terminal/layout.ts';
import { deployedStage } from '../../demo/deployed-stage.ts';
import { Progress } from '../../demo/progress.ts';
import { LAB_REGION, type Lab } from '../../lab.ts';
import { DEFAULT_DOCKER } from '../../machines/image/recipe.ts';
import { withLab } from '../with-lab.ts';
import { type Attempt, Lane, type Setting } from './lane.ts';
import { uploadAttempts } from './uploads.ts';
import { BAD_VERSIONS } from './versions.ts';

/**
 * Measures what bad deployments cost, with `everswarm deploy` and with `docker stack deploy`, and how long a good one
 * takes: `npm run bench -- releases [--only <pattern of kinds>|good|uploads] [--verbose]`.
 * Needs real engines, so root on Linux.
 */
const NAME = `bench-releases-${process.pid}`;
const GOOD_ROUNDS = 3;
/** Each gets 100 requests a second. With more, two cores would slow the deployments down. */
const LANES = 2;
const SPEC = `
cluster: releases
network: { cidr: 10.76.0.0/16 }
ingress: {}
registries: [ecr]
groups:
  managers: { flavor: swarm-manager, allocation: { logicalIds: [10.76.0.10] } }
  workers: { flavor: swarm-worker, allocation: { size: 1 } }
`;

const { values } = parseArgs({ options: { only: { type: 'string', default: '' }, verbose: { type: 'boolean' } } });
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
  return { stage, progress, directory, balancer, image };
}

function cells({ requests, isDown, code, seconds }: Attempt): readonly string[] {
  return [`${requests.failures.length} of ${requests.sent}${isDown ? ', down' : ''}`, `${code}`, seconds.toFixed(1)];
}

function show(kind: string, attempt: Attempt): void {
  const [failed, code, seconds] = cells(attempt);
  progress.say(`${kind}: exit code ${code} after ${seconds} s; failed requests: ${failed}`);
  if (values.verbose) progress.say(attempt.output.replace(/^/gm, '    '));
}

async function runBenchmark(directory: string, lab: Lab): Promise<void> {
  const setting = await prepare(directory, lab);
  const isChosen = (kind: string) => new RegExp(values.only).test(kind);
  const rows = new Map<string, readonly string[]>();
  const left = Object.entries(BAD_VERSIONS).filter(([kind]) => isChosen(kind));
  const count = Math.min(LANES, left.length || Number(isChosen('good')));
  const lanes = Array.from({ length: count }, (_, number) => new Lane(setting, number));
  await Promise.all(lanes.map((lane) => lane.reset()));

  const good: string[][] = [];
  // One at a time, because their seconds matter most.
  for (const lane of isChosen('good') ? lanes.slice(0, 1) : []) {
    for (let round = 1; round <= GOOD_ROUNDS; round += 1) {
      const attempt = await lane.good();
      show('a good version', attempt);
      good.push([`good, round ${round}`, ...cells(attempt)]);
    }
  }
  await Promise.all(
    lanes.map(async (lane) => {
      for (let next = left.shift(); next !== undefined; next = left.shift()) {
        const [kind, version] = next;
        const { own, plain } = await lane.bad(version);
        show(kind, own);
        show('  the same with Docker', plain);
        rows.set(kind, [kind, ...cells(own), ...cells(plain)]);
        if (left.length > 0) await lane.reset();
      }
    }),
  );
  const uploads: string[][] = [];
  for await (const [kind, attempt] of isChosen('uploads') ? uploadAttempts(setting) : []) {
    show(kind, attempt);
    uploads.push([kind, ...cells(attempt)]);
  }
  progress.heading('Failed requests, exit code, and seconds until the command has ended');
  const header = ['THE NEW VERSION', 'EVERSWARM', 'EXIT', 'SECONDS', 'DOCKER', 'EXIT', 'SECONDS'];
  const bad = Object.keys(BAD_VERSIONS).map((kind) => rows.get(kind));
  progress.table(table(header, [...bad.filter((row) => row !== undefined), ...good, ...uploads]).join('\n'));
  setting.stage.close();
}

await withLab({ name: NAME, docker: DEFAULT_DOCKER }, progress, runBenchmark);
