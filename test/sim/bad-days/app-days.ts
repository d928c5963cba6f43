/** Days on which the app fails, and not the machines. */

import assert from 'node:assert/strict';
import { StartInstancesCommand, StopInstancesCommand } from '@aws-sdk/client-ec2';
import type { ReleaseFailure } from '../../../lib/cluster/services/failed-releases.ts';
import { specOf, withHomes } from '../spec.ts';
import { MINUTE, viaLeader } from '../stories/story.ts';
import { deployDb, killHome } from '../stories/volumes.ts';
import type { World } from '../world.ts';
import type { BadDay } from './days.ts';
import { createSimOperator } from './team.ts';

const ONE = specOf(1, 0);
const WEB = 'shop_web';
const RESTORE = 'everswarm rollback shop --restore shop_data';

async function deployShop(world: World): Promise<void> {
  for (const name of [WEB, 'shop_db']) void world.fleet.swarm.createService(viaLeader(world), { name, replicas: 1 });
  await world.clock.advance(MINUTE);
}

const breakWeb = (world: World) => void world.fleet.swarm.crashService(viaLeader(world), WEB, 3_000);
const fixWeb = (world: World) => void world.fleet.swarm.crashService(viaLeader(world), WEB, undefined);
const scaleDb = (world: World, replicas: number) =>
  void world.fleet.swarm.redeployService(viaLeader(world), 'shop_db', { replicas });

/** These machines take no deployments, so this logs what `test/sim/deploys/undo.test.ts` sees the real commands log. */
async function logRelease({ store, clock }: World, failed?: Partial<ReleaseFailure>): Promise<void> {
  const at = clock.now();
  const event = { at, name: 'deploy', subject: 'shop', reason: '', fence: undefined };
  const failure = { number: 2, at, down: [WEB], migration: 'finished', ...failed } as const;
  await store.log([
    failed ? { ...event, kind: 'action-failed', failure } : { ...event, kind: 'action', release: { number: 4 } },
  ]);
}

async function failRelease(world: World, failure: Partial<ReleaseFailure>): Promise<void> {
  await deployShop(world);
  breakWeb(world);
  await logRelease(world, failure);
}

async function releaseWhatWorks(world: World): Promise<void> {
  fixWeb(world);
  await logRelease(world);
}

const instanceIdsOf = ({ truth }: World) => truth.instances().map(({ id }) => id);

