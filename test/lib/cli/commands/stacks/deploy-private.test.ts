import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { withIngress } from '../../../../support/ingress.ts';
import { openTo } from '../../../../support/sites.ts';
import { planned } from '../../../services/samples.ts';
import { compose, createDeployWorld, mistakesOf } from '../../deploy-world.ts';
import { createServicesWorld } from '../../services-world.ts';

const KEY = '5f0c1d9a7be24c3681aa90d4e7f3b216';
const HOST = 'everswarm.private-host: shop.example.com';
const ingress = { domain: 'example.com', zone: 'Z0123456789ABC' };
const KEYED = compose(`{ ${HOST}, everswarm.key: ${KEY} }`);

describe('everswarm deploy refuses a private host', () => {
  const api =
    '  api: { image: api:1, ports: ["80"], deploy: { labels: [everswarm.host=shop.example.com, everswarm.path=/api] } }';
  const cases = {
    'with an unset variable': [{ text: compose(`{ ${HOST}, everswarm.key: "$UNSET" }`) }, /everswarm\.key.* is empty/s],
    'with a label without a value': [
      { text: compose(`{ ${HOST}, everswarm.allow: 1.2.3.4, everswarm.key: }`) },
      /is empty/,
    ],
    'with a bad key': [{ text: compose(`{ ${HOST}, everswarm.key: ${KEY}! }`) }, /openssl rand -hex 16/],
    'that has the public label': [{ text: KEYED.replace('private-host', 'host') }, /private-host in its place/],
    'with a public path': [{ text: `${KEYED}${api}` }, /shop_api opens \/api there to everybody/],
    'with a key over HTTP': [{ text: KEYED, ingress: {} }, /needs HTTPS/],
    'without a load balancer': [
      { text: KEYED, hasBalancer: false },
      /\n +@strangers not remote_ip .*\n +basic_auth @strangers\n/,
    ],
  } as const;
  for (const [name, [options, expected]] of Object.entries(cases)) {
    it(name, async () => {
      const said = await mistakesOf({ ingress, ...options });
      assert.match(said, expected);
      assert.ok(!said.includes(KEY));
    });
  }

  it('whose port a flavor opens on the machines', async () => {
    const world = await createServicesWorld(
      { plan: () => planned([]) },
      { cluster: withIngress(openTo(), {}, ingress) },
    );
    for (const path of ['compose.yaml', `${process.cwd()}/compose.yaml`])
      world.files.set(path, KEYED.replace('"80"', '"443:80"'));
    const { notes } = await world.runFor(3_600_000, 'deploy', 'shop', '--yes');
    assert.match(notes.join(' '), /"443" lets requests bypass the private host/);
  });
});

it('everswarm config masks the key of a private host', async () => {
  for (const text of [KEYED, compose(`[everswarm.private-host=a.example.com, everswarm.key=${KEY}]`)]) {
    const { run } = await createDeployWorld({ text });
    assert.match((await run('config', 'shop')).out.join('\n'), /everswarm\.key\W+\*\*\*/);
  }
});
