import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { mkdir, writeFile } from 'node:fs/promises';
import { basename, dirname, join, resolve } from 'node:path';
import { parseArgs, promisify } from 'node:util';
import { FILE_LIMITS } from '../../../lib/services/compose/mounts/limits.ts';
import { runEverswarm } from '../../cli/run-everswarm.ts';
import { deployedStage } from '../../demo/deployed-stage.ts';
import { Progress } from '../../demo/progress.ts';
import type { Stage } from '../../demo/stage.ts';
import { DEFAULT_DOCKER, dockerRelease } from '../../machines/image/recipe.ts';
import { shellCommand } from '../../machines/real/shell.ts';
import { withLab } from '../with-lab.ts';
import { LIST_MOUNTS, writeProject } from './project.ts';

/**
 * Compares what containers see after `docker compose up` and after `everswarm deploy`, and deploys files up to the limits:
 * `npm run bench -- mounts --compose <path of docker-compose> [--docker oldest]`. Needs root on Linux.
 */
const NAME = `bench-mounts-${process.pid}`;
const SPEC = `
cluster: mounts
network: { cidr: 10.79.0.0/16 }
groups:
  managers: { flavor: swarm-manager, allocation: { logicalIds: [10.79.0.10] } }
  workers: { flavor: swarm-worker, allocation: { size: 1 } }
`;
const AT_THE_LIMITS = `
services:
  web:
    image: busybox
    command: [sleep, 1d]
    volumes: ["./many:/many:ro"]
    deploy: { placement: { constraints: [node.role==worker] } }
`;

const { values } = parseArgs({
  options: { compose: { type: 'string' }, docker: { type: 'string', default: DEFAULT_DOCKER } },
});
const progress = new Progress(process.stdout, { coloured: false });

function everswarmIn(stage: Stage, cwd: string) {
  return async (...words: readonly string[]): Promise<string> => {
    const began = performance.now();
    const { code, stdout, stderr } = await runEverswarm(words, { ...stage.lab.state, cwd, env: { PWD: cwd } });
    assert.equal(code, 0, stdout + stderr);
    if (words[0] !== 'exec') progress.say(`${stdout}${stderr}(${Math.round((performance.now() - began) / 1000)} s)`);
    return stdout;
  };
}

async function compare(stage: Stage, folder: string, compose: string): Promise<void> {
  const [manager] = await stage.machines.running('managers');
  await writeProject(folder);
  const { command, args } = await shellCommand(NAME, manager?.id ?? '', ['tar', 'x', '-C', '/opt']);
  const copy = 'tar c -C "$1" "$2" -C "$3" "$4" | (shift 4; "$@")';
  const both = [folder, compose].flatMap((path) => [dirname(path), basename(path)]);
  await promisify(execFile)('sh', ['-c', copy, 'sh', ...both, command, ...args]);
  const script = `cd /opt/${basename(folder)} && /opt/${basename(compose)} -p laptop "$@"`;
  const onLaptop = (...words: readonly string[]) => stage.engines.onLeader(['sh', '-c', script, 'sh', ...words]);
  const everswarm = everswarmIn(stage, folder);
  await Promise.all([onLaptop('up', '--detach'), everswarm('deploy', 'shop', '--yes')]);
  for (const service of ['web', 'other']) {
    const seen = await everswarm('exec', `shop_${service}`, 'sh', '-c', LIST_MOUNTS);
    assert.equal(seen, await onLaptop('exec', '-T', service, 'sh', '-c', LIST_MOUNTS));
    progress.say(`${service} sees the same with both:\n${seen}`);
  }
}

async function fill(stage: Stage, folder: string): Promise<void> {
  const { count, bytes, packedBytes } = FILE_LIMITS;
  await mkdir(join(folder, 'many'), { recursive: true });
  await writeFile(join(folder, 'compose.yaml'), AT_THE_LIMITS);
  for (let at = 2; at < count; at++) await writeFile(join(folder, `many/a-page-with-a-long-name-${at}.html`), `${at}`);
  await writeFile(join(folder, 'many/noise'), randomBytes(packedBytes * 0.96875));
  await writeFile(join(folder, 'many/zeros'), Buffer.alloc(bytes - packedBytes));
  const everswarm = everswarmIn(stage, folder);
  const stack = 'a-stack-with-a-rather-long-name';
  await everswarm('deploy', stack, '--yes');
  assert.equal(await everswarm('exec', `${stack}_web`, 'sh', '-c', 'ls /many | wc -l'), `${count}\n`);
  assert.match(await everswarm('deploy', stack), /nothing to change/);
}

await withLab({ name: NAME, docker: dockerRelease(values.docker) }, progress, async (directory) => {
  const spec = join(directory, 'swarm.yaml');
  await writeFile(spec, SPEC);
  const stage = await deployedStage(NAME, progress, { spec, output: join(directory, 'cdk.out') });
  if (values.compose !== undefined) await compare(stage, join(directory, 'shop'), resolve(values.compose));
  await fill(stage, join(directory, 'limits'));
});
