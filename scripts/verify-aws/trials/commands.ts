import {
  DescribeInstanceInformationCommand,
  GetCommandInvocationCommand,
  type GetCommandInvocationResult,
  SendCommandCommand,
} from '@aws-sdk/client-ssm';
import { errorCode } from '../../../lib/aws/errors.ts';
import type { Clients } from '../account.ts';
import { untilTrue } from '../until.ts';
import type { Trials } from './trial-machine.ts';

/** Who sends commands. */
interface Caller {
  readonly clients: Pick<Clients, 'ssm'>;
}

/** So many bytes at the start of a volume tell the boot script whether it is blank. */
export const SAMPLE = 4 * 1024 * 1024;

/** What a trial machine runs. Simulated machines know these lines (`lab/machines/simulated/shell/script.ts`). */
export const SCRIPT = {
  uptime: ['cat /proc/uptime'],
  /** Prints how many of the volume's first bytes are not zeros, and their compressed size. Fails without the device. */
  sample(volumeId: string) {
    const device = `/dev/disk/by-id/nvme-Amazon_Elastic_Block_Store_${volumeId.replace('-', '')}`;
    const read = `head -c ${SAMPLE} ${device}`;
    return [`test -b ${device} && ${read} | tr -d '\\000' | wc -c && ${read} | gzip -1 | wc -c`];
  },
  crash: (id: string) => ['sysctl -qw kernel.panic=0', sysrq(id, 'c')],
  powerOff: (id: string) => [sysrq(id, 'o')],
} as const;

/**
 * Runs only on the EC2 instance itself. The lab's real machines are namespaces, where it would crash the computer.
 * Source: EC2 User Guide, "Detect whether a host is an EC2 instance": Nitro instances have their id in this file.
 */
function sysrq(id: string, key: 'c' | 'o'): string {
  return `grep -qx ${id} /sys/devices/virtual/dmi/id/board_asset_tag && echo ${key} > /proc/sysrq-trigger`;
}

/** Whether Systems Manager reports the agent as online. */
export async function isOnline({ clients }: Trials, id: string): Promise<boolean> {
  const { InstanceInformationList = [] } = await clients.ssm.send(
    new DescribeInstanceInformationCommand({ Filters: [{ Key: 'InstanceIds', Values: [id] }] }),
  );
  return InstanceInformationList[0]?.PingStatus === 'Online';
}

/** An agent that has not connected by then sleeps for up to half an hour, and nothing restarts it on a trial machine. */
const AGENT_SECONDS = 5 * 60;

export async function untilOnline(trials: Trials, id: string): Promise<void> {
  await untilTrue(trials.clock, { what: `the agent of ${id} is online`, seconds: AGENT_SECONDS }, () =>
    isOnline(trials, id),
  );
}

/** Sends a script without waiting for its end. @returns the command's id */
export async function send(
  { clients }: Caller,
  ids: string | readonly string[],
  commands: readonly string[],
): Promise<string> {
  const { Command } = await clients.ssm.send(
    new SendCommandCommand({
      DocumentName: 'AWS-RunShellScript',
      InstanceIds: [ids].flat(),
      // As the controller does.
      MaxErrors: '100%',
      Parameters: { commands: [...commands] },
    }),
  );
  return Command?.CommandId ?? '';
}

/** `undefined` while Systems Manager doesn't find the command. */
export async function resultOf(
  { clients }: Caller,
  id: string,
  command: string,
): Promise<GetCommandInvocationResult | undefined> {
  try {
    return await clients.ssm.send(new GetCommandInvocationCommand({ CommandId: command, InstanceId: id }));
  } catch (error) {
    if (errorCode(error) === 'InvocationDoesNotExist') return undefined;
    throw error;
  }
}
