import { readAccountPlan } from '../../lib/aws/account.ts';
import { isAwsError } from '../../lib/aws/errors.ts';
import { CliError } from '../../lib/cli/cli-error.ts';
import { EXIT } from '../../lib/cli/exit-codes.ts';
import type { Account } from '../../lib/cli/init/account/account.ts';
import { type AccountFinding, BOOTSTRAP, FORBIDDEN_REGION } from '../../lib/cli/init/account/finding.ts';
import type { Clients } from './account.ts';
import { FREE_PLAN_TYPES, type MachineType } from './announcement.ts';
import { smallCluster } from './cluster/spec.ts';
import type { RunNames } from './names.ts';

/** The run has its own bootstrap stack, chooses its own zones, and ends long before a free plan does. */
const IRRELEVANT_CHECKS = [BOOTSTRAP, 'machines', 'plan'];

interface PlannedRun {
  readonly names: RunNames;
  readonly type: MachineType;
  readonly clients: Pick<Clients, 'freeTier'>;
}

/**
 * Checks the account as `everswarm init` does. A check that AWS doesn't answer is only a note.
 * @param account or the reason why the account can't be read
 */
export async function checkAccount(account: Account | string, run: PlannedRun): Promise<readonly AccountFinding[]> {
  if (typeof account === 'string') return [{ check: 'quotas', state: 'note', text: `not checked, because ${account}` }];
  const findings = await account.check(smallCluster(run.names.cluster, run.type, '1'));
  const relevant = findings.filter(({ check }) => !IRRELEVANT_CHECKS.includes(check));
  return [...relevant.map(adaptToRun), ...(await checkPlan(run))];
}

/** @throws CliError if a check has shown that the run would fail */
export function refuseUnreadyAccount(findings: readonly AccountFinding[]): void {
  if (findings.every(({ state }) => state !== 'problem')) return;
  throw new CliError(
    EXIT.failed,
    'the account is not ready for the run, so nothing was created',
    'Fix each ✗, or see `npm run verify:aws -- --help` for another Region or a smaller instance type.',
  );
}

/** The advice of `init` is about the user's own `swarm.yaml` and `cdk.json`, which a run doesn't have. */
function adaptToRun(finding: AccountFinding): AccountFinding {
  const { check, quota, ebsKey } = finding;
  if (quota !== undefined) {
    // The run always reaches the peak. A trial machine uses the room that the worker's successor needs later.
    const { peak, free } = quota;
    return peak <= free
      ? { check, state: 'ok', text: `${peak} needed, ${free} free` }
      : { ...finding, state: 'problem', text: `${peak} needed, but only ${free} free. Ask for more:` };
  }
  if (ebsKey !== undefined) {
    return { ...finding, text: 'the account encrypts volumes with its own key, whose policy must allow the cluster:' };
  }
  if (check === 'balancer') {
    return {
      check,
      state: 'note',
      text: "AWS may refuse a new account's first load balancer until you ask AWS Support",
    };
  }
  if (check !== FORBIDDEN_REGION) return finding;
  return { ...finding, text: finding.text.replace('everswarm init', 'npm run verify:aws') };
}

async function checkPlan({ type, clients }: PlannedRun): Promise<readonly AccountFinding[]> {
  if (FREE_PLAN_TYPES.includes(type)) return [];
  const plan = await readAccountPlan(clients.freeTier).catch((error: unknown) =>
    isAwsError(error) ? undefined : Promise.reject(error),
  );
  const limit = `AWS's free plan has no ${type}`;
  if (plan === undefined) return [{ check: 'plan', state: 'note', text: `unknown. ${limit}` }];
  if (!plan.isFree) return [];
  const text = `${limit}. Use --instance-type ${FREE_PLAN_TYPES.join(' or ')}, or upgrade the plan:`;
  return [
    { check: 'plan', state: 'problem', text, command: 'aws freetier upgrade-account-plan --account-plan-type PAID' },
  ];
}
