import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { FreeTierClient } from '@aws-sdk/client-freetier';
import { ServiceQuotasClient } from '@aws-sdk/client-service-quotas';
import { createFreeTierService } from '../../../lab/region/free-tier/service.ts';
import { createQuotasService } from '../../../lab/region/service-quotas/service.ts';
import { createAccount } from '../../../lib/cli/init/account/account.ts';
import { checkAccount, refuseUnreadyAccount } from '../../../scripts/verify-aws/account-checks.ts';
import type { MachineType } from '../../../scripts/verify-aws/announcement.ts';
import { namesOf } from '../../../scripts/verify-aws/names.ts';
import { domainStage } from '../../lib/infra/custom-resources/domain/stage.ts';

/** Checks an account without a bootstrap. AWS answers no question about a setting that is left out. */
async function check(type: MachineType, { vcpus, plan }: { vcpus?: number; plan?: 'FREE' | 'PAID' }) {
  const lab = await domainStage(vcpus === undefined ? {} : { vcpus });
  const { region, dns: route53, certificates: acm } = lab;
  if (vcpus !== undefined) region.register(createQuotasService(region.context, region.settings));
  if (plan !== undefined) region.register(createFreeTierService(region.context, plan));
  const clients = { quotas: new ServiceQuotasClient(lab.client), freeTier: new FreeTierClient(lab.client) };
  const account = createAccount({ ...lab, ...clients, region: 'us-east-1', route53, acm });
  return await checkAccount(account, { names: namesOf('verify-1a2b3c') ?? assert.fail(), type, clients });
}

describe('the check of the account before npm run verify:aws', () => {
  it('refuses a quota with room for the cluster, but not for a trial machine', async () => {
    const findings = await check('t4g.small', { vcpus: 8 });
    assert.throws(() => refuseUnreadyAccount(findings), /nothing was created/);
    assert.match(JSON.stringify(findings), /10 needed, but only 8 free.*--desired-value 10/);
  });

  it('accepts a quota that is exactly enough', async () => {
    refuseUnreadyAccount(await check('t4g.small', { vcpus: 10, plan: 'FREE' }));
    refuseUnreadyAccount(await check('c6g.medium', { vcpus: 5, plan: 'PAID' }));
  });

  it("refuses an instance type that the free plan doesn't have", async () => {
    const findings = await check('c6g.medium', { vcpus: 5, plan: 'FREE' });
    assert.equal(findings.find(({ state }) => state === 'problem')?.check, 'plan');
  });

  it("only warns if AWS doesn't answer", async () => {
    const states = (await check('c6g.medium', {})).map(({ state }) => state);
    assert.deepEqual(states, ['note', 'note', 'note']);
  });
});
