import assert from 'node:assert/strict';
import { execFileSync, spawnSync } from 'node:child_process';
import { mkdtempSync, rmSync, symlinkSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { fileURLToPath } from 'node:url';
import { writeCommitted } from '../../../../lib/aws/store/items.ts';
import { formatByDocuments } from '../../../../lib/operate/change/controller-format.ts';
import { fieldsBeyond } from '../../../../lib/spec/stored/formats.ts';
import { wholeCluster } from '../../../support/cluster.ts';
import { SPECS } from '../../spec/stored/samples.ts';

const cwd = fileURLToPath(new URL('../../../../', import.meta.url));
const FLAT = ['store/items.ts', 'flavors/documents.ts', 'names.ts'];
/** The versions that publish no format, with their files. */
const RELEASES = [
  ['29bc0a9', 1, FLAT],
  ['cd031a18', 2, FLAT],
  ['c6c08640', 3, FLAT],
  ['a9102698', 4, ['aws/store/items.ts', 'aws/ssm/documents/documents.ts', 'base/names.ts']],
] as const;

for (const [commit, format, files] of RELEASES) {
  const skip = spawnSync('git', ['cat-file', '-e', commit], { cwd }).status !== 0 && 'this clone lacks the commit';
  test(`the documents of ${commit} show format ${format}, and its reader takes just that`, { skip }, async (t) => {
    const folder = mkdtempSync(join(tmpdir(), 'released-'));
    t.after(() => rmSync(folder, { recursive: true }));
    execFileSync('git', ['archive', '-o', join(folder, 'all.tar'), commit, 'lib', 'templates', 'package.json'], {
      cwd,
    });
    execFileSync('tar', ['xf', 'all.tar'], { cwd: folder });
    symlinkSync(join(cwd, 'node_modules'), join(folder, 'node_modules'));
    const [items, documents, names] = await Promise.all(files.map((file) => import(join(folder, 'lib', file))));

    const deployed = names.DOCUMENTS.map((key: string) => documents.clusterDocument('shop', key).name);
    assert.equal(formatByDocuments('shop', new Set(deployed)), format);

    const { committed } = wholeCluster();
    for (const spec of SPECS) {
      const item = writeCommitted({ ...committed, spec });
      const read = () => items.readCommitted({ pk: 'shop', sk: 'spec' }, item);
      const beyond = fieldsBeyond(format, spec);
      if (beyond.length === 0) read();
      else assert.throws(read, { code: 'GarbledItem' }, beyond.join());
    }
    t.diagnostic(
      `it reads ${SPECS.filter((spec) => fieldsBeyond(format, spec).length === 0).length} of ${SPECS.length} specs`,
    );
  });
}
