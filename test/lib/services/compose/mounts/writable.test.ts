import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import type { DeployedMount } from '../../../../../lib/services/compose/mounts/labels.ts';
import { whyReadOnly } from '../../../../../lib/services/compose/mounts/writable/read-only.ts';
import { onLaptop, TRACKED, web } from './laptop.ts';

const files = { 'data/settings.json': TRACKED };
const DATA = web('./data:/data');

describe('a writable folder with files from Git', () => {
  it('gets one step, for which all its services wait', async () => {
    const other = '  proxy: { image: nginx, depends_on: [web], labels: [a=b], volumes: ["./data:/srv:ro"] }\n';
    const { services } = (await onLaptop(DATA + other, { files })).file;
    const done = { 'copy-data': { condition: 'service_completed_successfully' } };
    assert.deepEqual(Object.keys(services), ['web', 'proxy', 'copy-data']);
    assert.deepEqual(services.web.depends_on, done);
    assert.deepEqual(services.proxy.depends_on, { web: { condition: 'service_started' }, ...done });
    assert.deepEqual([services.web.configs, services.proxy.labels.a], [undefined, 'b']);
    assert.equal(services['copy-data'].configs[0].target, '/project/settings.json');
  });

  it('changes its services only when a file changes', async () => {
    const serviceWith = async (file: object) =>
      (await onLaptop(DATA, { files: { 'data/a.json': { ...TRACKED, ...file } } })).file.services.web;
    assert.deepEqual(await serviceWith({ mode: 0o664 }), await serviceWith({}));
    assert.notDeepEqual(await serviceWith({ content: 'new' }), await serviceWith({}));
  });

  it('belongs to the only user that writes, or else is open to all', async () => {
    const rightsWith = async (compose: string) => {
      const { configs, command } = (await onLaptop(compose, { files })).file.services['copy-data'];
      return [configs[0].uid, configs[0].mode, command.at(-1)];
    };
    const own = web('./data:/data', 'user: "33"');
    assert.deepEqual(await rightsWith(own), ['33', 0o644, '755']);
    assert.deepEqual(await rightsWith(`${own}  b: { image: a, volumes: [./data:/data] }\n`), ['1000', 0o666, '777']);
  });

  it('stays what it runs as, until a line says otherwise', async () => {
    const old = await onLaptop(`${DATA}x-everswarm ./data: both\n`, { files });
    const running = { files, running: old.running };
    assert.equal((await onLaptop(DATA, running)).text, old.text);
    assert.equal((await onLaptop(`${DATA}x-everswarm ./data: writable\n`, running)).kind, 'writable');
  });

  it('has read-only copies if the files rule out a disk', async () => {
    const disposable = `${DATA}volumes: { folder.data: { labels: { everswarm.data: disposable } } }\n`;
    const several = ['replicas: 2', 'mode: global', 'labels: [everswarm.replicas=1-3]'];
    for (const compose of [disposable, ...several.map((one) => web('./data:/data', `deploy: { ${one} }`))]) {
      assert.equal((await onLaptop(compose, { files })).kind, 'both');
    }
  });

  it('sends files that Git does not know only with the line', async () => {
    const own = { files: { 'data/settings.json': {} } };
    assert.match((await onLaptop(DATA, own)).notes.join('\n'), /add the line `x-everswarm \.\/data: writable`/);
    assert.deepEqual((await onLaptop(`${DATA}x-everswarm ./data: writable\n`, own)).read, ['data/settings.json']);
  });

  it('leaves a service its name', async () => {
    const { services } = (await onLaptop(`${DATA}  copy-data: { image: own }\n`, { files })).file;
    assert.deepEqual([services['copy-data'].image, Object.keys(services).length], ['own', 3]);
  });
});

describe('a task that fails at a read-only copy', () => {
  const mounts: readonly DeployedMount[] = [
    { kind: 'files', name: './php.ini', target: '/etc/php.ini' },
    { kind: 'files', name: './conf', target: '/etc/redis' },
    { kind: 'both', name: './data', target: '/data' },
    { kind: 'both', name: './wp', target: '/var/www/html/wp-content' },
  ];
  const cases = [
    ['tar: ./wp-content/index.php: Cannot open: File exists', './wp'],
    ["chown: changing ownership of './redis.conf': Read-only file system", './data'],
    ["EBUSY: resource busy or locked, rename '/data/flows.json.$$$' -> '/data/flows.json'", './data'],
    ['Sentinel config file /etc/redis/sentinel.conf is not writable: Read-only file system. Exiting...', './conf'],
    ["sed: can't move '/etc/php.iniAbCd' to '/etc/php.ini': Resource busy", './FOLDER'],
    ['touch: /run/app.pid: Read-only file system', undefined],
    ['/data/a.json is no JSON', undefined],
  ] as const;
  for (const [line, folder] of cases) {
    it(`${line}: ${folder ?? 'no mount'}`, () => {
      assert.equal(whyReadOnly(mounts, [line])?.match(/`x-everswarm (.+): writable`/)?.[1], folder);
    });
  }
});
