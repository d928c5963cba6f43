import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { test } from 'node:test';
import { specFile } from '../../lib/cli/init/spec-file.ts';
import { estimateCost } from '../../lib/spec/cost/estimate.ts';
import { parseSpec } from '../../lib/spec/parse.ts';
import { costDocument } from '../../scripts/cost-docs.ts';

const read = (path: string) => readFileSync(new URL(`../../${path}`, import.meta.url), 'utf8');

test('docs/cluster/cost.md is up to date; if not, run `node scripts/cost-docs.ts`', () => {
  assert.equal(read('docs/cluster/cost.md'), costDocument());
});

test('README.md names the prices of the clusters that init writes', () => {
  const ingress = { domain: 'shop.example.com', proof: { zone: 'Z0123456789ABC' }, apex: true };
  const rows = {
    '[one machine with Caddy](docs/apps/one-machine.md)': { machines: 1 },
    'one machine behind a load balancer': { machines: 1, ingress },
    'three machines, of which one may fail': { machines: 3, ingress },
    'five machines': { machines: 5, ingress },
  };
  const lines = Object.entries(rows).map(([what, choices]) => {
    const [arm, x86] = (['arm64', 'amd64'] as const).map((processor) =>
      Math.round(estimateCost(parseSpec(specFile({ name: 'shop', processor, ...choices }))).month),
    );
    return `| ${what} | $${arm} | $${x86} |`;
  });
  assert.ok(read('README.md').includes(lines.join('\n')), `\n${lines.join('\n')}`);
});
