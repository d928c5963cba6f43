import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { type CheckName, Findings, StepError } from '../../../scripts/verify-aws/findings.ts';
import { type Checking, type Conditions, runChecks, runStep } from '../../../scripts/verify-aws/needs.ts';
import { commandError, type Rights } from '../../../scripts/verify-aws/project/command-line.ts';
import { runStepWithPolicies } from '../../../scripts/verify-aws/project/policies.ts';
import { awsError } from '../../support/fake-aws.ts';
import { rowsOf } from './rows.ts';

const succeed = async () => 'fine';
const fail = () => Promise.reject(new StepError('broken'));

function createRun(conditions: Partial<Conditions> = {}): Checking {
  return {
    findings: new Findings(),
    clock: { now: () => 0, monotonic: () => 0, sleep: async () => {} },
    tell: () => {},
    signal: new AbortController().signal,
    conditions: { whole: succeed, manager: succeed, database: succeed, ...conditions },
  };
}

const STAGES: readonly (readonly CheckName[])[] = [
  ['plain-deploy', 'published-port', 'session-document', 'exec-input'],
  ['rule-hosts', 'balancer-name', 'drained-manager', 'registered-target'],
  ['deploy-policy', 'first-deploy', 'next-deploy', 'restore', 'service-role'],
  ['leader-repair', 'managers-repair', 'volume-kept', 'worker-repair'],
  ['stack-update', 'rollout', 'volume-grown', 'volume-deleted'],
];

describe('npm run verify:aws, after a failure', () => {
  const skips: readonly (readonly [CheckName, readonly CheckName[]])[] = [
    ['session-document', ['exec-input', 'next-deploy', 'restore', 'service-role']],
    ['balancer-name', ['drained-manager']],
    ['published-port', ['balancer-name', 'drained-manager', 'next-deploy', 'restore']],
    ['leader-repair', []],
  ];
  for (const [broken, skipped] of skips) {
    it(`skips only what needs ${broken}, and names it`, async () => {
      const run = createRun();
      for (const name of STAGES.flat()) await runStep(run, name, name === broken ? fail : succeed);
      const expected = skipped.map((name) => [name, `skipped: it needs \`${broken}\`, which failed`]);
      assert.deepEqual([...run.findings.skipped], expected);
    });
  }

  it("terminates no machine of a cluster that isn't whole, but still updates the stack", async () => {
    const run = createRun({ whole: fail });
    await runStep(run, 'worker-repair', succeed);
    await runStep(run, 'stack-update', succeed);
    assert.deepEqual([...run.findings.checks.keys()], ['stack-update']);
    assert.equal(run.findings.skipped.get('worker-repair'), 'skipped: it needs a whole cluster');
    assert.match(run.findings.problems.join(), /a whole cluster.*broken/);
  });

  it('puts an unexpected error into the open row, and lets evidence be collected', async () => {
    const failures: string[] = [];
    const findings = new Findings({ afterFailure: async (what) => void failures.push(what) });
    const run = { ...createRun(), findings };
    await runStep(run, 'stack-update', () => Promise.reject(new TypeError('a bug')));
    await runChecks(run, ['rule-hosts'], () => Promise.reject(awsError('TooManyRules')));
    assert.match(rowsOf(findings), /^stack-update false: a bug\nrule-hosts false: TooManyRules/);
    assert.deepEqual(failures, ['stack-update', 'rule-hosts']);
  });

  it('still ends at Ctrl-C', async () => {
    const run = { ...createRun(), signal: AbortSignal.abort(new Error('interrupted')) };
    const step = runStep(run, 'stack-update', () => Promise.reject(new Error('aborted')));
    await assert.rejects(step, /interrupted/);
  });
});

describe("npm run verify:aws, with one of the cluster's policies", () => {
  /** Runs a deployment that fails with these outputs, and then a check that needs the deployment. */
  async function deploy(outputs: Partial<Record<Rights, string>>) {
    const run = createRun();
    const tried: Rights[] = [];
    await runStepWithPolicies(run, 'first-deploy', (withPolicy) =>
      withPolicy('deploy', async (rights) => {
        tried.push(rights);
        if (outputs[rights] !== undefined) throw commandError(['deploy'], 1, outputs[rights]);
        return 'deployed';
      }),
    );
    await runStep(run, 'volume-grown', succeed);
    return { tried, rows: rowsOf(run.findings) };
  }
  const denial = `not authorized to perform: ecr:PutImage${'\nmore output'.repeat(20)}`;

  it("fails the row with the denial, and continues with the caller's rights", async () => {
    const { tried, rows } = await deploy({ deploy: denial });
    assert.deepEqual(tried, ['deploy', 'caller']);
    assert.match(rows, /^first-deploy false: .*ecr:PutImage.*the step works: deployed\nvolume-grown true/);
  });

  it('reports both errors if the repetition fails too', async () => {
    const { rows } = await deploy({ deploy: denial, caller: 'no space left' });
    assert.match(rows, /^first-deploy false: .*ecr:PutImage.*fails too.*no space left$/);
  });

  it("doesn't repeat a command that has failed for another reason", async () => {
    assert.deepEqual((await deploy({ deploy: 'no space left' })).tried, ['deploy']);
  });
});
