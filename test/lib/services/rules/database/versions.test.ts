import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { fieldAt } from '../../../../../lib/services/compose/values/tree.ts';
import { checkDatabaseVersions } from '../../../../../lib/services/rules/database/versions.ts';
import { listOwnedDisks } from '../../../../../lib/services/rules/inventory/owned-disks.ts';
import { contextWith, inputWith, messagesOf } from '../../plan-input.ts';
import { bundleOf, serviceSpec } from '../../samples.ts';
import { CONTAINER, containerSeen, deployed, imageSeen, plan, type Scene } from '../data/samples.ts';
import { diskOf, factsWith, mount, specOf } from '../disks/samples.ts';

/** @param images the one that it gets, and the one that it has */
async function judged(fields: string, [image = 'a', present]: readonly string[] = []) {
  const files = { Dockerfile: 'FROM postgres:alpine' };
  const { tree, results } = await bundleOf(`services: { db: { ${fields} } }\nvolumes: { data: }`, { files });
  const current = present === undefined ? undefined : serviceSpec('db', { image: present });
  const service = { name: 'db', spec: serviceSpec('db', { image }), current, entry: fieldAt(tree, 'services', 'db') };
  const context = contextWith({ tree, results, planned: [service] });
  return messagesOf(checkDatabaseVersions(service, { ...context, changes: [], owned: listOwnedDisks(context) }));
}

const POSTGRES = 'image: postgres, volumes: ["data:/var/lib/postgresql"]';

describe('a database without a major version in its tag', () => {
  it('gets a note when it is new', async () => {
    for (const fields of [
      POSTGRES,
      'image: postgres:alpine3.20',
      'image: mariadb:lts, command: --skip-name-resolve',
      'image: localhost:5000/own, volumes: ["data:/var/lib/mysql"]',
      'image: redis:alpine, volumes: ["data:/data"]',
      'build: ., volumes: ["data:/var/lib/postgresql"]',
    ]) {
      assert.match((await judged(fields)).notes?.join() ?? '', /^db is a database, .* names no major version/, fields);
    }
  });

  it('is no client, backup or cache, and none with a version or a digest', async () => {
    for (const fields of [
      'image: postgres:17-alpine',
      'image: timescale/timescaledb:latest-pg16, volumes: ["data:/var/lib/postgresql/data"]',
      `image: "postgres@sha256:${'a'.repeat(64)}"`,
      'image: postgres, command: pg_dump -h other, volumes: ["data:/backups"]',
      'image: alpine, command: tar c /var/lib/mysql, volumes: ["data:/var/lib/mysql"]',
      'image: shop, environment: { POSTGRES_PASSWORD: a }, volumes: ["data:/data"]',
      'image: redis, command: --save ""',
    ]) {
      assert.deepEqual(await judged(fields), messagesOf(), fields);
    }
  });

  it('gets a warning before another image, with the line that keeps the present one', async () => {
    const [old, fresh] = ['postgres:latest@sha256:1', 'postgres:latest@sha256:2'] as const;
    assert.match((await judged(POSTGRES, [fresh, old])).warnings?.join() ?? '', /\nimage: postgres:latest@sha256:1$/);
    assert.deepEqual(await judged(POSTGRES, [old, old]), messagesOf());
    assert.deepEqual(await judged(POSTGRES, ['postgres:latest', old]), messagesOf());
  });
});