export const APP_DAYS: readonly BadDay[] = [
  {
    name: 'a release fails, and there is no snapshot',
    spec: ONE,
    spoil: (world) => failRelease(world, { command: 'everswarm rollback shop' }),
    cause: /Release 2 of shop has failed\. Its migration has run/,
    nextStep: /everswarm rollback shop.*a corrected version/,
    misleading: /--restore|everswarm logs/,
    follow: releaseWhatWorks,
  },
  {
    name: 'a migration breaks the site, and the automatic rollback fails too',
    spec: ONE,
    async spoil(world) {
      await failRelease(world, { rollback: 'begun' });
      await world.clock.advance(5 * MINUTE);
      assert.match(world.outlets.mails.join(), /A rollback is running/);
      assert.doesNotMatch(world.outlets.mails.join(), /everswarm rollback/);
      await logRelease(world, { rollback: 'failed', restore: { command: RESTORE, takenAt: world.clock.now() } });
    },
    cause: /Release 2 of shop has failed\. Its migration has run.*The rollback has failed too/,
    nextStep: /everswarm deploy shop.*keeps the data.*--restore shop_data.*discards all writes since/,
    misleading: /everswarm (logs|rollback(?! shop --restore))/,
    follow: releaseWhatWorks,
  },
  {
    name: 'a site crashes only every 100 seconds after a failed rollback',
    spec: ONE,
    async spoil(world) {
      await failRelease(world, { rollback: 'written' });
      await world.clock.advance(4 * MINUTE);
      assert.match(world.outlets.mails.join(), /A rollback is running/);
      void world.fleet.swarm.crashService(viaLeader(world), WEB, 100_000);
      await world.clock.advance(2 * MINUTE);
      await logRelease(world, { rollback: 'failed' });
    },
    cause: /Release 2 of shop has failed.*The rollback has failed too/,
    nextStep: /everswarm deploy shop/,
    follow: releaseWhatWorks,
  },
  {
    name: 'a site keeps going up and down after a failed rollback',
    spec: ONE,
    async spoil(world) {
      const { clock, outlets } = world;
      await failRelease(world, { rollback: 'written' });
      await clock.advance(4 * MINUTE);
      assert.match(outlets.mails.join(), /A rollback is running/);
      fixWeb(world);
      await clock.advance(2 * MINUTE);
      await logRelease(world, { rollback: 'failed' });
      for (let round = 0; round < 4; round += 1) {
        breakWeb(world);
        await clock.advance(1.5 * MINUTE);
        fixWeb(world);
        await clock.advance(2 * MINUTE);
      }
      assert.match(outlets.mails.join(), /you need to act/);
      breakWeb(world);
    },
    cause: /Release 2 of shop has failed.*The rollback has failed too/,
    nextStep: /everswarm deploy shop/,
    follow: releaseWhatWorks,
  },
  {
    name: 'a site works after its rollback, and fails again before the message that it is back',
    spec: ONE,
    async spoil(world) {
      const { clock, outlets } = world;
      await failRelease(world, { rollback: 'written' });
      await clock.advance(9 * MINUTE);
      assert.match(outlets.mails.join(), /A rollback is running/);
      fixWeb(world);
      await clock.advance(2.5 * MINUTE);
      breakWeb(world);
      await clock.advance(2 * MINUTE);
      assert.doesNotMatch(outlets.mails.join(), /no longer down|you need to act/, 'it may only be starting');
    },
    cause: /Release 2 of shop has failed.*The rollback has failed too/,
    nextStep: /everswarm deploy shop/,
    follow: releaseWhatWorks,
  },
  {
    name: 'a health check fails, and the server exits with 0 when it is stopped',
    spec: ONE,
    async spoil(world, team) {
      await deployShop(world);
      await team.finish(world.fleet.swarm.failHealthCheck(viaLeader(world), WEB, 12_000));
    },
    cause: /the health check fails/,
    nextStep: /last output with.?.?everswarm ps shop_web/,
    misleading: /repeating|everswarm logs/,
    follow: fixWeb,
  },
  {
    name: 'a site fails because its database is scaled to 0',
    spec: ONE,
    async spoil(world) {
      await deployShop(world);
      scaleDb(world, 0);
      breakWeb(world);
    },
    cause: /shop_db, which has no replicas/,
    nextStep: /everswarm scale shop_db=1/,
    follow(world) {
      scaleDb(world, 1);
      fixWeb(world);
    },
  },
  ...([1, 3] as const).map(
    (managers): BadDay => ({
      name: `a cluster of ${managers} is paused and stopped for the night`,
      spec: specOf(managers, 0),
      async spoil(world, team) {
        await team.run('everswarm cluster pause --reason night --yes');
        const stop = new StopInstancesCommand({ InstanceIds: instanceIdsOf(world) });
        await team.finish(createSimOperator(world).aws.ec2.send(stop));
      },
      alarm: 'quorum-lost',
      cause: /The cluster is stopped, and ana paused it/,
      nextStep: /aws ec2 start-instances .*everswarm cluster resume/,
      misleading: /services are down|keep running|no quorum|pending:|✗|✕/,
      async follow(world, team) {
        assert.equal((await team.type('everswarm status')).exit, 3);
        const InstanceIds = instanceIdsOf(world);
        await team.finish(createSimOperator(world).aws.ec2.send(new StartInstancesCommand({ InstanceIds })));
        await team.run('everswarm cluster resume --yes');
        await world.clock.advance(3 * MINUTE);
        assert.deepEqual(instanceIdsOf(world), InstanceIds, 'the same machines run in the morning');
      },
    }),
  ),
  {
    name: 'a database is killed at its own memory limit every eight minutes',
    spec: ONE,
    async spoil(world, team) {
      await deployShop(world);
      void world.fleet.swarm.crashService(viaLeader(world), 'shop_db', 8 * MINUTE);
      const db = { service: 'shop_db', limit: 2 ** 29 };
      const memory = {
        total: 2 ** 31,
        rest: 2 ** 28,
        services: [{ ...db, bytes: db.limit, tasks: 1, isDatabase: true }],
      };
      team.monitored.push({ kind: 'kills', ...db, isAtOwnLimit: true, count: 1, survived: 0, age: 20, memory });
    },
    cause: /reached its own memory limit of 512 MiB/,
    nextStep: /Raise the limit of shop_db/,
    follow(world, team) {
      void world.fleet.swarm.crashService(viaLeader(world), 'shop_db', undefined);
      team.monitored.length = 0;
    },
  },
  {
    name: "a database can't start again after the controller has repaired its machine",
    spec: withHomes(ONE),
    async spoil(world) {
      const { fleet, clock, outlets } = world;
      const { boot } = fleet;
      await deployDb(world, 'on a disk');
      fleet.boot = (order) => clock.sleep(4 * MINUTE).then(() => boot(order));
      killHome(world);
      assert.ok(await clock.run(() => outlets.mails.length > 0, 10 * MINUTE));
      assert.match(outlets.mails.join(), /You need not do anything/);
      void fleet.swarm.crashService(viaLeader(world), 'db', 3_000);
    },
    cause: /tasks fail again and again/,
    nextStep: /everswarm logs db/,
    misleading: /need not do anything/,
    async follow(world) {
      await world.clock.advance(6 * MINUTE);
      assert.equal(world.outlets.mails.filter((mail) => mail.includes('you need to act')).length, 1);
      void world.fleet.swarm.crashService(viaLeader(world), 'db', undefined);
    },
  },
];
