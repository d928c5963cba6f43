import { errorMessage } from '../../../lib/aws/errors.ts';
import type { Account } from '../account.ts';
import { checkRules } from '../balancer/rules.ts';
import { readCreated } from '../created.ts';
import { openCluster } from '../evidence/cluster.ts';
import { CHECKS, type CheckName, StepError } from '../findings.ts';
import { runTrials } from '../trials/run-trials.ts';
import type { Trials } from '../trials/trial-machine.ts';
import { checkWithoutMachines, type Measuring } from './measure.ts';

interface FailedStack extends Pick<Measuring, 'names' | 'clients' | 'clock' | 'findings' | 'tell'> {
  readonly account: Account;
}

/** Checks what needs no machine of the cluster. Never rejects, so that the report keeps the deployment's own error. */
export async function measureFailedStack(stack: FailedStack): Promise<void> {
  const { findings, tell } = stack;
  tell('continuing with the checks that need no machine of the cluster');
  const noteError = (what: string) => (error: unknown) =>
    void findings.problems.push(`${what}: ${errorMessage(error)}`);
  const status = await openCluster(stack)
    .then(({ store }) => store.status())
    .catch(noteError("the controller's status"));
  const hasControllerRun = status !== undefined;
  await checkWithoutMachines(stack, { hasControllerRun }).catch(noteError('the checks without machines'));
  await checkRulesIfCreated(stack).catch(noteError("the load balancer's rules"));
  await prepareTrials(stack)
    .then((trials) => runTrials(trials, findings, tell))
    .catch(noteError('the trial machines'));
  for (const name of Object.keys(CHECKS) as CheckName[]) {
    const isOpen = !findings.checks.has(name) && !findings.skipped.has(name) && name !== 'leftovers';
    if (isOpen) findings.skipped.set(name, 'skipped: the deployment failed');
  }
}

async function checkRulesIfCreated(stack: FailedStack): Promise<void> {
  const operator = await openCluster(stack);
  const ingress = (await operator.store.load()).committed?.deployment.ingress;
  if (ingress) await checkRules({ operator, clients: stack.clients, ingress }, stack.findings);
}

/** A failed stack has no outputs, so this finds the resources of `app.ts` in the stack's events. */
async function prepareTrials(stack: FailedStack): Promise<Trials> {
  const { names, clients, clock, account } = stack;
  const { committed } = await (await openCluster(stack)).store.load();
  if (committed === undefined) throw new StepError('the deployment failed before it chose an AMI');
  const created = await readCreated(clients.cloudformation, names);
  const idOf = (type: string, name: string): string => {
    const [id] = created(type, name);
    if (id === undefined) throw new StepError(`the deployment failed before it created ${name}`);
    return id;
  };
  const [, partition] = account.caller.split(':');
  const profile = idOf('AWS::IAM::InstanceProfile', 'TrialProfile');
  const outputs = {
    TrialProfileArn: `arn:${partition}:iam::${account.id}:instance-profile/${profile}`,
    TrialSecurityGroupId: idOf('AWS::EC2::SecurityGroup', 'TrialGroup'),
    TrialQueueUrl: idOf('AWS::SQS::Queue', 'TrialEvents'),
  };
  return { clients, clock, committed, outputs, healthy: undefined };
}
