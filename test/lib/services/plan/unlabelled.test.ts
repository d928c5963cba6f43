import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { CONTAINER, containerSeen, plan, written } from '../rules/data/samples.ts';
import { specOf } from '../rules/disks/samples.ts';

const web = (digest: string) =>
  specOf('web', [], { [`${CONTAINER}.Image`]: `registry/demo:shop_web@sha256:${digest}` });
const scene = { running: [web('1')], container: containerSeen({ own: [written('/app/media/a.jpg', '/app/media')] }) };

function release(number: number, changes: readonly string[]) {
  const rest = { id: 'a', by: 'ada', hasSpecs: false, isSame: false, migrations: [] };
  const about = JSON.stringify({ number, changes, files: 'a', order: { needs: {}, unchecked: [] }, ...rest });
  return { Name: 'kept', at: '2026-01-01', Labels: { 'everswarm.kept': 'good', 'everswarm.kept.about': about } };
}

describe('a built service with uploads, whose sources no file or label mounts', () => {
  it('keeps its task if an earlier version has started it, because it may have had the mount', async () => {
    for (const kept of [[], [release(2, ['db: image'])]]) {
      assert.match((await plan([web('2')], { ...scene, kept })).problems, /volumes keep shop_web:\/app\/media/);
    }
    const { changes, problems, questions } = await plan([web('1')], scene);
    assert.deepEqual([changes, problems], [[], '']);
    assert.match(JSON.stringify(questions), /"roots":\["\/app"\]/);
  });

  it('has only its uploads searched if it would have a label', async () => {
    for (const kept of [[release(1, [])], [release(2, ['web: image'])]]) {
      const { problems, questions } = await plan([web('2')], { ...scene, kept });
      assert.match(problems, /has data in \/app\/media/);
      assert.doesNotMatch(JSON.stringify(questions), /"roots":\["\/app"[,\]]/);
    }
  });
});
