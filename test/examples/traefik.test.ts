import assert from 'node:assert/strict';
import { readFile } from 'node:fs/promises';
import { test } from 'node:test';
import { fileURLToPath } from 'node:url';
import { bundleStack } from '../../lib/services/project/read-stack.ts';

for (const name of ['compose.yaml', 'shop.yaml']) {
  test(`${name} of the example with Traefik can be deployed`, async () => {
    const path = fileURLToPath(new URL(`../../examples/traefik/${name}`, import.meta.url));
    const read = (file: string) => readFile(file).catch(() => undefined);
    const { problems } = await bundleStack({ paths: [path], stack: 'traefik', environment: {}, read });
    assert.deepEqual(problems.all, []);
  });
}
