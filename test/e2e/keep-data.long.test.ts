import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import { unfitHost } from '../lab/machines/unfit-host.ts';
import { variants } from '../support/variants.ts';
import { sharedCluster } from './deployed-cluster.ts';
import { ServiceFolder } from './service-folder.ts';

const IMAGE = `docker commit --change 'VOLUME /srv/store/data' "$(docker create --name seed busybox)" acme/store:1
docker rm seed`;

/** As a database does, it imports only into an empty folder, and writes a last line when it is stopped. */
const SERVER = `trap 'echo stopped >> /srv/store/data/log; exit 0' TERM
        [ -e /srv/store/imported ] || timeout 60 sh -c 'until [ -e /go ]; do sleep 1; done'
        touch /srv/store/imported
        mkdir -p /srv/store/data/cache; echo x > /srv/store/data/cache/page; sleep 99999 & wait`;

const END_IMPORT = 'docker exec "$(docker ps --quiet --filter name=^vault_db)" touch /go';

const compose = (more: string, volume = 'store') => `
services:
  db:
    image: acme/store:1
    command:
      - sh
      - -c
      - |
        ${SERVER}
    environment: { RELEASE: "\${RELEASE:-1}" }
    healthcheck: { test: ls /srv/store/imported, interval: 1s, retries: 2 }
    volumes: ["${volume}:/srv/store"]
volumes:
  ${volume}: { name: ${volume} }
${more}`;

// The short form of `npm run bench -- data`.
describe('the data of a service on real engines', { skip: await unfitHost() }, () => {
  const { get, lastTests } = sharedCluster('releases');
  let folder: ServiceFolder;

  async function everswarm(code: number, line: string, env = {}, onNotes = (_: string) => {}): Promise<string> {
    const ended = await folder.everswarm(line.split(' '), { env, onNotes });
    const text = `${ended.stdout}\n${ended.stderr}`;
    assert.equal(ended.code, code, text);
    return text.replaceAll(/\s+/g, ' ');
  }

  async function onAllMachines(script: string): Promise<void> {
    const { machines, engines } = get().stage;
    const running = (await machines.all()).filter(({ state }) => state === 'running');
    await Promise.all(running.map(({ id }) => engines.run(id, ['sh', '-c', script])));
  }

  before(async () => {
    folder = await ServiceFolder.create(get().stage);
    await onAllMachines(IMAGE);
  });

  after(() => folder?.[Symbol.asyncDispose]());

  it('outlasts a first start that is slower than its health check allows', async () => {
    await folder.write('compose.yaml', compose('x-everswarm db:/srv/store/data: skip'));
    let endOfImport: Promise<unknown> | undefined;
    const text = await everswarm(0, 'deploy vault --yes', {}, (notes) => {
      if (notes.includes('not healthy after')) endOfImport ??= onAllMachines(END_IMPORT);
    });
    await endOfImport;
    assert.match(text, /db: not healthy after 2 s.* ls: \/srv\/store\/imported: No such file/);
  });

  it('stays on its disk, which no second stack gets', async () => {
    await folder.write('renamed.yaml', compose('', 'other'));
    const [renamed, second] = await Promise.all([
      everswarm(2, 'deploy vault -f renamed.yaml --yes'),
      everswarm(2, 'deploy staging --yes'),
    ]);
    assert.match(renamed, /`other: \{ name: store \}`.*`--skip store`/);
    assert.match(second, /has the data of vault_db/);
  });

  it("is found in its image's volume before the task ends, and one command moves it to a disk", async () => {
    await folder.write('compose.yaml', compose(''));
    await everswarm(0, 'exec vault_db cp /etc/passwd /srv/store/data/orders');
    const refused = await everswarm(2, 'deploy vault --yes', { RELEASE: '2' });
    const [, command = ''] = /`everswarm (volumes keep .*?)`/.exec(refused) ?? [];
    assert.equal(command, 'volumes keep vault_db:/srv/store/data');
    assert.doesNotMatch(await everswarm(0, `${command} --yes`), /warning/);
    const kept = await everswarm(0, 'exec vault_db cat /etc/hostname /srv/store/data/log /srv/store/data/orders');
    assert.match(kept, /^db\.task stopped root:/);
  });

  // CI ends here. `mounted-data` and `volumes` show the rest, too.
  for (const RELEASE of variants('2')) {
    it('stays there in the next deployment, and a run gets another host name', async () => {
      assert.doesNotMatch(await everswarm(0, 'deploy vault --yes', { RELEASE }), /warning/);
      assert.match(
        await everswarm(0, 'run vault_db cat /etc/hostname /srv/store/data/log'),
        /^[0-9a-f]{12} stopped stopped /,
      );
    });

    it('leaves no disk that a person has deleted', async () => {
      await everswarm(0, 'remove vault --yes');
      const volumes = ['store', 'vault_unnamed.db.srv.store.data'];
      await Promise.all(volumes.map((volume) => everswarm(0, `volumes delete ${volume} --yes`)));
      assert.doesNotMatch(await everswarm(0, 'volumes'), /ready/);
    });
  }

  lastTests();
});
