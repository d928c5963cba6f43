import { readFileSync } from 'node:fs';
import { App, Stack } from 'aws-cdk-lib';
import { addOutputs, parseSpec, SelfHealingSwarm } from 'everswarm';

const stack = new Stack(new App(), 'Shop', { suppressTemplateIndentation: true });
const swarm = new SelfHealingSwarm(stack, 'Swarm', { spec: parseSpec(readFileSync('swarm.yaml', 'utf8')) });
addOutputs(stack, swarm); // commands to paste: status, reconcile now, shell, docker
