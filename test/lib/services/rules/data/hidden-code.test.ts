import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { judgeData } from '../../../../../lib/services/commands/check-data.ts';
import { warnOfDatabaseInSources } from '../../../../../lib/services/compose/mounts/unnamed/words.ts';
import { mount, specOf } from '../disks/samples.ts';
import { CONTAINER, containerSeen, deployed, imageSeen, plan, written } from './samples.ts';

const file = '/app/db/migrate/1.rb';
const WEB = specOf('web', []);
const NEWER = specOf('web', [], { [`${CONTAINER}.Image`]: 'acme/web:2' });
const WAY_OUT = /the mount `unnamed\.web\.app\.db:\/data`/;

describe('a kept disk at a folder with code', async () => {
  const running = await deployed([specOf('web', [{ ...mount('shop_unnamed.web.app.db'), Target: '/app/db' }])]);
  const imageWith = (digest: string) => imageSeen({ code: { '/app/db': { file, digest } } });
  const code = { '/app/db': { file, digest: 'second', onDisk: { digest: 'first', outdated: file } } };
  const container = containerSeen({ image: imageSeen({ code }) });

  it('gets a warning from an unchanged release and from `doctor` if it has hidden a change already', async () => {
    const { changes, problems, warnings } = await plan([WEB], { running, container, image: imageWith('second') });
    assert.deepEqual([changes, problems], [[], '']);
    assert.match(warnings, WAY_OUT);
    const { findings } = judgeData(running.map((spec) => ({ spec, tasks: [{ machine: 'm', container }] })));
    assert.match(findings[0]?.remedy ?? '', WAY_OUT);
  });

  it('lets the image return to the code that the disk has', async () => {
    const { problems, warnings } = await plan([NEWER], { running, container, image: imageWith('first') });
    assert.equal(problems + warnings, '');
  });

  it('stops the first image that has code there, unless the image keeps its code in a volume', async () => {
    const scene = { running, container: containerSeen({ image: imageSeen({ code: { '/app/db': null } }) }) };
    assert.match((await plan([NEWER], { ...scene, image: imageWith('new') })).problems, WAY_OUT);
    assert.equal(
      (await plan([NEWER], { ...scene, image: { ...imageWith('new'), volumes: ['/app/db'] } })).problems,
      '',
    );
  });

  it('gets only a warning if no machine knows the new image', async () => {
    const { problems, warnings } = await plan([NEWER], { running, container, image: null });
    assert.deepEqual([problems, WAY_OUT.test(warnings)], ['', true]);
  });

  it('stops changed code on a cluster of version 0.5.0, but no folder of seeds', async () => {
    const problemsWith = async (sample: string, digest: string) => {
      const image = imageSeen({ files: [sample], folders: { '/app/db': { digest, isClosed: true } } });
      const before = imageSeen({ folders: { '/app/db': { digest: 'first', isClosed: true } } });
      return (await plan([NEWER], { running, image, container: containerSeen({ image: before }) })).problems;
    };
    assert.match(await problemsWith(file, 'second'), WAY_OUT);
    assert.deepEqual([await problemsWith(file, 'first'), await problemsWith('/app/db/seeds.rb', 'second')], ['', '']);
  });
});

describe('the advice for a database without a disk', async () => {
  const container = containerSeen({ own: [written('/app/db/shop.db', '/app/db')] });
  const scene = { running: await deployed([WEB]), container, image: imageSeen({ files: [file] }) };

  it('asks a cluster of version 0.5.0 for samples of the folder', async () => {
    assert.match((await plan([NEWER], scene)).problems, WAY_OUT);
    const { problems } = await plan([NEWER], { ...scene, image: imageSeen({ files: ['/app/db/README.md'] }) });
    assert.match(problems, /moves the data to a disk\. If it may be lost/);
  });

  it('leaves the disk of WordPress where its code is', async () => {
    const html = '/var/www/html';
    const image = imageSeen({
      volumes: [html],
      command: ['apache2-foreground'],
      code: { [html]: { file: `${html}/index.php` } },
    });
    const wordpress = containerSeen({ folder: html, image, unnamed: { [html]: [written(`${html}/site.db`, html)] } });
    const { problems } = await plan([NEWER], { ...scene, container: wordpress });
    assert.match(problems, /keep shop_web:\/var\/www\/html` first, which moves the data to a disk\. If it may/);
  });

  it('chooses a path that the service does not use', async () => {
    assert.match((await plan([specOf('web', [mount('shop_data')])], scene)).problems, /app\.db:\/data2`/);
  });

  it('names no disk at `prisma` before the image is known', () => {
    const [warning = ''] = warnOfDatabaseInSources({ service: 'web', target: '/app', databases: ['/app/prisma/a.db'] });
    assert.match(warning, /web:\/app\/data: volume/);
  });
});
