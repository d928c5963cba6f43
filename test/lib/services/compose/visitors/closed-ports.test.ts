import assert from 'node:assert/strict';
import { join } from 'node:path';
import { describe, it } from 'node:test';
import { specFile } from '../../../../../lib/cli/init/spec-file.ts';
import { correctClosedPortNotes } from '../../../../../lib/services/compose/visitors/closed-ports.ts';
import { readSpec } from '../../../../../lib/spec/flavors/read-spec.ts';
import { bundleOf } from '../../samples.ts';

const SITE = { image: 'shop', ports: ['3000:3000'], deploy: { labels: { 'everswarm.host': 'a.org' } } };

async function notesOf(services: object, files: Readonly<Record<string, string>> = {}): Promise<readonly string[]> {
  const { notes, problems } = await bundleOf(JSON.stringify({ services }), { files });
  assert.deepEqual(problems.all, []);
  return notes.filter((note) => note.includes('closed'));
}

describe('a port that Compose opens to the internet', () => {
  it('gets a note with the labels that end the note', async () => {
    const api = { image: 'api', ports: ['8000:8000'] };
    const [note = '', ...others] = await notesOf({ site: SITE, api });
    assert.deepEqual(others, []);
    assert.match(note, /^api: port 8000 stays closed.*everswarm.host: api.example.com, everswarm.port: "8000"/);
    const labels = { 'everswarm.host': 'api.example.com', 'everswarm.port': '8000' };
    assert.deepEqual(await notesOf({ site: SITE, api: { ...api, deploy: { labels } } }), []);
  });

  it('leads to the manual if it speaks no HTTP', async () => {
    for (const [image, port] of [
      ['inbox', '25:25'],
      ['eclipse-mosquitto', '1883:1883'],
      ['game', '7777:7777/udp'],
    ]) {
      const [note = ''] = await notesOf({ site: SITE, mail: { image, ports: [port] } });
      assert.match(note, /^mail: port \d+ stays closed, [^.]*\. For SSH.*other-protocols`$/);
    }
  });

  it("gets a note if its own service's URL serves another port", async () => {
    const labels = { 'everswarm.host': 'a.org', 'everswarm.port': '3000' };
    const site = { ...SITE, ports: ['3000:3000', '222:22', '9229:9229', '443:443'], deploy: { labels } };
    assert.match((await notesOf({ site })).join(), /^site: port 222 stays closed/);
    assert.match((await notesOf({ dashboard: site })).join(), /^dashboard: port 222 stays closed/);
  });

  for (const [what, services] of Object.entries({
    'for 127.0.0.1 or one private address': { api: { image: 'a', ports: ['127.0.0.1:81:80', '10.0.0.1:82:82'] } },
    'without a fixed number': { api: { image: 'a', ports: ['8000'] } },
    'of a database or a cache': { a: { image: 'redis', ports: ['7000:7000'] }, b: { image: 'b', ports: ['1:5432'] } },
    'of an admin tool': { a: { image: 'adminer', ports: ['8080:8080'] }, admin: { image: 'b', ports: ['81:80'] } },
    'of a debugger or PHP-FPM': {
      a: { image: 'a', ports: ['9229:9229'] },
      b: { image: 'php:fpm', ports: ['9000:9000'] },
    },
    'of a mail catcher': { mail: { image: 'axllent/mailpit', ports: ['1025:1025', '8025:8025'] } },
    'of a proxy': { edge: { image: 'traefik', command: '--providers.docker', ports: ['80:80', '8080:8080'] } },
  })) {
    it(`needs no word if it is ${what}`, async () => assert.deepEqual(await notesOf({ site: SITE, ...services }), []));
  }

  it('needs no word if the public proxy leads to it', async () => {
    const site = { ...SITE, image: 'nginx', volumes: ['./a.conf:/etc/nginx/conf.d/a.conf:ro'] };
    const services = { site, api: { image: 'a', ports: ['8000:8000'] } };
    assert.deepEqual(await notesOf(services, { 'a.conf': 'proxy_pass http://api:8000;' }), []);
    assert.equal((await notesOf(services, { 'a.conf': 'root /srv;' })).length, 1);
    assert.deepEqual(await notesOf({ ...services, site: { ...SITE, image: 'nginx', depends_on: ['api'] } }), []);
  });

  it('needs no word in the plan if swarm.yaml opens it', async () => {
    const services = { site: SITE, mail: { image: 'a', ports: ['25:25', '587:587'] } };
    const { notes, results } = await bundleOf(JSON.stringify({ services }));
    const notesWith = async (ports: string) => {
      const text = specFile({ name: 'demo', processor: 'arm64', machines: 1, flavor: './mail' });
      const files = new Map([
        ['swarm.yaml', Buffer.from(text)],
        [join('mail', 'flavor.yaml'), Buffer.from(`ports: { 0.0.0.0/0: [${ports}] }`)],
      ]);
      const spec = await readSpec('swarm.yaml', { read: async (path) => files.get(path), fetch });
      return correctClosedPortNotes(notes, results.closedPorts ?? [], spec);
    };
    assert.match((await notesWith('25')).join(), /^mail: port 587 stays closed/);
    assert.deepEqual(await notesWith('25, 587'), []);
  });

  it('needs no word while no service has a URL', async () => {
    assert.deepEqual(await notesOf({ api: { image: 'a', ports: ['8000:8000'] } }), []);
  });
});
