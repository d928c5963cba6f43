import { jsonService } from '../protocol/json-service.ts';
import type { RegionContext, Service } from '../service.ts';

/** The Free Tier API, for an account's plan. Source: `GetAccountPlanState` in the SDK's model of that API. */
export function createFreeTierService(context: RegionContext, plan: 'FREE' | 'PAID' = 'PAID'): Service {
  return jsonService({
    name: 'freetier',
    version: '1.0',
    context,
    operations: {
      GetAccountPlanState: () => ({
        accountId: context.account,
        accountPlanType: plan,
        accountPlanStatus: 'ACTIVE',
        accountPlanRemainingCredits: { amount: plan === 'FREE' ? 100 : 0, unit: 'USD' },
      }),
    },
  });
}
