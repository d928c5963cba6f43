import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import { canRunRealMachines } from '../../lab/state.ts';
import { sharedCluster } from './deployed-cluster.ts';
import { ServiceFolder } from './service-folder.ts';

const BASE = 'services: { idle: { image: busybox, init: true, command: sleep 9999 } }';
const IDLE = 'extends: { file: base.yaml, service: idle }';

const LAPTOP = `
services:
  web:
    ${IDLE}
    env_file: app.env
    links: ["shop.db:database"]
    networks: [inner]
    mem_limit: 64m
    shm_size: 128m
    tmpfs: ["/scratch:size=1m,mode=750"]
    security_opt: ["no-new-privileges:true", "seccomp=unconfined"]
    group_add: ["4321"]
    dns_opt: ["attempts:4"]
    extra_hosts: ["billing=192.0.2.7"]
    environment: { SUBJECT: "Hello {{ .Name }}" }
    entrypoint: []
  shop.db:
    ${IDLE}
    command: sh -c 'echo up > index.html && httpd -f -p 5432'
    container_name: shop-database
    networks: [inner]
  agent: { ${IDLE}, network_mode: host }
  alone: { ${IDLE}, network_mode: none, ports: ["80"] }
  tools: { ${IDLE}, profiles: [tools] }
networks:
  inner: { driver: bridge, ipam: { config: [{ subnet: 172.29.3.0/24, gateway: 172.29.3.254 }] } }
`;

const SEES = `
  for host in shop.db shop-database database; do timeout 20 wget -qO- $host:5432; done
  echo "$GREETING; $SUBJECT"; id -G; hostname -i; grep billing /etc/hosts; grep -o attempts:4 /etc/resolv.conf
  grep -E ' /(scratch|dev/shm) ' /proc/mounts; grep -E 'NoNewPrivs|Seccomp:' /proc/self/status`;

const EARLIER = `
services:
  web: { image: busybox, init: true, command: sleep 9999, container_name: front, shm_size: 128m, tmpfs: /scratch,
         security_opt: [no-new-privileges], extra_hosts: ["a=192.0.2.7"], entrypoint: [], environment: [RELEASE] }
  agent: { image: busybox, init: true, command: sleep 9999, network_mode: host }
  alone: { image: busybox, init: true, command: sleep 9999, network_mode: none, environment: [RELEASE] }
`;

describe('files for docker compose on real engines', {
  skip: !canRunRealMachines() && 'simulated machines have no Docker',
  concurrency: true,
}, () => {
  const { get } = sharedCluster('containers');
  let folder: ServiceFolder;
  const docker = async (...words: string[]) => (await get().stage.engines.onAnyManager(['docker', ...words])).trim();

  async function succeeds(words: readonly string[], env: Readonly<Record<string, string>> = {}): Promise<string> {
    const { code, stdout, stderr } = await folder.everswarm(words, { env });
    assert.equal(code, 0, `${words.join(' ')}\n${stdout}${stderr}`);
    return stdout + stderr;
  }

  before(async () => {
    folder = await ServiceFolder.create(get().stage);
  });
  after(async () => {
    await folder?.[Symbol.asyncDispose]();
  });

  it('give the containers what Compose gives them, and change nothing the second time', async () => {
    await folder.write('base.yaml', BASE);
    await folder.write('laptop.yaml', LAPTOP);
    await folder.write('app.env', 'NAME=shop\nGREETING="hello $NAME" # comment\n');
    const deploy = ['deploy', 'laptop', '-f', 'laptop.yaml', '--yes'];
    const said = await succeeds(deploy);
    assert.doesNotMatch(said, /Ignoring|\+ tools/);
    const sees = await succeeds(['exec', 'laptop_web', 'sh', '-c', SEES]);
    assert.match(sees, /^up\nup\nup\nhello shop; Hello \{\{ \.Name \}\}\n.*\b4321\n172\.29\.3\.\d+\n/);
    assert.match(sees, /192\.0\.2\.7\s+billing\nattempts:4\n/);
    assert.match(sees, /\/scratch tmpfs \S*size=1024k,mode=750/);
    assert.match(sees, /\/dev\/shm tmpfs \S*size=131072k/);
    assert.match(sees, /NoNewPrivs:\s+1\n/);
    assert.match(await succeeds(['exec', 'laptop_agent', 'ip', 'link']), /docker_gwbridge/);
    assert.match(await succeeds(['exec', 'laptop_web', 'ip', 'route']), /^default /m);
    assert.doesNotMatch(await succeeds(['exec', 'laptop_alone', 'ip', 'route']), /^default /m);
    const again = await succeeds(deploy);
    assert.match(again, /nothing to change/);
    assert.doesNotMatch(again, /differs from the files/);
    await folder.write('laptop.yaml', LAPTOP.replace('driver: bridge', 'driver: bridge, internal: true'));
    assert.match(await succeeds(deploy), /laptop_inner differs from the files.*still reach the internet/);
  });

  it('restart no task that was deployed while their fields were ignored, until it changes anyway', async () => {
    const script = 'RELEASE=1 docker stack deploy --detach --compose-file - earlier <<< "$1"';
    await get().stage.engines.onLeader(['bash', '-c', script, 'bash', EARLIER]);
    const tasks = () => docker('stack', 'ps', '--quiet', 'earlier');
    const first = await get().progress.until('all tasks run', 120, async () => {
      const states = await docker('stack', 'ps', '--format', '{{.CurrentState}}', 'earlier');
      return states.match(/^Running/gm)?.length === 3 ? await tasks() : undefined;
    });
    await folder.write('earlier.yaml', EARLIER);
    const deploy = ['deploy', 'earlier', '-f', 'earlier.yaml', '--yes'];
    const said = await succeeds(deploy, { RELEASE: '1' });
    assert.match(said, /web follows .*`container_name`.* only from its next change/);
    assert.match(said, /agent keeps its networks and ports/);
    assert.match(said, /alone still reaches the internet/);
    assert.deepEqual((await tasks()).split('\n').sort(), first.split('\n').sort());

    assert.match(await succeeds([...deploy, '--no-wait'], { RELEASE: '2' }), /now follows .*`shm_size`/);
    assert.match(await docker('service', 'inspect', 'earlier_web'), /"Target": "\/dev\/shm"[\s\S]*"front"/);
  });
});
