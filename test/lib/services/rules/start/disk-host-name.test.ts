import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { containerOf, type ServiceSpec } from '../../../../../lib/services/docker/service-spec.ts';
import { CONTAINER, containerSeen, deployed, plan } from '../data/samples.ts';
import { FIRST, factsWith, mount, recordsOf, specOf } from '../disks/samples.ts';

const TAG_OF_0_4_0 = 'stack=shop service=db path=/data';
const db = (hostname?: string) =>
  specOf('db', [mount('shop_data')], hostname ? { [`${CONTAINER}.Hostname`]: hostname } : {});

/** Deploys `db` after the removal of these services, on a disk that was made from a backup. */
async function hostNameAfter(removed: ServiceSpec[], tags: { backup?: string; disk?: string }) {
  const record = (await plan(removed)).whole.nextRecord;
  const disk = { id: 'vol-1', volume: 'shop_data', sizeGiB: 1, zone: 'a', createdAt: 0, attachedAt: FIRST };
  const ownTag = tags.disk === undefined ? {} : { lastUse: tags.disk };
  const volumes = factsWith({
    records: recordsOf({ shop_data: FIRST }),
    disks: [{ ...disk, ...ownTag, isCurrent: true, isRestored: true, snapshotId: 'snap-1' }],
    snapshots: [{ id: 'snap-1', volume: 'shop_data', takenAt: 0, lastUse: tags.backup ?? 'unknown' }],
  });
  const [spec] = await deployed([db()], { volumes, readInventory: async () => ({ record }) });
  return containerOf(spec).Hostname;
}

describe('the host name of a service that returns to its disk', () => {
  it('is the name in the backup that has just been restored', async () => {
    assert.equal(await hostNameAfter([db()], { backup: TAG_OF_0_4_0 }), 'db');
    assert.equal(await hostNameAfter([db('db')], { backup: `${TAG_OF_0_4_0} host=task` }), 'db.task');
  });

  it("is the recorded name if the disk's own tag is outdated", async () => {
    assert.equal(await hostNameAfter([db()], { backup: TAG_OF_0_4_0, disk: TAG_OF_0_4_0 }), 'db.task');
  });

  it("doesn't depend on another service on that disk", async () => {
    assert.equal(await hostNameAfter([specOf('backup', [mount('shop_data')]), db('db')], {}), 'db');
  });
});

describe("RabbitMQ's host name", () => {
  it("can't get the suffix together with long node names", async () => {
    const folder = '/var/lib/rabbitmq';
    const broker = (hostname: string, env: string[]) =>
      specOf('mq', [{ ...mount('shop_data'), Target: folder }], {
        [`${CONTAINER}.Hostname`]: hostname,
        [`${CONTAINER}.Env`]: env,
      });
    const running = await deployed([broker('mq', [])]);
    const container = containerSeen({ hostname: 'mq', byHostName: [folder] });
    const { problems } = await plan([broker('mq.task', ['RABBITMQ_USE_LONGNAME=true'])], { running, container });
    assert.match(problems, /`hostname: "mq"`/);
  });
});
