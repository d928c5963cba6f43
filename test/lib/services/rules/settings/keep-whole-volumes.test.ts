import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { deployed, plan } from '../data/samples.ts';
import { DB, mount, specOf } from '../disks/samples.ts';

/** What Docker 28 makes of a file with `subpath`. An older Docker makes `DB` of the same file. */
const withSubpath = (Subpath: string, name = 'db') => specOf(name, [mount('shop_data', {}, { Subpath })]);
const mountsPart = (result: unknown) => JSON.stringify(result).includes('"Subpath"');

describe('a file with subpath on a Docker that follows it', () => {
  it('has nothing to change for a service that has the whole volume', async () => {
    const { changes, problems, notes } = await plan([withSubpath('a')], { running: await deployed([DB]) });
    assert.deepEqual([changes, problems], [[], '']);
    assert.match(notes, /db keeps the whole volume shop_data at \/data.*`--skip shop_data`/);
  });

  it('gives that service the subfolder with --skip, and from then on', async () => {
    const skipped = await plan([withSubpath('a')], { running: await deployed([DB]), skip: ['shop_data'] });
    assert.deepEqual([skipped.problems, mountsPart(skipped.changes)], ['', true]);
    const again = await plan([withSubpath('a')], { running: await deployed([withSubpath('a')]) });
    assert.deepEqual([again.changes, again.problems, again.notes], [[], '', '']);
  });

  it('still refuses to change one subfolder into another', async () => {
    const { problems } = await plan([withSubpath('b')], { running: await deployed([withSubpath('a')]) });
    assert.match(problems, /another `subpath`/);
  });

  it('gives a removed or renamed service what its disk remembers, and a new service its subfolder', async () => {
    const planAfter = async (uses: { service: string; path: string; subpath?: string }[]) => {
      const inventory = { record: { services: [], disks: [{ volume: 'shop_data', uses }] } };
      return mountsPart((await plan([withSubpath('a')], { readInventory: async () => inventory })).changes);
    };
    assert.equal(await planAfter([{ service: 'db', path: '/data' }]), false);
    assert.equal(await planAfter([{ service: 'former', path: '/data' }]), false);
    assert.equal(await planAfter([{ service: 'db', path: '/data', subpath: 'a' }]), true);
    assert.equal(await planAfter([]), true);
  });
});
