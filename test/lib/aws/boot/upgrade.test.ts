import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { readdirSync, readFileSync } from 'node:fs';
import { it } from 'node:test';
import { renderBoot } from '../../../../lib/aws/boot/boot.ts';
import { compactPython } from '../../../../lib/base/text/compact-source.ts';
import { configHash } from '../../../../lib/spec/groups/config-hash.ts';
import { bootVariant, VARIANTS } from './variants.ts';

/** For each variant, the longest init command that 0.4.0 accepted. Never lower these numbers. */
const RELEASED_ROOM = [
  10280, 8756, 7814, 6369, 6661, 5207, 4438, 3069, 10291, 8770, 7824, 6381, 6669, 5219, 4447, 3080, 9927, 7935, 7482,
  5582, 6330, 4428, 4132, 2335, 9939, 7945, 7494, 5593, 6340, 4439, 4142, 2346, 13138, 11111, 9879, 8036, 8369, 6539,
  5574, 3860, 13149, 11130, 9891, 8053, 8381, 6555, 5586, 3875, 12620, 10013, 9455, 7026, 7938, 5572, 5178, 2912, 12636,
  10025, 9468, 7040, 7952, 5587, 5189, 2923,
];

it('everything that fitted into the user data of 0.4.0 still fits, with the settings for a newer Docker', () => {
  assert.equal(RELEASED_ROOM.length, VARIANTS);
  for (const [variant, length] of RELEASED_ROOM.entries()) {
    assert.ok(renderBoot(bootVariant(variant, length)).includes('DOCKER_MIN_API_VERSION'), `variant ${variant}`);
  }
});

it('machines of 0.4.0 keep the hash that says whether they are outdated', () => {
  const hashes = [0, 31].map((variant) => {
    const { committed, group } = bootVariant(variant, 10);
    const image = { imageId: 'ami-1', rootDeviceName: '/dev/xvda' };
    return configHash(committed.spec.groups[group] ?? assert.fail(group), image, group);
  });
  assert.deepEqual(hashes, ['a92028fbadb3', '8d0d23da6d51']);
});

it("compacting changes the syntax tree of none of the boot script's programs", () => {
  const folder = new URL('../../../../templates/programs/', import.meta.url);
  const parse = (input: string) =>
    execFileSync('python3', ['-c', 'import ast; print(ast.dump(ast.parse(open(0).read())))'], { input }).toString();
  for (const name of readdirSync(folder).filter((file) => file.endsWith('.py'))) {
    const source = readFileSync(new URL(name, folder), 'utf8').replace(/^ *""".*?"""\n/gms, '');
    assert.equal(parse(compactPython(source)), parse(source), name);
  }
});
