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
  /** Everswarm 0.4.0 recorded what it had found, but searched no subfolders. */
  const WITHOUT_SUBFOLDERS = { sent: { web: [] } };

  async function judge(file: string, releases: readonly Release[], services = [service('web', { image: BUILT })]) {
    const compose = 'services: { web: { build: . }, worker: { build: . } }';
    using folder = folderWith({ 'compose.yaml': compose, Dockerfile: 'FROM scratch\nCOPY . .', [file]: 'TOKEN=abc' });
    const bundle = judgeLeaks(await bundleStack(localFilesIn(folder.path)), { services, kept: keptOf(releases) });
    const warnings = reportLeaks(bundle, () => true);
    return {
      counts: { errors: bundle.problems.all.length, warnings: warnings.length },
      record: recordSentLeaks(bundle),
    };
  }
  const [REFUSED, WARNED] = [
    { errors: 1, warnings: 0 },
    { errors: 0, warnings: 1 },
  ];

  it('stays a warning in a subfolder if the last release did not search there', async () => {
    const first = await judge('apps/api/.env', [WITHOUT_SUBFOLDERS]);
    assert.deepEqual(first.counts, WARNED);
    assert.deepEqual((await judge('apps/api/.env', [WITHOUT_SUBFOLDERS, first.record])).counts, WARNED);
    assert.deepEqual((await judge('apps/other/.env', [WITHOUT_SUBFOLDERS, first.record])).counts, REFUSED);
  });

  it("stays a warning at the top of a service's own context, where 0.4.0 warned and recorded nothing", async () => {
    using folder = folderWith({
      'compose.yaml': 'services: { web: { build: api } }',
      'api/Dockerfile': 'FROM scratch\nCOPY . .',
      'api/.env': 'TOKEN=abc',
    });
    const running = { services: [service('web', { image: BUILT })], kept: keptOf([WITHOUT_SUBFOLDERS]) };
    const bundle = judgeLeaks(await bundleStack(localFilesIn(folder.path)), running);
    assert.deepEqual({ warnings: reportLeaks(bundle, () => true).length, errors: bundle.problems.all.length }, WARNED);
  });

  it('stays a warning in the standalone output of a stack that 0.5.0 has deployed, and only there', async () => {
    using folder = folderWith({
      'compose.yaml': 'services: { web: { build: . } }',
      Dockerfile: 'FROM node AS build\nCOPY . /src\nFROM node\nCOPY --from=build /src/.next/standalone /app',
      'next.config.js': '',
      '.env': 'TOKEN=abc',
    });
    const services = [service('web', { image: BUILT })];
    const judgeAfter = async (...releases: readonly Release[]) => {
      const bundle = judgeLeaks(await bundleStack(localFilesIn(folder.path)), { services, kept: keptOf(releases) });
      const counts = { warnings: reportLeaks(bundle, () => true).length, errors: bundle.problems.all.length };
      return { counts, record: recordSentLeaks(bundle) };
    };
    const first = await judgeAfter({ sent: { web: [] }, hasSearchedSubfolders: true });
    assert.deepEqual(first.counts, WARNED);
    assert.deepEqual((await judgeAfter(first.record)).counts, WARNED);
    assert.deepEqual((await judgeAfter(first.record, CLEAN)).counts, REFUSED);
  });

  it('is refused once for all builds if the stack is known not to have it', async () => {
    assert.deepEqual((await judge('apps/api/.env', [], [])).counts, REFUSED);
    assert.deepEqual((await judge('apps/api/.env', [WITHOUT_SUBFOLDERS, CLEAN])).counts, REFUSED);
    assert.deepEqual((await judge('.env', [WITHOUT_SUBFOLDERS])).counts, REFUSED);
  });
});
