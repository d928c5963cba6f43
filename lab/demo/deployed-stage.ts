import { fileURLToPath } from 'node:url';
import { readSpec } from '../../lib/spec/flavors/read-spec.ts';
import { declaredLogicalIds, declaredSizes } from '../../lib/spec/groups/groups.ts';
import { connect } from '../cli/client.ts';
import { LAB_CREDENTIALS } from '../cli/credentials.ts';
import { createClients } from '../cloudformation/clients.ts';
import { bootstrap, deployStack, resourceEvent } from '../deploy-stack.ts';
import { LAB_REGION } from '../lab.ts';
import { type Synthesis, synthesise } from '../synthesise.ts';
import type { Progress } from './progress.ts';
import { Stage } from './stage.ts';

export const DEFAULT_SPEC = fileURLToPath(new URL('../../swarm.yaml', import.meta.url));

/** Synthesises this project's app and deploys it into a running lab with the CDK's command line. @throws CdkError */
export async function deployedStage(name: string, progress: Progress, synthesis: Synthesis = {}): Promise<Stage> {
  const { endpoint } = (await connect(name)).state;
  const [assembly] = await progress.during(
    'cdk synth and cdk bootstrap',
    Promise.all([synthesise(synthesis), bootstrap(endpoint, () => {})]),
  );

  let [done, last] = [0, 'publishing the functions'];
  const onLine = (line: string): void => {
    const event = resourceEvent(line);
    if (event?.status === 'CREATE_IN_PROGRESS') last = event.type;
    done = Math.max(done, event?.done ?? 0);
  };
  const outputs = await progress.during(
    'cdk deploy',
    deployStack({ endpoint, assembly, onLine }),
    () => `${done} resources created; ${last.startsWith('Custom::') ? 'the controller is launching machines' : last}`,
  );
  progress.say(`created ${done - 1} resources, and the controller reports a whole cluster`);
  return await stageOf(name, synthesis.spec ?? DEFAULT_SPEC, outputs);
}

/** The cluster in a running lab, from the file of its spec and the outputs of its stack. */
export async function stageOf(name: string, file: string, outputs: Readonly<Record<string, string>>): Promise<Stage> {
  const [lab, spec] = await Promise.all([connect(name), readSpec(file)]);
  const clients = createClients({
    region: lab.state.region ?? LAB_REGION.region,
    endpoint: lab.state.endpoint,
    credentials: LAB_CREDENTIALS,
  });
  const logicalIds = declaredLogicalIds(spec);
  const fixedWorkers = logicalIds.filter(({ group }) => group === 'workers').length;
  const workers = declaredSizes(spec).reduce((sum, { size }) => sum + size, fixedWorkers);
  const deployed = {
    cluster: spec.cluster,
    table: required(outputs, 'TableName'),
    reconcileFunction: required(outputs, 'ReconcileFunctionName'),
  };
  return new Stage(lab, clients, deployed, { managers: logicalIds.length - fixedWorkers, workers });
}

function required(outputs: Readonly<Record<string, string>>, name: string): string {
  const value = outputs[name];
  if (value !== undefined) return value;
  throw new Error(`The stack has no output ${name}, only ${Object.keys(outputs).join(', ')}.`);
}