describe('another image for a database', () => {
  const db = (image: string, more = {}) =>
    specOf('db', [mount('shop_data')], { [`${CONTAINER}.Image`]: image, ...more });
  const having = (dataVersions: Record<string, string>) => ({ container: containerSeen({ dataVersions }) });
  const major = (PG_MAJOR: string, PGDATA = '/data') => ({
    image: imageSeen({ versions: { PG_MAJOR }, paths: { PGDATA } }),
  });
  const OF_15 = having({ '/data/PG_VERSION': '15' });
  const MARIA = having({ '/data/mysql_upgrade_info': '10.11' });
  const BOTH = having({ '/data/old/PG_VERSION': '15', '/data/new/PG_VERSION': '16' });
  const REFUSED =
    /^has PostgreSQL 1\d, which can't open the data of version 15 .*by itself, add `--skip shop_data`.*\|$/;
  const SILENT = /^\|$/;

  /** Each pattern matches the problems, a bar, and the warnings. */
  const cases: readonly (readonly [string, string, string, Scene, RegExp, object?])[] = [
    ['is refused by its variables, under any name', 'acme/db:1', 'acme/db:2', { ...OF_15, ...major('16') }, REFUSED],
    ['is refused by its tag if no machine has it', 'postgres', 'postgres:16', { ...OF_15, image: null }, REFUSED],
    ['is refused with the tag of an extension', 'a/timescaledb:2.1-pg15', 'a/timescaledb:2.1-pg16', OF_15, REFUSED],
    [
      'is refused if it would start empty',
      'postgres:15',
      'postgres:18',
      { ...OF_15, ...major('18', '/data/18') },
      REFUSED,
    ],
    ['passes with a minor version', 'postgres:15.3', 'postgres:15.4', OF_15, SILENT],
    ['passes if it fits the data', 'postgres:16', 'postgres:15', OF_15, SILENT],
    ['passes if its own folder fits', 'postgres:15', 'postgres:16', { ...BOTH, ...major('16', '/data/new') }, SILENT],
    [
      'may upgrade by itself',
      'postgres:15',
      'postgres:16',
      { ...OF_15, skip: ['shop_data'] },
      /^\|.*rollback --restore/,
    ],
    ['never stops a rollback', 'postgres:15', 'postgres:14', { ...OF_15, file: null }, SILENT],
    ['warns if the data is unknown', 'postgres:15', 'postgres:16', {}, /^\|.*shop_data is unknown/],
    ['warns if the tag counts something else', 'a/postgres:41', 'a/postgres:42', OF_15, /^\|.*an unknown version/],
    ['warns of other databases', 'mongo:6', 'mongo:8', {}, /^\|.*version 8.*shop_data is 6/],
    ['passes their minor versions', 'mongo:8.0.1', 'mongo:8.0.2', {}, SILENT],
    ['warns of a conversion', 'mariadb:10.11', 'mariadb:11.4', MARIA, /^\|.*converts/],
    ['is refused for an older series', 'mariadb:10.11', 'mariadb:10.6', MARIA, /^has MariaDB 10\.6/],
    [
      'only warns of another command',
      'postgres:15',
      'postgres:16',
      OF_15,
      /^\|.*If it runs/,
      { [`${CONTAINER}.Args`]: ['tar'] },
    ],
    ['is nothing for an application', 'shop:15', 'shop:16', OF_15, SILENT],
  ];
  it("doesn't warn of another stack's backup whose tag names the same version", async () => {
    const warningsFor = async (version: string) => {
      const backup = { id: 'snap-1', volume: 'live_data', lastUse: `stack=live version=${version}` };
      const disks = [diskOf({ snapshotId: backup.id, isRestored: true })];
      const volumes = factsWith({ disks, snapshots: [Object(backup)] });
      return (await plan([db('postgres:17')], { ...major('17'), volumes })).warnings;
    };
    assert.equal(await warningsFor('17'), '');
    assert.match(await warningsFor('16'), /Another major version/);
  });

  it('advises a backup instead of a restore if the cluster takes no snapshots', async () => {
    const spec = { ...inputWith().cluster.spec, volumes: { beforeRelease: 'none' } } as const;
    const running = await deployed([db('mariadb:10.11')]);
    const { warnings } = await plan([db('mariadb:11.4')], { ...MARIA, running, spec });
    assert.match(warnings, /first run `everswarm volumes backup shop_data`$/);
  });

  for (const [what, from, to, scene, expected, more] of cases) {
    it(what, async () => {
      const { problems, warnings } = await plan([db(to, more)], {
        running: await deployed([db(from, more)]),
        ...scene,
      });
      assert.match(`${problems}|${warnings}`, expected);
    });
  }
});
