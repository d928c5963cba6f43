import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { containerOf } from '../../../../lib/services/docker/service-spec.ts';
import { openCluster } from './cluster.ts';
import { compose, server } from './files.ts';

const DEPLOY = 'deploy shop';
/** An unknown program that names its folder after its whole host name. */
const notes = (hostname?: string, more = {}) => server('acme/notes:3', 'data:/srv/data', { hostname, ...more });
const broker = (hostname?: string) => server('rabbitmq:4', 'data:/var/lib/rabbitmq', { hostname });

async function open() {
  const cluster = await openCluster();
  const hostOf = (name: string) => containerOf(cluster.world.swarm.services.get(`shop_${name}`)?.spec).Hostname;
  return { ...cluster, hostOf };
}

describe('data under a host name', () => {
  for (const [first, kept] of [
    ['db', 'db'],
    [undefined, 'db.task'],
  ]) {
    it(`${kept} stays through a release, a rollback and \`remove\``, async () => {
      const { run, hostOf } = await open();
      await run(0, DEPLOY, compose({ db: notes(first) }));
      await run(0, DEPLOY, compose({ db: notes(undefined, { environment: { A: '1' } }) }));
      assert.equal(hostOf('db'), kept);
      await run(0, 'rollback shop');
      assert.equal(hostOf('db'), kept);
      await run(0, 'remove shop');
      await run(0, DEPLOY, compose({ db: notes() }));
      assert.equal(hostOf('db'), kept);
    });

    it(`${kept} is named as the former host name after a rename`, async () => {
      const { run } = await open();
      await run(0, DEPLOY, compose({ db: notes(first) }));
      const { said } = await run(0, `${DEPLOY} --prune`, compose({ store: notes() }));
      assert.ok(said.includes(`add \`hostname: ${kept}\``), said);
    });
  }

  it('keeps an unknown program from getting the suffix', async () => {
    const { run, put } = await open();
    await run(0, DEPLOY, compose({ db: notes('db') }));
    put('db', '/srv/data/node@db/notes.db');
    assert.match((await run(2, DEPLOY, compose({ db: notes('db.task') }))).said, /`hostname: "db"`/);
  });

  it('lets RabbitMQ get and lose the suffix, but no other name', async () => {
    const { run, put, hostOf } = await open();
    await run(0, DEPLOY, compose({ mq: broker('mq') }));
    put('mq', '/var/lib/rabbitmq/mnesia/rabbit@mq/schema.DAT');
    assert.equal((await run(0, DEPLOY, compose({ mq: broker('mq.task') }))).warnings, '');
    assert.match((await run(2, `${DEPLOY} --prune`, compose({ queue: broker() }))).said, /`hostname: "mq.task"`/);
    assert.equal((await run(0, 'rollback shop')).warnings, '');
    assert.equal(hostOf('mq'), 'mq');
  });
});
