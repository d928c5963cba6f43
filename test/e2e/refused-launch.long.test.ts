import assert from 'node:assert/strict';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, describe, it } from 'node:test';
import { CdkError } from '../../lab/cdk.ts';
import { bootstrap, deployStack } from '../../lab/deploy-stack.ts';
import { startLab } from '../../lab/lab.ts';
import type { RegionSettings } from '../../lab/region/settings.ts';
import { defaultStateDirectory } from '../../lab/state.ts';
import { synthesise } from '../../lab/synthesise.ts';

/** By account: what the error of the first deployment must say. After a timeout, it would say something else. */
const ACCOUNTS: readonly [what: string, settings: Partial<RegionSettings>, says: RegExp][] = [
  [
    'whose zone lacks the instance type',
    { missingTypes: { 'us-east-1b': ['t4g.small'] } },
    /UnusableInstanceType: group "managers": t4g\.small is not available in us-east-1b/,
  ],
  ['with a quota of 5 vCPUs', { vcpus: 5 }, /LaunchRefused: .*VcpuLimitExceeded: .*raise the vCPU quota/],
  [
    'whose default key for EBS is customer managed',
    { ebsKeyDenied: true },
    /LaunchRefused: .*Client\.InternalError: Client error on launch; .*volumeKey/,
  ],
];

// Each account mostly waits for the controller.
describe('the first deployment in an account', { concurrency: true }, () => {
  let assembly: string;

  before(async () => {
    assembly = await mkdtemp(join(tmpdir(), 'everswarm-refused-'));
    await synthesise({ output: assembly });
  });
  after(() => rm(assembly, { recursive: true, force: true }));

  for (const [index, [what, settings, says]] of ACCOUNTS.entries()) {
    it(`${what} fails early, says why, and leaves no machine`, async () => {
      const name = `refused-${index}-${process.pid}`;
      const stateDirectory = defaultStateDirectory(name);
      const lab = await startLab({ name, fleet: 'simulated', stateDirectory, progress: () => {}, settings });
      try {
        const { endpoint } = lab;
        await bootstrap(endpoint, () => {});
        await assert.rejects(deployStack({ endpoint, assembly, onLine: () => {} }), (error) => {
          assert.ok(error instanceof CdkError);
          // Node.js shows only the start of a long text, and the cause is near the end.
          assert.match(error.message.replaceAll(/^.*(_IN_PROGRESS|_COMPLETE) .*\n/gm, ''), says);
          if (!error.message.includes('LaunchRefused')) return true;
          const [, group = ''] = /aws logs tail --region \S+ (\S+)/.exec(error.message) ?? [];
          const kept = lab.services.logs.store.find(group)?.lines.map(({ message }) => message) ?? [];
          assert.match(kept.join('\n'), /"WARN".*held: refused .*(VcpuLimitExceeded|Client\.InternalError)/);
          return true;
        });
        assert.ok(lab.region.ec2.instances().every(({ state }) => state === 'terminated'));
      } finally {
        await lab.stop();
        await rm(stateDirectory, { recursive: true, force: true });
      }
    });
  }
});
