import assert from 'node:assert/strict';
import { after, before, describe, it, type TestContext } from 'node:test';
import { DEFAULT_DOCKER } from '../../lab/machines/image/recipe.ts';
import { CUT_OFF } from '../../lab/machines/real/power-cut.ts';
import { unfitHost } from '../lab/machines/unfit-host.ts';
import { deployedCluster } from './deployed-cluster.ts';
import { ServiceFolder } from './service-folder.ts';

const SPEC = `cluster: demo
network: { cidr: 10.42.0.0/16, zones: 3, subnetMask: 24 }
notify: { email: [ops@example.com] }
groups:
  managers: { flavor: swarm-manager, allocation: { logicalIds: [10.42.0.10] }, instanceType: t4g.small }
  workers: { flavor: swarm-worker, allocation: { size: 1 }, instanceType: t4g.small }
`;
const NAMES = ['book', 'journal', 'cut', 'store'];
const COMPOSE = `services:
${NAMES.map((name) => `  ${name}: { image: busybox, init: true, command: sleep 1000000, volumes: ["${name}:/data"] }`).join('\n')}
volumes:
${NAMES.map((name) => `  ${name}: { labels: { everswarm.size: 1G } }`).join('\n')}
`;
const pathOf = (name: string) => `/var/lib/docker/volumes/shop_${name}/_data`;
const inTask = (name: string, script: string) =>
  `docker exec "$(docker ps --quiet --filter name=^shop_${name})" sh -c '${script}'`;

/** Each test continues from the last one. Only the schedule and EC2's events wake the controller. */
describe('faults that leave a machine half working', { skip: await unfitHost() }, () => {
  const { get, lastTests } = deployedCluster('disks', DEFAULT_DOCKER, SPEC);
  let folder: ServiceFolder;
  let manager = '';

  const everswarm = async (command: string) => {
    const { stdout, stderr } = await folder.everswarm(command.split(' '));
    return stdout + stderr;
  };
  const attempt = (script: string) => get().stage.engines.run(manager, ['bash', '-c', script]);
  const onManager = async (script: string) => {
    const { code, stderr } = await attempt(script);
    assert.equal(code, 0, stderr);
  };
  const subscriptions = () => get().lab.services.sns.topics.subscriptions;

  async function timed(test: TestContext, what: string, isDone: () => Promise<boolean>): Promise<void> {
    const began = Date.now();
    await get().progress.until(what, 480, async () => (await isDone()) || undefined);
    test.diagnostic(`${what}: after ${Math.round((Date.now() - began) / 1000)} s`);
  }
  const mail = (test: TestContext, words: RegExp) =>
    timed(test, `the mail ${words}`, async () => subscriptions().mails.some(({ text }) => words.test(text)));
  const writes = (test: TestContext, name: string) =>
    timed(test, `${name} has its data, and writes`, async () => {
      // Each look costs CPU time, which the repair needs.
      const { code } = await attempt(`sleep 3; ${inTask(name, 'grep -q kept /data/first && date > /data/next')}`);
      return code === 0;
    });

  before(async () => {
    const { stage } = get();
    subscriptions().confirmAll();
    manager = (await stage.machines.running('managers'))[0]?.id ?? '';
    folder = await ServiceFolder.create(stage);
  });
  after(() => folder?.[Symbol.asyncDispose]());

  it('begin with disks that work', async () => {
    await folder.write('compose.yaml', COMPOSE);
    const { code, stdout, stderr } = await folder.everswarm(['deploy', 'shop', '--yes']);
    assert.equal(code, 0, stdout + stderr);
    for (const name of NAMES) await onManager(`${inTask(name, 'echo kept > /data/first')} && sync -f ${pathOf(name)}`);
  });

  it('a disk that is read-only, aborted or shut down is mounted again, and one without inodes is full', async (test) => {
    await attempt(inTask('store', 'cd /data; seq 70000 | xargs touch 2> /dev/null'));
    await onManager(`mount -o remount,ro ${pathOf('book')}`);
    await attempt(`mount -o remount,abort ${pathOf('journal')}`);
    await onManager(`! touch ${pathOf('journal')}/refused && python3 -c '${CUT_OFF}' ${pathOf('cut')}`);
    await Promise.all([
      ...['book', 'journal', 'cut'].map((name) => writes(test, name)),
      mail(test, /shop_book.*has turned read-only/s),
      mail(test, /shop_store.*100 % of its inodes/s),
      mail(test, /alarm disk-full/),
    ]);
    const snapshots = [...get().lab.region.internals.ec2.snapshots].map(({ state }) => state);
    assert.deepEqual(snapshots, ['completed', 'completed', 'completed']);
    assert.match(await everswarm('doctor'), /shop_store.*of\s+its\s+inodes/s);
    assert.match(await everswarm('volumes shop_journal'), /shop_journal: ready.*of the failed disk/s);
    assert.match(await everswarm('volumes restore shop_book --yes'), /no .*backup/);
  });

  it('people hear of a second fault, and of a refused termination', async (test) => {
    const { stage, lab } = get();
    const [{ id } = assert.fail()] = await stage.machines.running('workers');
    Object.assign(lab.region.internals.ec2.instances.get(id) ?? assert.fail(), { terminationProtected: true });
    await onManager(`mount -o remount,ro ${pathOf('book')}`);
    await lab.region.ec2.stopByHand(id);
    await Promise.all([
      mail(test, /shop_book.*although the controller has mounted it again/s),
      mail(test, new RegExp(`${id}.: OperationNotPermitted`)),
    ]);
    const volumes = await everswarm('volumes');
    test.diagnostic(`${volumes}\n${await everswarm('doctor')}`);
    assert.match(volumes, /shop_book.*held/);
  });

  it("the manager's engine is repaired while EC2 refuses", async (test) => {
    await onManager('systemctl stop docker.socket docker.service');
    await timed(test, 'the engine runs', async () => (await attempt('sleep 3; systemctl is-active docker')).code === 0);
  });

  lastTests();
});
