import assert from 'node:assert/strict';
import { createHash, randomBytes } from 'node:crypto';
import { PassThrough, Readable } from 'node:stream';
import { after, before, describe, it } from 'node:test';
import { canRunRealMachines } from '../../lab/state.ts';
import { sharedCluster } from './deployed-cluster.ts';
import { ServiceFolder } from './service-folder.ts';

/** @param step the release step of the service `web` */
function composeWith(step: string, version: string): string {
  return `
services:
  web:
    image: busybox
    command: [sleep, "1000000"]
    environment: { VERSION: "${version}" }
    secrets: [password]
    stop_grace_period: 1s
    deploy: { labels: { everswarm.release: ${JSON.stringify(step)} } }
  agent:
    image: busybox
    command: [sh, -c, "echo $$0 > /tmp/index.html; exec httpd -f -p 5432 -h /tmp", hello]
    ports: ["127.0.0.1:5432:5432"]
    stop_grace_period: 1s
    deploy: { mode: global }
secrets:
  password: { file: ./password.txt }
`;
}

/** Each test continues from the last one. */
describe('commands in containers', {
  skip: !canRunRealMachines() && 'simulated machines have no Docker',
}, () => {
  const { get, lastTests } = sharedCluster('containers');
  let folder: ServiceFolder;
  const ask = async (...words: string[]) => (await get().stage.engines.onAnyManager(['docker', ...words])).trim();
  const version = () =>
    ask('service', 'inspect', '--format', '{{index .Spec.TaskTemplate.ContainerSpec.Env 0}}', 'shop_web');
  const oneOffServices = () => ask('service', 'ls', '--quiet', '--filter', 'label=everswarm.once');

  before(async () => {
    folder = await ServiceFolder.create(get().stage);
  });
  after(() => folder?.[Symbol.asyncDispose]());

  it('run before a service exists, as its release step, with its secret', async () => {
    await folder.write('compose.yaml', composeWith('cat /run/secrets/password', '1'));
    const { code, stdout, stderr } = await folder.everswarm(['deploy', 'shop', '--yes']);
    assert.equal(code, 0, stdout + stderr);
    assert.match(stderr, /first/);
    assert.equal(await version(), 'VERSION=1');
  });

  it('keep the service as it is if its release step fails', async () => {
    await folder.write('compose.yaml', composeWith("sh -c 'exit 4'", '2'));
    const { code, stderr } = await folder.everswarm(['deploy', 'shop', '--yes']);
    assert.notEqual(code, 0);
    assert.match(stderr, /exit code 4/);
    assert.equal(await version(), 'VERSION=1');
  });

  it('run in tasks on managers and workers, and return both outputs and the exit code', async () => {
    const { machines } = get().stage;
    for (const group of ['managers', 'workers']) {
      const [machine] = await machines.running(group);
      assert.ok(machine !== undefined);
      const words = ['exec', 'shop_agent', '--task', machine.id, '--', 'sh', '-c', 'echo out; echo err >&2; exit 7'];
      assert.deepEqual(await folder.everswarm(words), { code: 7, stdout: 'out\n', stderr: 'err\n' });
    }
  });

  it('are reached at a port for the loopback only by forwarding, on managers and workers', async () => {
    assert.equal(await ask('service', 'inspect', '--format', '{{json .Endpoint.Ports}}', 'shop_agent'), 'null');
    for (const group of ['managers', 'workers']) {
      const [machine] = await get().stage.machines.running(group);
      const printed = Promise.withResolvers<string>();
      const power = new AbortController();
      const words = ['forward', 'shop_agent', ':5432', '--task', machine?.id ?? ''];
      const running = folder.everswarm(words, { onOutput: printed.resolve, signal: power.signal });
      running.then(({ stderr }) => printed.reject(new Error(stderr)), printed.reject);
      try {
        const [address] = (await printed.promise).split(' ');
        assert.equal(await (await fetch(`http://${address}/`)).text(), 'hello\n');
      } finally {
        power.abort();
      }
    }
  });

  it('run once as a new task, with the variables of the service, and leave nothing behind', async () => {
    const words = ['run', 'shop_web', '--', 'sh', '-c', 'echo $VERSION; exit 3'];
    const { code, stdout } = await folder.everswarm(words);
    assert.deepEqual([code, stdout, await oneOffServices()], [3, '1\n', '']);
  });

  describe('as a new task with piped input', { concurrency: true }, () => {
    const bytes = randomBytes(2 * 2 ** 20);
    const run = (input: Readable, ...words: string[]) => folder.everswarm(['run', ...words], { input });

    it('get each byte and the end, as the first process of any user', async () => {
      const script = 'sha256sum; echo $$ "$0"; exit 3';
      const ended = await run(Readable.from([bytes]), '-u', '999', 'shop_web', 'sh', '-c', script, "it's $HOME");
      const sum = createHash('sha256').update(bytes).digest('hex');
      assert.deepEqual([ended.code, ended.stdout], [3, `${sum}  -\n1 it's $HOME\n`], ended.stderr);
    });

    it("keep the service's entrypoint, and can open /dev/stdin after the end has arrived", async () => {
      const create = ['service', 'create', '--detach', '--no-resolve-image', '--replicas=0', '--name=reader'];
      await get().stage.engines.onLeader(['docker', ...create, '--entrypoint', `sh -c 'sleep 1; cat "$0"'`, 'busybox']);
      const { code, stdout, stderr } = await run(Readable.from(['a row']), 'reader', '/dev/stdin');
      assert.deepEqual([code, stdout], [0, 'a row'], stderr);
    });

    it("end without reading an input that doesn't end", async () => {
      const endless = new PassThrough();
      endless.write(bytes);
      const { code, stdout, stderr } = await run(endless, 'shop_web', 'sh', '-c', 'sleep 1; echo done');
      assert.deepEqual([code, stdout], [0, 'done\n'], stderr);
    });

    it('run in an image without a shell only while the input is silent', async () => {
      const { engines, machines } = get().stage;
      const [{ id = '' } = {}] = await machines.running('managers');
      const script = `docker run --name bare busybox rm /bin/sh && docker commit bare bare && docker rm bare &&
        docker service create --detach --no-resolve-image --replicas 0 --name bare \\
          --constraint node.id==$(docker info --format '{{.Swarm.NodeID}}') bare`;
      await engines.run(id, ['sh', '-c', script]);
      try {
        const [refused, silent] = await Promise.all([
          run(Readable.from(['a row']), 'bare', 'echo', 'ran'),
          run(new PassThrough(), 'bare', 'echo', 'ran'),
        ]);
        assert.deepEqual([refused.code, refused.stdout], [125, '']);
        assert.match(refused.stderr, /did not run, because it can't get your input: the image has no \/bin\/sh/);
        assert.deepEqual([silent.code, silent.stdout], [0, 'ran\n'], silent.stderr);
      } finally {
        await engines.run(id, ['docker', 'image', 'rm', '--force', 'bare']);
      }
    });
  });

  it("end when their operator's computer dies", async () => {
    const { progress, stage } = get();
    const startAndDie = async (...words: string[]): Promise<void> => {
      const power = new AbortController();
      const onOutput = () => power.abort();
      const command = ['--', 'sh', '-c', 'echo started; exec sleep 4321'];
      await assert.rejects(folder.everswarm([...words, ...command], { onOutput, signal: power.signal }), /abort/i);
    };
    await Promise.all([startAndDie('run', 'shop_web'), startAndDie('exec', 'shop_web')]);
    assert.notEqual(await oneOffServices(), '');
    await progress.until('both commands have ended', 120, async () => {
      const running = (await stage.machines.all()).filter(({ state }) => state === 'running');
      const found = await Promise.all(running.map(({ id }) => stage.engines.run(id, ['pgrep', '-f', '^sleep 4321'])));
      return found.every(({ stdout }) => stdout === '') && (await oneOffServices()) === '' ? true : undefined;
    });
  });

  lastTests();
});
