import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { readIfPresent } from '../../../../lib/base/read-if-present.ts';
import { createCliWorld } from '../../cli/world.ts';
import { folderWith } from '../compose/leaks/folder.ts';

async function saidOf(files: Readonly<Record<string, string>>): Promise<string> {
  using folder = folderWith(files);
  const cli = await createCliWorld();
  cli.world.readFile = readIfPresent;
  return (await cli.run('config', '-f', `${folder.path}/compose.yaml`)).notes.join(' ').replace(/\s+/g, ' ');
}

describe('config says', () => {
  it('that an external network must exist, and that its proxy stays behind', async () => {
    const compose = 'services: { api: { image: a, networks: [edge] } }\nnetworks: { edge: { external: true } }';
    assert.match(await saidOf({ 'compose.yaml': compose }), /edge is an external network.*proxy.*stays behind/);
  });

  it('which variables of .env no service has', async () => {
    const compose = 'services: { web: { build: ., environment: { LEVEL: warn } } }';
    const files = { 'compose.yaml': compose, Dockerfile: 'FROM a', '.env': 'LEVEL=warn\nCOLOR=red' };
    assert.match(await saidOf(files), /no service gets this variable of \.env: COLOR\./);
  });

  it('that Caddy gets certificates, also if a build copies it into another image', async () => {
    const files = {
      'compose.yaml': 'services: { web: { build: ., ports: ["80:80", "443:443"] } }',
      Dockerfile: 'FROM caddy AS a\nCOPY Caddyfile /c/\nFROM debian\nCOPY --from=a /c/ /etc/caddy/',
      Caddyfile: 'shop.example.com {\n}',
    };
    assert.match(await saidOf(files), /web gets certificates by itself/);
  });
});
