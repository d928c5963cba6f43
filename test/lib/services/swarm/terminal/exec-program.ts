// The command line, for a container on the machine in the variable MACHINE. It needs no deployed cluster.
import { createAwsClients } from '../../../../../lib/aws/clients.ts';
import type { ClusterConnection } from '../../../../../lib/cli/command-context.ts';
import { runCli } from '../../../../../lib/cli/run.ts';
import { systemWorld } from '../../../../../lib/cli/system/system-world.ts';
import type { Operator } from '../../../../../lib/operate/operator.ts';
import { type ContainerRunner, executeInContainer } from '../../../../../lib/services/swarm/terminal/in-container.ts';

const cluster = { cluster: 'demo', aws: createAwsClients() };
const place = { machine: process.env['MACHINE'] ?? '', container: 'one' };
const containers: Partial<ContainerRunner> = {
  execute: (command, streams) => executeInContainer(cluster, { ...command, ...place }, streams),
};
const store: Partial<Operator['store']> = { inventory: async () => undefined };
const operator = { cluster: cluster.cluster, store } as Operator;
const connect = async () => ({ containers, operator }) as ClusterConnection;
process.exitCode = await runCli({ ...systemWorld('test'), connect }, process.argv.slice(2));
