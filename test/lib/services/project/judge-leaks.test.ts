import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { judgeLeaks, recordSentLeaks, reportLeaks } from '../../../../lib/services/project/judge-leaks.ts';
import { bundleStack } from '../../../../lib/services/project/read-stack.ts';
import type { ReleaseMetadata } from '../../../../lib/services/swarm/about.ts';
import { KEPT, type ReleaseRecord } from '../../../../lib/services/swarm/answers.ts';
import { folderWith, localFilesIn } from '../compose/leaks/folder.ts';
import { bundleOf, service } from '../samples.ts';

const bundleWith = (fields: string, more = '') =>
  bundleOf(`services: { web: { image: a, ${fields} }, new: { image: a, ${fields} } }\n${more}`, {
    files: { '../a.env': 'A=1', '../b.env': 'B=1' },
  });
const LEAK = 'env_file: ../a.env';
const CLEAN = recordSentLeaks(await bundleWith(''));
const ALLOWED = recordSentLeaks(await bundleWith(LEAK, 'x-everswarm ../a.env: send'));
const EARLIER_VERSION = {};

type Release = Partial<ReleaseMetadata> & { readonly end?: ReleaseRecord['end'] };

/** @param releases the oldest first */
function keptOf(releases: readonly Release[]): readonly ReleaseRecord[] {
  const all = releases.map(({ end = 'good', ...more }, at) => {
    const about = { number: at + 1, id: '', by: '', changes: [], hasSpecs: true, isSame: false, migrations: [] };
    const Labels = { 'everswarm.kept': end, 'everswarm.kept.about': JSON.stringify({ ...about, ...more }) };
    return KEPT.parse({ Name: `${at}`, at: '', Labels });
  });
  return all.toReversed();
}

async function verdictAfter(releases: readonly Release[], { fields = LEAK, services = [service('web')] } = {}) {
  const { problems, warnings } = judgeLeaks(await bundleWith(fields), { services, kept: keptOf(releases) });
  return problems.all.length > 0 ? 'refused' : warnings.length > 0 ? 'warned' : 'silent';
}

describe('a leak without a line', () => {
  it('is refused for a new stack, and for one that was deployed without it', async () => {
    assert.equal(await verdictAfter([], { services: [] }), 'refused');
    assert.equal(await verdictAfter([CLEAN]), 'refused');
    assert.equal(await verdictAfter([{ ...CLEAN, end: 'failed' }]), 'refused');
    assert.equal(await verdictAfter([EARLIER_VERSION, CLEAN]), 'refused');
    assert.equal(await verdictAfter([ALLOWED], { fields: 'env_file: ../b.env' }), 'refused');
    assert.equal(await verdictAfter([CLEAN, ALLOWED, { from: 2 }]), 'refused');
  });

  it('is a warning while the stack may have it', async () => {
    for (const releases of [
      [],
      [EARLIER_VERSION],
      [CLEAN, EARLIER_VERSION],
      [CLEAN, ALLOWED],
      [EARLIER_VERSION, { ...CLEAN, end: 'failed' }],
      [EARLIER_VERSION, CLEAN, { from: 2 }],
      [ALLOWED, { sent: { other: [] } }],
    ] satisfies Release[][]) {
      assert.equal(await verdictAfter(releases), 'warned', JSON.stringify(releases));
    }
  });

  it('stays a warning after a release that warned', async () => {
    const first = judgeLeaks(await bundleWith(LEAK), { services: [service('web')], kept: [] });
    assert.equal(await verdictAfter([recordSentLeaks(first)]), 'warned');
  });
});

describe('a secret that a build copies', () => {
  const BUILT = `123456789012.dkr.ecr.eu-west-1.amazonaws.com/everswarm/demo:shop_web@sha256:${'0'.repeat(64)}`;
  const RUNNING = [service('web', { image: BUILT })];

  async function judge(files: Readonly<Record<string, string>>, releases: readonly Release[], services = RUNNING) {
    const compose = 'services: { web: { build: . }, worker: { build: . } }';
    using folder = folderWith({ 'compose.yaml': compose, Dockerfile: 'FROM scratch\nCOPY . .', ...files });
    const bundle = judgeLeaks(await bundleStack(localFilesIn(folder.path)), { services, kept: keptOf(releases) });
    const warnings = reportLeaks(bundle, () => true);
    const errors = bundle.problems.all.map(({ found }) => (/rotate the secrets/.test(found) ? 'rotate' : 'refused'));
    return [...errors, ...warnings.map(() => 'warned')];
  }

  it('is refused once for all builds of a running stack, which is told to rotate the secret', async () => {
    for (const file of ['.env', 'apps/api/.env', '.env.production', 'config/master.key']) {
      for (const releases of [[], [EARLIER_VERSION], [CLEAN]]) {
        assert.deepEqual(await judge({ [file]: 'TOKEN=abc' }, releases), ['rotate'], file);
      }
    }
  });

  it('needs no rotation if the stack runs no image that `deploy` has built', async () => {
    for (const services of [[], [service('web', { image: 'nginx' })]]) {
      assert.deepEqual(await judge({ 'apps/api/.env': 'TOKEN=abc' }, [], services), ['refused']);
    }
  });

  it('stays a warning for a running stack if its `.env` has only settings', async () => {
    const files = { '.env': 'PORT=80\nTOKEN_LIFETIME=3600' };
    assert.deepEqual(await judge(files, [EARLIER_VERSION]), ['warned']);
    assert.deepEqual(await judge(files, [CLEAN]), ['refused']);
  });
});
