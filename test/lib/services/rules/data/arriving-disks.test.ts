import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import type { MountedFile } from '../../../../../lib/services/swarm/answers.ts';
import { FIRST, factsWith, mount, recordsOf, specOf } from '../disks/samples.ts';
import { containerSeen, mounted, plan, type Scene } from './samples.ts';

const volumes = factsWith({ records: recordsOf({ shop_scans: FIRST }) });
const SCAN = mounted('/srv/scans/ann/17');

function mountDisk(path: string, file: MountedFile, { name = 'web', ...scene }: Scene & { name?: string } = {}) {
  const container = containerSeen({ mounted: { [path]: [file] } });
  const spec = specOf(name, [{ ...mount('shop_scans'), Target: path }]);
  return plan([spec], { running: [specOf('web', [])], container, ...scene });
}

describe('a path at which a deployment mounts a disk', () => {
  it('is searched for files of any name, which stop the deployment', async () => {
    const { questions, problems } = await mountDisk('/srv/scans', SCAN);
    assert.ok(questions.some((one) => 'container' in one && one.container.roots?.includes('/srv/scans')));
    assert.match(problems, /`everswarm volumes keep shop_web:\/srv\/scans`/);
    assert.doesNotMatch(problems, /x-everswarm|hides the code/);
  });

  it('gets no second disk if the disk has earlier data', async () => {
    const { problems } = await mountDisk('/srv/scans', SCAN, { volumes });
    assert.match(problems, /--stdout .*`--skip shop_unnamed.web.srv.scans`.*--stdin .*earlier data in shop_scans/);
    assert.doesNotMatch(problems, /volumes keep/);
    const skip = ['shop_unnamed.web.srv.scans'];
    assert.equal((await mountDisk('/srv/scans', SCAN, { volumes, skip })).problems, '');
  });

  it('is guarded through a rename', async () => {
    const { problems } = await mountDisk('/srv/scans', SCAN, { volumes, name: 'app', prune: true });
    assert.match(problems, /--stdout \S+ shop_web .*--stdin \S+ shop_app /);
  });

  it('never gets the files of two databases mixed', async () => {
    const { problems } = await mountDisk('/srv/scans', mounted('/srv/scans/index.db'), { volumes });
    assert.match(problems, /the database's own tools/);
    assert.doesNotMatch(problems, /--stdin/);
  });

  it('may lose caches, and the assets of a start', async () => {
    const files = [mounted('/var/cache/pages/17'), mounted('/app/static/logo.png', { isEarly: true })];
    for (const file of files) assert.equal((await mountDisk(file.folder, file)).problems, '');
  });
});
