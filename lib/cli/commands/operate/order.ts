import * as z from 'zod';
import type { MachineOrder } from '../../../cluster/records.ts';
import {
  addImpact,
  giveOrder,
  type OrderProposal,
  type ProposedOutage,
  proposeDrain,
  proposeReplacement,
  withdrawOrder,
} from '../../../operate/machine-orders.ts';
import { listServicesBrokenBeforeOutage } from '../../../operate/outage-progress.ts';
import { type CommandDefinition, parseOptions, requiredOperand, type TypedArguments } from '../../command.ts';
import type { ClusterConnection, CommandContext } from '../../command-context.ts';
import { EXIT, type ExitCode } from '../../exit-codes.ts';
import { confirm } from '../../terminal/confirm.ts';
import { wrapAfterLead } from '../../terminal/layout.ts';
import { print, printNotes, printWarnings } from '../../terminal/output.ts';
import { REASON, REASON_OPTION } from '../change/rollout.ts';
import { followOutage } from './follow-outage.ts';

const NODE = {
  syntax: '<node>',
  what: 'its address, instance id or node id, or the start of one',
} as const;
const UNDO_OPTION = { flags: '--undo', what: 'withdraw the order' } as const;
const FORCE_OPTION = {
  flags: '--force',
  what: 'continue even if a service could not start again, because its image is gone or EC2 denies launches',
} as const;
const OPTIONS = REASON.extend({ undo: z.boolean().default(false), force: z.boolean().default(false) });

interface MachineRequestKind {
  readonly what: MachineOrder['what'];
  readonly propose: typeof proposeDrain;
  question(proposal: OrderProposal): string;
  /**
   * The rest of the sentence that confirms a stored request to drain or replace a machine. It is printed after the
   * instance ID, as in `i-0ed5… will be drained`.
   */
  readonly ordered: string;
}

const REPLACE: MachineRequestKind = {
  what: 'replace',
  propose: proposeReplacement,
  question({ instanceId, machine, outage }) {
    if (outage !== undefined) return `Accept the outage, and replace ${instanceId} with a new ${outage.instanceType}?`;
    return machine.logicalId === undefined
      ? `Replace ${instanceId} with a new machine in ${machine.group}?`
      : `Replace ${instanceId} with a new machine at ${machine.logicalId}, on the same volume?`;
  },
  ordered: 'will be replaced as soon as the rollout rules allow. Follow it with `everswarm cluster events --follow`.',
};

const DRAIN: MachineRequestKind = {
  what: 'drain',
  propose: proposeDrain,
  question: ({ instanceId, machine }) => `Drain ${machine.logicalId ?? instanceId}? Its tasks move to other nodes.`,
  ordered: 'will be drained, and stays drained until `everswarm machine drain --undo`.',
};

export const replace: CommandDefinition = {
  detail: [
    'The controller follows the rules of a rollout. It drains the machine first.',
    'It replaces a manager only while all others are healthy. The new machine keeps the address and the volume.',
    'Replacing the only manager is an outage. The command asks whether you accept it. In a terminal, it then waits ' +
      'until the services are back.',
  ],
  operands: [NODE],
  options: [REASON_OPTION, FORCE_OPTION, UNDO_OPTION],
  changes: true,
  examples: [
    { line: 'machine replace 10.42.1.10 -r "retirement notice"', what: 'replace a manager' },
    { line: 'machine replace i-0ed5', what: 'replace the machine whose id starts like this' },
  ],
  run: (context, args) => requestMachineChange(context, args, REPLACE),
};

export const drain: CommandDefinition = {
  detail: [
    'The node stays drained until `everswarm machine drain --undo`.',
    'The controller never ends a drain that you started with `docker node update`.',
  ],
  operands: [NODE],
  options: [REASON_OPTION, FORCE_OPTION, UNDO_OPTION],
  changes: true,
  examples: [
    { line: 'machine drain 10.42.0.170', what: 'drain a node before you work on it' },
    { line: 'machine drain 10.42.0.170 --undo', what: 'let it take tasks again' },
  ],
  run: (context, args) => requestMachineChange(context, args, DRAIN),
};

async function requestMachineChange(
  context: CommandContext,
  args: TypedArguments,
  requestKind: MachineRequestKind,
): Promise<ExitCode> {
  const name = requiredOperand(args);
  const { reason, undo, force } = parseOptions(args, OPTIONS);
  const connection = await context.connect();
  if (undo) return withdraw(context, connection, name, requestKind.what);
  const { operator } = connection;
  const { terminal, paint } = context;
  const proposal = await addImpact(operator, { ...(await requestKind.propose(operator, name)), isForced: force });
  const { outage } = proposal;
  if (outage?.isOtherProcessor === true) {
    const { refuseOtherProcessor } = await import('../../../services/build/other-processor.ts');
    await refuseOtherProcessor(connection, outage.instanceType);
  }
  printWarnings(context, [...proposal.warnings, ...(outage === undefined ? [] : [OUTAGE])]);
  printNotes(context, outage === undefined ? [] : outageNotes(outage));
  await confirm(context, requestKind.question(proposal));
  const isFollowed = outage !== undefined && terminal.columns !== undefined && context.format === 'table';
  const broken = isFollowed ? await listServicesBrokenBeforeOutage(operator, proposal.situation) : [];
  const storedRequest = await giveOrder(operator, proposal, reason);
  if (isFollowed) return followOutage(context, operator, { ...outage, instanceId: proposal.instanceId, broken });
  print(context, {
    data: storedRequest,
    lines: () =>
      wrapAfterLead('', `${paint('strong', storedRequest.instanceId)} ${requestKind.ordered}`, terminal.columns),
  });
  return EXIT.done;
}

const OUTAGE = 'this is the only manager, so this is an outage: its services and all URLs are down for some minutes.';

function outageNotes({ isNew, hasWayBack, pausedGroup }: ProposedOutage): readonly string[] {
  const failure = hasWayBack
    ? 'If the new machine fails, the last good configuration comes back.'
    : 'If the new machine fails, there is no other configuration to return to.';
  const resume = `To get the configuration in swarm.yaml instead, first run \`everswarm cluster rollout resume ${pausedGroup}\`.`;
  return [
    `the new machine gets ${isNew ? 'the new' : 'the same'} configuration, and keeps the address and the volumes. ` +
      `The controller first checks that it can launch, and takes a snapshot. ${failure}`,
    ...(pausedGroup === undefined ? [] : [`the rollout is paused, so it gets the last good configuration. ${resume}`]),
    ...(isNew || pausedGroup !== undefined ? [] : ['if you have changed swarm.yaml, run `npx cdk deploy` first.']),
  ];
}

async function withdraw(
  context: CommandContext,
  { operator }: ClusterConnection,
  name: string,
  what: MachineOrder['what'],
): Promise<ExitCode> {
  await confirm(context, `Withdraw the order to ${what} ${name}?`);
  const withdrawn = await withdrawOrder(operator, name, what);
  print(context, {
    data: withdrawn,
    lines: () => [
      `Withdrew the order to ${what} ${withdrawn.instanceId}. ${withdrawn.by} had given it: ${withdrawn.reason}.`,
    ],
  });
  return EXIT.done;
}
