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
  const [one, three, five] = [1, 3, 5].map((machines) =>
    Math.round(estimateCost(parseSpec(specFile({ name: 'shop', ingress, processor: 'amd64', machines }))).month),
  );
  const words = `one machine costs $${one} a month, three $${three} and five $${five}.`;
  assert.ok(read('README.md').replaceAll('\n', ' ').includes(words), words);
});
