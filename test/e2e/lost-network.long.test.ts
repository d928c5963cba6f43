import assert from 'node:assert/strict';
import { once } from 'node:events';
import { type AddressInfo, connect, createServer, type Socket } from 'node:net';
import { after, before, describe, it } from 'node:test';
import { DEFAULT_DOCKER } from '../../lab/machines/image/recipe.ts';
import { unfitHost } from '../lab/machines/unfit-host.ts';
import { deployedCluster } from './deployed-cluster.ts';
import { ServiceFolder } from './service-folder.ts';
import { stackCommands } from './stack-commands.ts';

const SPEC = `cluster: demo
network: { cidr: 10.42.0.0/16 }
groups:
  managers: { flavor: swarm-manager, allocation: { logicalIds: [10.42.0.10] } }
`;
const COMPOSE = `services:
  web:
    image: busybox
    init: true
    command: [sh, -c, 'while sleep 1; do echo line $$((n += 1)); done']
    environment: [RELEASE]
    volumes: ["/tmp:/machine"]
    deploy: { labels: { everswarm.release: "sh -c 'echo $$RELEASE >> /machine/migrations'" } }
`;

/** A relay to the lab that refuses all connections from the first request that `cuts`, until `restore` is called. */
async function startRelay(endpoint: string, cuts: (request: string) => boolean) {
  const sockets = new Set<Socket>();
  let wasCut = false;
  const cut = (): void => {
    wasCut = true;
    server.close();
    for (const socket of sockets) socket.destroy();
  };
  const server = createServer((near) => {
    const far = connect(Number(new URL(endpoint).port), '127.0.0.1');
    for (const socket of [near, far]) sockets.add(socket.on('error', () => {}));
    // The request arrives, and only its answer is lost.
    near.on('data', (bytes) => {
      if (!wasCut && cuts(String(bytes))) far.unpipe(near).once('data', cut).resume();
    });
    near.pipe(far).pipe(near);
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const { port } = server.address() as AddressInfo;
  return {
    env: { AWS_ENDPOINT_URL: `http://127.0.0.1:${port}` },
    restore: () => server.listen(port, '127.0.0.1'),
    [Symbol.dispose]: cut,
  };
}

describe('a computer that loses its network', { skip: await unfitHost() }, () => {
  const { get } = deployedCluster('offline', DEFAULT_DOCKER, SPEC);
  let folder: ServiceFolder;
  const { ends, docker } = stackCommands(get, () => folder);
  const takeMigrations = async () =>
    (await get().stage.engines.onLeader(['sh', '-c', 'cat /tmp/migrations; : > /tmp/migrations'])).trim();
  const readRelease = () =>
    docker('service', 'inspect', '--format', '{{.Spec.TaskTemplate.ContainerSpec.Env}}', 'shop_web');

  async function deployOffline(
    RELEASE: string,
    cuts: (request: string, notes: string) => boolean,
    meanwhile = async () => '',
  ) {
    let notes = '';
    let outage: Promise<unknown> | undefined;
    await takeMigrations();
    using relay = await startRelay(get().lab.endpoint, (request) => cuts(request, notes));
    const onNotes = (text: string): void => {
      notes = text;
      if (text.includes("This computer can't reach AWS")) outage ??= meanwhile().finally(relay.restore);
    };
    const ended = await folder.everswarm(['deploy', 'shop', '--yes', '--rollback'], {
      env: { ...relay.env, RELEASE },
      onNotes,
    });
    await outage;
    assert.match(ended.stderr, /Reconnected to AWS/);
    assert.doesNotMatch(ended.stderr, /no longer answers|no manager/);
    return ended;
  }

  before(async () => {
    folder = await ServiceFolder.create(get().stage);
    await folder.write('compose.yaml', COMPOSE);
    await ends(0, 'deploy shop --yes');
  });
  after(() => folder?.[Symbol.asyncDispose]());

  it("finishes a deployment whose request lost the manager's answer", async (test) => {
    const { code, stderr } = await deployOffline(
      '2',
      (request, notes) => notes.includes('succeeded') && request.includes('"step":["run"]'),
    );
    test.diagnostic(stderr);
    assert.deepEqual([code, await takeMigrations(), await readRelease()], [0, '2', '[RELEASE=2]']);
  });

  it('starts no migration if a colleague has taken the expired lock', async (test) => {
    const { code, stderr } = await deployOffline(
      '3',
      (request) => request.includes('StartSession'),
      () => ends(0, 'deploy shop --yes', '4'),
    );
    test.diagnostic(stderr);
    assert.match(stderr, /has taken shop over/);
    assert.deepEqual([code, await takeMigrations(), await readRelease()], [1, '4', '[RELEASE=4]']);
  });

  it('follows the logs without a gap', async () => {
    let [output, notes] = ['', ''];
    using relay = await startRelay(get().lab.endpoint, () => output !== '');
    const enough = new AbortController();
    const following = folder.everswarm(['logs', 'shop_web', '-f', '--since', '3s'], {
      ...{ env: relay.env, signal: enough.signal },
      onOutput(text) {
        output = text;
        if (notes.includes('Reconnected')) enough.abort();
      },
      onNotes(text) {
        if (text.includes('Reconnecting') && !notes.includes('Reconnecting')) setTimeout(relay.restore, 5_000);
        notes = text;
      },
    });
    await Promise.allSettled([following]);
    assert.ok(enough.signal.aborted, notes);
    const numbers = [...output.matchAll(/line (\d+)\n/g)].map(([, number]) => Number(number));
    assert.deepEqual(
      numbers,
      numbers.map((_, index) => (numbers[0] ?? 0) + index),
    );
  });
});
