import { App, Stack } from 'aws-cdk-lib';
import { addOutputs, readSpec, SelfHealingSwarm } from 'everswarm';

const stack = new Stack(new App(), 'Solo', { suppressTemplateIndentation: true });
const swarm = new SelfHealingSwarm(stack, 'Swarm', { spec: await readSpec('swarm.yaml') });
addOutputs(stack, swarm); // PublicAddress is the address for your DNS record
