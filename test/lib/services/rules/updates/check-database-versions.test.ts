import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { fieldAt } from '../../../../../lib/services/compose/values/tree.ts';
import { checkVersions } from '../../../../../lib/services/rules/updates/check-database-versions.ts';
import { contextWith } from '../../plan-input.ts';
import { bundleOf, serviceSpec } from '../../samples.ts';

/** @param images the one that it gets, and the one that it has */
async function judged(fields: string, [image = 'a', present]: readonly string[] = []) {
  const files = { Dockerfile: 'FROM postgres:alpine' };
  const { tree, results } = await bundleOf(`services: { db: { ${fields} } }\nvolumes: { data: }`, { files });
  const current = present === undefined ? undefined : serviceSpec('db', { image: present });
  const service = { name: 'db', spec: serviceSpec('db', { image }), current, entry: fieldAt(tree, 'services', 'db') };
  return checkVersions(service, contextWith({ tree, results, planned: [service] }));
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
      'image: redis',
    ]) {
      assert.deepEqual(await judged(fields), {}, fields);
    }
  });

  it('gets a warning before another image, with the line that keeps the present one', async () => {
    const [old, fresh] = ['postgres:latest@sha256:1', 'postgres:latest@sha256:2'] as const;
    assert.match((await judged(POSTGRES, [fresh, old])).warnings?.join() ?? '', /\nimage: postgres:latest@sha256:1$/);
    assert.deepEqual(await judged(POSTGRES, [old, old]), {});
    assert.deepEqual(await judged(POSTGRES, ['postgres:latest', old]), {});
  });
});
