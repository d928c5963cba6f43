import { DescribeInstancesCommand, GetConsoleOutputCommand, type Instance } from '@aws-sdk/client-ec2';
import { DescribeInstanceInformationCommand } from '@aws-sdk/client-ssm';
import { errorMessage } from '../../../lib/aws/errors.ts';
import type { Clock } from '../../../lib/base/clock.ts';
import { TAG } from '../../../lib/base/names.ts';
import type { Clients } from '../account.ts';
import { type RunNames, TRIAL_TAG } from '../names.ts';
import { runScript } from '../service/machines.ts';
import { EVIDENCE_SCRIPT, parseTopics, SCRIPT_TOPICS } from './script.ts';

export interface EvidenceSource {
  readonly names: RunNames;
  readonly clients: Pick<Clients, 'ec2' | 'ssm'>;
  readonly clock: Clock;
}

export interface MachineEvidence {
  readonly id: string;
  readonly imageId: string | undefined;
  /** One line with the machine's group, address and SSM agent. */
  readonly summary: string;
  /** The text for each of `TOPICS` that could be read. */
  readonly topics: ReadonlyMap<string, string>;
}

const CONSOLE = 'console';
const UNREADABLE = 'evidence that could not be read';
export const TOPICS = [CONSOLE, ...SCRIPT_TOPICS, UNREADABLE];

/** A console has hundreds of lines from a normal boot. */
const NOTABLE = /everswarm|docker|ssm.?agent|fail|error|panic|timed out|out of memory|emergency/i;
const LAST_CONSOLE_LINES = 5;

/** Reads the consoles of the run's machines, and asks each machine whose agent is online. @throws AWS's errors */
export async function readMachines(source: EvidenceSource): Promise<readonly MachineEvidence[]> {
  const instances = [...(await listInstances(source, TAG.cluster)), ...(await listInstances(source, TRIAL_TAG))];
  return (await Promise.all(instances.map((instance) => readMachine(source, instance)))).flat();
}

async function listInstances({ clients, names }: EvidenceSource, tag: string): Promise<readonly Instance[]> {
  const Filters = [
    { Name: `tag:${tag}`, Values: [names.cluster] },
    { Name: 'instance-state-name', Values: ['running', 'shutting-down', 'stopping', 'stopped'] },
  ];
  const { Reservations = [] } = await clients.ec2.send(new DescribeInstancesCommand({ Filters }));
  return Reservations.flatMap(({ Instances = [] }) => Instances);
}

async function readMachine(source: EvidenceSource, instance: Instance): Promise<readonly MachineEvidence[]> {
  const { InstanceId: id = '', ImageId: imageId, PrivateIpAddress = 'no address', State, Tags = [] } = instance;
  const errors: string[] = [];
  const noteError = (error: unknown) => void errors.push(errorMessage(error));
  const agent = await readAgent(source, id).catch(noteError);
  const isTrial = Tags.some(({ Key }) => Key === TRIAL_TAG);
  // The run crashes a trial machine on purpose once its agent has connected, and that console would mislead.
  if (isTrial && (agent?.status !== undefined || State?.Name !== 'running')) return [];
  const consoleText = await readConsole(source, id).catch(noteError);
  const canAnswer = agent?.status === 'Online' && State?.Name === 'running';
  const answer = canAnswer ? await runScript(source, id, EVIDENCE_SCRIPT).catch(noteError) : undefined;
  if (answer?.refusal !== undefined) errors.push(answer.refusal);
  const topics = new Map(parseTopics(answer?.output ?? ''));
  if (consoleText) topics.set(CONSOLE, consoleText);
  topics.set(UNREADABLE, errors.join('\n'));
  const group = isTrial ? 'trial machine' : Tags.find(({ Key }) => Key === TAG.group)?.Value;
  const age = Math.round((source.clock.now() - Number(instance.LaunchTime)) / 1000);
  const summary = `${group}, ${PrivateIpAddress}, ${State?.Name} ${age} s after its launch, SSM agent ${agent?.text ?? 'unknown'}`;
  return [{ id, imageId, summary, topics }];
}

async function readAgent({ clients }: EvidenceSource, id: string) {
  const { InstanceInformationList: [agent] = [] } = await clients.ssm.send(
    new DescribeInstanceInformationCommand({ Filters: [{ Key: 'InstanceIds', Values: [id] }] }),
  );
  const text = agent === undefined ? 'not registered' : `${agent.PingStatus}, version ${agent.AgentVersion}`;
  return { status: agent?.PingStatus, text };
}

async function readConsole({ clients }: EvidenceSource, InstanceId: string): Promise<string> {
  const { Output = '' } = await clients.ec2.send(new GetConsoleOutputCommand({ InstanceId, Latest: true }));
  const lines = Buffer.from(Output, 'base64').toString().trim().split('\n');
  return lines.filter((line, index) => NOTABLE.test(line) || index >= lines.length - LAST_CONSOLE_LINES).join('\n');
}
