import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { bundleOf } from '../../samples.ts';

/** The problems of a file with the service `web`, one line each. @param fields in YAML's flow style */
async function refusalsOf(fields: string, others = ''): Promise<readonly string[]> {
  const compose = `services:\n  web: { image: nginx, ${fields} }\n${others}volumes: { a: {}, data: {}, logs: {} }\n`;
  const { problems } = await bundleOf(compose);
  return problems.all.map(({ path, value, found, remedy }) => `${path} "${value}" ${found}. Use ${remedy}`);
}

describe('a mount that Docker would refuse', () => {
  for (const [entry, says] of [
    ['a:/data', /"a:\/data" is read as a Windows path.* `files:\/data`/],
    ['a:/data:ro', /is read as a Windows path.* `files:\/data`/],
    ['data', /"data" has only one part.* `data:\/PATH`/],
    ['./app/node_modules', /has only one part.* `SOURCE:\/app\/node_modules`/],
    ['data:var/lib/x', /"data:var\/lib\/x" is mounted at "var\/lib\/x".* such as \/var\/lib\/x$/],
    ['data:~/x', /is mounted at "~\/x".* such as \/PATH$/],
    ['./data:data', /"\.\/data" is mounted at "data".* such as \/data$/],
    ['/srv/files:ro', /has only two parts.* `\/srv\/files:\/PATH:ro`/],
    ['data:/', /is mounted at \/, which Docker refuses/],
    ['data:/x/..', /is mounted at \/, which Docker refuses/],
    ['"data:"', /has no path in the container/],
    ['{ type: volume, source: data }', /has no path in the container. Use `target: \/PATH`/],
    ['{ type: volume, source: data, target: data }', /"data" is mounted at "data"/],
    ['{ type: tmpfs, target: tmp }', /such as \/tmp$/],
    ['data:/x, logs:/x', /"data:\/x" is mounted at \/x like another mount/],
    ['data:/x, /x', /"data:\/x" is mounted at \/x like another mount/],
    ['data:/x/, logs:/x', /"data:\/x\/" is mounted at \/x\/ like another mount/],
  ] as const) {
    it(`is refused once, with its place and a remedy: ${entry}`, async () => {
      const [refusal = '', ...others] = await refusalsOf(`volumes: [${entry}]`);
      assert.match(refusal, /^services\.web\.volumes\[0\] /);
      assert.match(refusal, says);
      assert.deepEqual(others, []);
    });
  }

  it('is explained if a space after the colon has made it a mapping', async () => {
    assert.match(`${await refusalsOf('volumes: [data: /data]')}`, /`data:\/data`, without a space after the colon/);
  });

  it('is refused in the field tmpfs', async () => {
    assert.match(`${await refusalsOf('tmpfs: [/]')}`, /^services\.web\.tmpfs "\/" is mounted at \//);
  });

  it('is refused in a job, and in a service with a release step', async () => {
    for (const label of ['everswarm.schedule: "0 3 * * *"', 'everswarm.release: ./migrate']) {
      assert.match(`${await refusalsOf(`volumes: [data:x], deploy: { labels: { ${label} } }`)}`, /is mounted at "x"/);
    }
  });

  it('is reported where it is written, and not at a service that inherits it', async () => {
    const refusals = await refusalsOf('volumes_from: [db]', '  db: { image: nginx, volumes: [logs:/logs, data:x] }\n');
    assert.deepEqual(
      refusals.map((one) => one.split(' ')[0]),
      ['services.db.volumes[1]'],
    );
  });
});

describe('a mount that Docker takes', () => {
  for (const fields of [
    'volumes: [{ type: volume, source: a, target: /data }]',
    'volumes: [data:/a:ro, logs:/a/b/, /c]',
    'volumes: [data:/x, data:/y]',
    'volumes: [/x, /x/, { type: volume, target: /x }]',
    'volumes: [data:/run], tmpfs: [/run, relative]',
  ]) {
    it(`is not refused: ${fields}`, async () => {
      assert.deepEqual(await refusalsOf(fields), []);
    });
  }
});
