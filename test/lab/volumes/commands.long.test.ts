import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import {
  CreateTagsCommand,
  DeleteSnapshotCommand,
  DeleteTagsCommand,
  DeleteVolumeCommand,
  DetachVolumeCommand,
} from '@aws-sdk/client-ec2';
import { mountsOf } from '../../../lab/machines/simulated/swarm/mounts.ts';
import { takeDiskSnapshot } from '../../../lib/aws/ec2/take-disk-snapshot.ts';
import { TAG } from '../../../lib/base/names.ts';
import { hurryBackupCheck, loseRecord } from '../../support/lose-record.ts';
import { given } from '../region/support/lab-region.ts';
import { createOperatedCluster, FAR, MANAGER, NEIGHBOUR, type OperatedCluster } from './operated-cluster.ts';
import { createWithDisks } from './services.ts';

/** Each test has volumes of its own. A simulated disk stores one number. */
describe('everswarm volumes', () => {
  let lab: OperatedCluster;
  before(async () => {
    lab = await createOperatedCluster();
  });
  after(() => lab.cluster.stopController());

  const write = (volume: string, data: number) => Object.assign(given(lab.mounted(volume)).disk, { data });
  const place = (volume: string) => [lab.mounted(volume)?.at, lab.mounted(volume)?.disk.data];
  const diskOf = async (volume: string) => given((await lab.recordOf(volume))?.diskId);
  async function deployed(service: string, ...volumes: readonly string[]): Promise<void> {
    await lab.deploy(service, MANAGER, ...volumes);
    // The last status is whole until the controller's next run finds the service.
    await lab.world.clock.run(() => volumes.every((volume) => lab.mounted(volume) !== undefined), 120_000);
    await lab.untilWhole();
  }
  async function withData(service: string, ...volumes: readonly string[]): Promise<void> {
    await deployed(service, ...volumes);
    for (const volume of volumes) write(volume, 1);
  }
  async function done(line: string): Promise<string> {
    const { exit, text } = await lab.run(`${line} --yes`);
    assert.equal(exit, 0, text);
    await lab.world.clock.advance(15_000);
    return text;
  }
  async function refused(line: string, why: RegExp): Promise<void> {
    const { exit, text } = await lab.run(`${line} --yes`);
    assert.match(text, why);
    assert.equal(exit, 1);
  }

  it('lists home, use, services, newest backup and price, and the backups of one volume', async () => {
    assert.match((await lab.run('volumes')).text, /^No volume has a disk/);
    await withData('shop_db', 'shop_data');
    const backup = await lab.backUp('shop_data');
    const { text } = await lab.run('volumes', { role: 'Operator' });
    assert.match(text, /shop_data ready 10\.42\.0\.10 10 GiB 2 % \d+ s ago \$0\.80 shop_db/);
    assert.match((await lab.run('volumes shop_data')).text, new RegExp(`${backup} .* the present one`));
    const { volumes } = JSON.parse((await lab.run('volumes -o json')).out.join('\n'));
    assert.deepEqual([volumes[0].services, volumes[0].newestBackup.id], [['shop_db'], backup]);
    assert.match(
      (await lab.run('volumes data')).text,
      /no volume "data" has a disk or a backup Did you mean shop_data\?/,
    );
    assert.match((await lab.run('status')).text, /volumes 1 of 1 ready/);
  });

  it("lists a release's snapshot, but takes it for no backup, and the controller deletes it after a week", async () => {
    const { administrator, region, clock } = lab.world;
    await withData('tickets_db', 'tickets_data');
    const source = { cluster: 'demo', volume: 'tickets_data', id: await diskOf('tickets_data') };
    const release = { kind: 'release', stack: 'tickets', id: '5eed', number: 4 } as const;
    const id = given(await takeDiskSnapshot(administrator.ec2, source, release));
    await clock.advance(60_000);
    const { text } = await lab.run('volumes tickets_data');
    assert.match(text, new RegExp(`${id} .* before release 4 of tickets.* releases expire after 7 days`));
    await refused('volumes restore tickets_data', /tickets_data has no complete backup/);
    const { snapshots } = region.internals.ec2;
    Object.assign(given(snapshots.get(id)), { startedAt: clock.now() - 7 * 86_400_000 });
    while (!(await hurryBackupCheck(lab.cluster.store))) await clock.advance(1_000);
    await clock.run(() => snapshots.get(id) === undefined, 3 * 60_000);
    assert.equal(snapshots.get(id), undefined);
  });

  it('restores one volume from its newest backup, and undoes that with the old disk', async () => {
    await withData('wiki_app', 'wiki_pages', 'wiki_files');
    await refused('volumes restore wiki_pages', /wiki_pages has no complete backup/);
    await lab.backUp('wiki_pages');
    write('wiki_pages', 2);
    const newest = await lab.backUp('wiki_pages');
    for (const volume of ['wiki_pages', 'wiki_files']) write(volume, 3);
    const old = await diskOf('wiki_pages');
    assert.equal((await lab.run('volumes restore wiki_pages')).exit, 5);
    await refused(`volumes restore wiki_files --backup ${newest}`, /is a backup of wiki_pages, not of wiki_files/);
    await refused(`volumes restore wiki_pages --to ${FAR}`, /shares a service with wiki_files/);
    const text = await done('volumes restore wiki_pages');
    assert.match(text, new RegExp(`returns to the backup ${newest}.*loses the writes of the last \\d+ s.*Done after`));
    assert.deepEqual(
      [place('wiki_pages'), place('wiki_files')],
      [
        [MANAGER, 2],
        [MANAGER, 3],
      ],
    );
    assert.match((await lab.run('volumes')).text, new RegExp(`wiki_pages ${old} us-east-1a 10 GiB \\$0\\.80 replaced`));
    assert.match((await lab.run('doctor')).text, new RegExp(`1 unused disk with 10 GiB: ${old} of wiki_pages`));
    await done(`volumes restore wiki_pages --disk ${old}`);
    assert.deepEqual(place('wiki_pages'), [MANAGER, 3]);
  });

  it("takes a backup with an operator's rights, which a restore then takes", async () => {
    await withData('cal_db', 'cal_data');
    const first = await lab.run('volumes backup cal_data --no-wait', { role: 'Operator' });
    const [backup] = /snap-\w+/.exec(first.text) ?? [];
    assert.match(first.text, new RegExp(`not complete yet.* aws ec2 delete-snapshot --snapshot-id ${backup}`));
    write('cal_data', 2);
    assert.match(await done('volumes backup cal_data'), /The backup is complete/);
    write('cal_data', 3);
    await done('volumes restore cal_data');
    assert.deepEqual(place('cal_data'), [MANAGER, 2]);
    await done(`volumes restore cal_data --backup ${backup}`);
    assert.deepEqual(place('cal_data'), [MANAGER, 1]);
    await refused('volumes backup cal_date', /Did you mean cal_data\?/);
  });

  it('copies a volume as it is now, before the first deployment of staging, and from a backup later', async () => {
    await withData('crm_db', 'crm_data');
    const backup = await lab.backUp('crm_data');
    write('crm_data', 2);
    const disk = await diskOf('crm_data');
    const copy = `volumes restore crm-staging_data --from crm_data`;
    assert.equal((await lab.run(copy)).exit, 5);
    assert.doesNotMatch((await lab.run('volumes crm_data')).text, /snap-.* snap-/);
    const { exit, text } = await lab.run(`${copy} --to ${FAR} --yes`, { role: 'Operator' });
    assert.match(text, /as it is now.* its passwords.* crm-staging_data has a copy of crm_data/);
    assert.equal(exit, 0);
    await lab.deploy('crm-staging_db', FAR, 'crm-staging_data');
    await lab.world.clock.run(() => lab.mounted('crm-staging_data') !== undefined, 120_000);
    assert.deepEqual(place('crm-staging_data'), [FAR, 2]);
    assert.match(await done(`${copy} --backup ${backup}`), /takes the place of all data that crm-staging_data has/);
    assert.deepEqual(
      [place('crm-staging_data'), place('crm_data')],
      [
        [FAR, 1],
        [MANAGER, 2],
      ],
    );
    assert.equal(await diskOf('crm_data'), disk);
    assert.match((await lab.run('volumes restore crm-stagin_data --from crm_data')).text, /mean crm-staging_data\?/);
    await refused('volumes restore a/b --from crm_data', /"a\/b" is no name for a volume/);
  });

  it('moves volumes that share a service together, within a zone and to another one', async () => {
    await withData('git_web', 'git_repos', 'git_keys');
    const disk = await diskOf('git_repos');
    lab.constraints.set('git_web', ['node.role==manager']);
    await refused(`volumes move git_repos ${FAR}`, /git_web can't run at .* node\.role==manager .* fit: 10\.42\.0\.10/);
    lab.constraints.clear();
    await refused('volumes move git_repos 10.42.2.99', /not the logical ID of a machine that runs/);
    assert.match(await done(`volumes move git_repos ${MANAGER}`), /^No change/);
    assert.match(await done(`volumes move git_repos ${NEIGHBOUR}`), /move too: git_keys/);
    assert.deepEqual(
      [place('git_repos'), place('git_keys')],
      [
        [NEIGHBOUR, 1],
        [NEIGHBOUR, 1],
      ],
    );
    assert.equal(await diskOf('git_repos'), disk);
    write('git_keys', 2);
    await done(`volumes move git_keys ${FAR}`);
    assert.deepEqual(
      [place('git_repos'), place('git_keys')],
      [
        [FAR, 1],
        [FAR, 2],
      ],
    );
  });

  it('joins a repeated restore or move, and restores the same backup twice only on request', async () => {
    await withData('pay_db', 'pay_data');
    const backup = await lab.backUp('pay_data');
    const old = await diskOf('pay_data');
    const restore = `volumes restore pay_data --backup ${backup}`;
    await lab.run(`${restore} --no-wait --yes`);
    assert.match(await done(restore), /that order continues.* Done after/);
    write('pay_data', 2);
    for (const line of [restore, 'volumes restore pay_data']) assert.match(await done(line), /No change: .* --again/);
    assert.deepEqual(place('pay_data'), [MANAGER, 2]);
    await done(`${restore} --again`);
    assert.deepEqual(place('pay_data'), [MANAGER, 1]);

    await done(`volumes restore pay_data --disk ${old}`);
    write('pay_data', 3);
    for (const options of [` --disk ${old}`, ''])
      assert.match(await done(`volumes restore pay_data${options}`), /No change/);
    await lab.run(`volumes move pay_data ${FAR} --no-wait --yes`);
    assert.match(await done(`volumes move pay_data ${FAR}`), /that order continues.* Done after/);
    assert.deepEqual(place('pay_data'), [FAR, 3]);
  });

  it('does not repeat an interrupted restore of the newest data, but repeats one that has ended well', async () => {
    await withData('bank_db', 'bank_data');
    await withData('bank_copy', 'bank_copied');
    await lab.backUp('bank_data');
    for (const [volume, options] of [
      ['bank_data', ''],
      ['bank_copied', ' --from bank_data'],
    ] as const) {
      const restore = `volumes restore ${volume}${options}`;
      // The command ends before the controller has done its work, as if it were killed.
      assert.notEqual((await lab.run(`${restore} --timeout ${options ? 5 : 1}s --yes`)).exit, 0);
      await lab.untilWhole();
      await lab.world.clock.advance(120_000);
      await lab.backUp(volume);
      const restored = await diskOf(volume);
      assert.match(await done(restore), /No change: an interrupted run .* --again/);
      assert.equal(await diskOf(volume), restored);

      await done(`${restore} --again`);
      await lab.backUp(volume);
      assert.match(await done(restore), /Done after/);
    }
  });

  it('refuses a second order, and withdraws all orders of one move', async () => {
    await withData('ci_agent', 'ci_jobs', 'ci_logs');
    await done('pause');
    assert.match(await done(`volumes move ci_jobs ${FAR}`), /Gave the order/);
    await refused(`volumes move ci_logs ${NEIGHBOUR}`, /has an open order: ada asked to move it to 10\.42\.1\.20/);
    await refused('volumes delete ci_jobs --undo', /the open order about ci_jobs is to move it/);
    assert.match((await lab.run('volumes')).text, /ada asked \d+ s ago to move it/);
    await done('volumes move ci_logs --undo');
    await done('resume');
    await lab.untilWhole();
    assert.deepEqual(
      [place('ci_jobs'), place('ci_logs')],
      [
        [MANAGER, 1],
        [MANAGER, 1],
      ],
    );
  });

  it('deletes a volume only without services and with the rights, and keeps a last snapshot', async () => {
    await withData('blog_db', 'blog_data');
    await lab.backUp('blog_data');
    write('blog_data', 2);
    await refused('volumes delete blog_data', /blog_data is in use by blog_db/);
    await lab.remove('blog_db');
    const denied = await lab.run('volumes delete blog_data --yes', { role: 'Operator' });
    assert.match(denied.text, /don't allow ec2:DeleteVolume, ec2:CreateSnapshot with tags, ec2:CreateTags/);
    assert.deepEqual([denied.exit, (await lab.recordOf('blog_data'))?.state], [4, 'used']);
    const stopped = await lab.run('volumes delete blog_data --yes', { stopAt: /detaching its disk/ });
    assert.deepEqual([stopped.exit, (await lab.disksOf('blog_data')).length], [130, 1]);
    await done('volumes delete blog_data');
    assert.deepEqual(await lab.disksOf('blog_data'), []);
    assert.match(await done('volumes delete blog_data'), /^No change/);
    assert.match((await lab.run('volumes')).text, /Only backups are left .* blog_data 2 \d+ s ago deleted/);
    await done('volumes restore blog_data');
    await lab.deploy('blog_db', MANAGER, 'blog_data');
    await lab.untilWhole();
    assert.equal(lab.mounted('blog_data')?.disk.data, 2);
  });

  it('frees the name of a deleted volume, whose backups no restore then takes unasked', async () => {
    await withData('mail_imap', 'mail_box');
    await lab.settle(lab.world.lifecycle.runNow());
    assert.match((await lab.run('volumes mail_box')).text, /snap-\w+ .* the present one/);
    await lab.remove('mail_imap');
    await done('volumes delete mail_box');
    await deployed('mail_imap', 'mail_box');
    assert.deepEqual(place('mail_box'), [MANAGER, 0]);
    await refused('volumes restore mail_box', /has no complete backup/);
  });

  it('holds volumes without record and tags, and lets them begin empty when a person deletes them', async () => {
    const { world, cluster } = lab;
    const volumes = ['lost_data', 'lost_saved'];
    await withData('lost_db', ...volumes);
    await lab.backUp('lost_saved');
    await lab.remove('lost_db');
    for (const volume of volumes) {
      const old = await diskOf(volume);
      await world.administrator.ec2.send(new DeleteTagsCommand({ Resources: [old], Tags: [{ Key: TAG.cluster }] }));
      await world.administrator.ec2.send(new DetachVolumeCommand({ VolumeId: old }));
      while (!(await loseRecord(cluster.store, volume))) await world.clock.advance(1_000);
    }
    await world.clock.advance(60_000);
    await lab.deploy('lost_db', MANAGER, ...volumes);
    await world.clock.advance(60_000);
    for (const volume of volumes) {
      assert.match((await lab.run(`volumes ${volume}`)).text, /traces of a disk .* volumes delete lost_/);
      assert.equal((await lab.disksOf(volume)).length, 1);
      assert.match(await done(`volumes delete ${volume}`), /then start with an empty disk: lost_db/);
    }
    await lab.untilWhole();
    assert.deepEqual(
      volumes.map((volume) => lab.mounted(volume)?.disk.data),
      [0, 0],
    );
  });

  it('deletes a replaced disk while the service runs, and never the present one', async () => {
    await withData('chat_db', 'chat_data');
    await lab.backUp('chat_data');
    const old = await diskOf('chat_data');
    write('chat_data', 2);
    await done('volumes restore chat_data');
    const present = await diskOf('chat_data');
    await refused(`volumes delete chat_data --disk ${present}`, /is the present disk/);
    await done(`volumes delete chat_data --disk ${old}`);
    assert.deepEqual([await lab.disksOf('chat_data'), place('chat_data')], [[present], [MANAGER, 1]]);
    // The last snapshot of the old disk is newer, but has the data that the restore gave up.
    await done('volumes restore chat_data --again');
    assert.deepEqual(place('chat_data'), [MANAGER, 1]);
  });

  it('deletes nothing if a service gets the volume while the question is open', async () => {
    await withData('map_tiles', 'map_data');
    await lab.remove('map_tiles');
    const answer = async () => {
      await createAgain();
      return 'y';
    };
    const createAgain = () => createWithDisks(lab.world.fleet, 'map_tiles', MANAGER, ['map_data']);
    const { exit, text } = await lab.run('volumes delete map_data', { answer });
    assert.match(text, /Delete map_data\?.*in use by map_tiles/);
    assert.deepEqual([exit, (await lab.recordOf('map_data'))?.state], [1, 'used']);
  });

  it("gets no right from grantDeleteVolumes to delete a snapshot or a manager's volume", async () => {
    const { ec2 } = lab.as('Owner').clients;
    const VolumeId = given((await lab.cluster.observe())?.volumes.find(({ logicalId }) => logicalId === MANAGER)).id;
    const SnapshotId = await lab.backUp('shop_data');
    const Tags = [{ Key: TAG.volume, Value: 'other_data' }];
    const denied = { name: 'UnauthorizedOperation' };
    await assert.rejects(ec2.send(new DeleteVolumeCommand({ VolumeId, DryRun: true })), denied);
    await assert.rejects(ec2.send(new DeleteSnapshotCommand({ SnapshotId })), denied);
    for (const id of [VolumeId, SnapshotId]) {
      await assert.rejects(ec2.send(new CreateTagsCommand({ Resources: [id], Tags })), denied);
    }
  });

  it('gives a volume its disk back after cdk destroy and a new deployment', async () => {
    // The stack's output names only the first disks in the alphabet, and the other tests have left dozens.
    await withData('again_db', 'again_data');
    await lab.backUp('again_data');
    write('again_data', 2);
    const disk = await diskOf('again_data');
    assert.match((await lab.destroy())?.['KeptDisks'] ?? '', new RegExp(`again_data \\(${disk}, 10 GiB, \\$0\\.80\\)`));
    lab = await createOperatedCluster(lab.world);
    assert.match((await lab.run('volumes again_data')).text, new RegExp(`again_data ${disk} .* not on record`));
    await lab.deploy('again_db', MANAGER, 'again_data');
    await lab.world.clock.advance(60_000);
    assert.equal(lab.mounted('again_data'), undefined);
    assert.match(await done('volumes restore again_data'), new RegExp(`gets the disk ${disk}`));
    assert.deepEqual(place('again_data'), [MANAGER, 2]);
  });

  it('moves a volume from its backup while its zone is down', async () => {
    const machineAt = (ip: string) => given(lab.cluster.running('data').find((one) => one.privateIp === ip)).instanceId;
    await lab.deploy('zone_db', FAR, 'zone_data');
    await lab.untilWhole();
    write('zone_data', 1);
    await lab.backUp('zone_data');
    write('zone_data', 2);
    const old = await diskOf('zone_data');
    lab.world.region.ec2.setOutage('us-east-1b', true);
    lab.world.fleet.faults.setNetwork(machineAt(FAR), 'down');
    await lab.world.clock.advance(60_000);
    await refused(`volumes move zone_data ${NEIGHBOUR}`, /which has an outage .* loses the writes of the last 2 min/);
    await done(`volumes move zone_data ${NEIGHBOUR} --from-backup`);
    const mounts = mountsOf(lab.world.fleet.machines.get(machineAt(NEIGHBOUR))?.engine);
    assert.equal(mounts.find(({ volume }) => volume === 'zone_data')?.disk?.data, 1);
    assert.equal(lab.world.fleet.volumes.get(old)?.data, 2);
  });
});
