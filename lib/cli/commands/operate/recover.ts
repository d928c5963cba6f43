import * as z from 'zod';
import { formatAge } from '../../../base/text/words.ts';
import {
  proposeRecovery,
  type RecoveryCandidate,
  type RecoveryProposal,
  requestRecovery,
  withdrawRecovery,
} from '../../../operate/recover.ts';
import { CliError } from '../../cli-error.ts';
import { type CommandDefinition, parseOptions } from '../../command.ts';
import type { CommandContext } from '../../command-context.ts';
import { EXIT } from '../../exit-codes.ts';
import { NO_TERMINAL, NOT_CONFIRMED } from '../../terminal/confirm.ts';
import { table, wrapAfterLead, wrapList } from '../../terminal/layout.ts';
import { print } from '../../terminal/output.ts';

const OPTIONS = z.object({
  survivor: z.string().optional(),
  confirm: z.string().optional(),
  undo: z.boolean().default(false),
});

export const recover: CommandDefinition = {
  detail: [
    'Use it when `everswarm status` names it: after most managers have lost their volumes, or their Swarm ' +
      'certificates have expired. If only their machines are gone, the controller replaces them.',
    "It terminates the other managers' machines. Changes that only those managers had are lost.",
    'It refuses to run while there is a quorum. To confirm, you type the id of the Swarm.',
  ],
  options: [
    { flags: '--survivor <address>', what: 'the manager whose state to keep [the one with the newest state]' },
    { flags: '--confirm <id>', what: 'the id of the Swarm, to confirm without a question' },
    { flags: '--undo', what: 'withdraw the request, while no other manager was given up' },
  ],
  examples: [
    { line: 'rescue recover', what: 'propose the manager with the newest state, and ask' },
    { line: 'rescue recover --survivor 10.42.1.10', what: 'keep the state of this manager' },
    { line: 'rescue recover --undo', what: 'let the controller repair the old Swarm instead' },
  ],
  async run(context, args) {
    const { survivor, confirm, undo } = parseOptions(args, OPTIONS);
    const { operator } = await context.connect();
    if (undo) {
      const withdrawn = await withdrawRecovery(operator);
      print(context, {
        data: withdrawn,
        lines: () => [`Withdrew the recovery from ${withdrawn.survivor}. No state was deleted.`],
      });
      return EXIT.done;
    }
    const proposal = await proposeRecovery(operator, survivor);
    const { terminal, format } = context;
    if (format === 'table') for (const line of recoveryPlanLines(context, proposal)) terminal.out(line);
    const typed = confirm ?? (await terminal.ask(`To continue, type the id of the Swarm (${proposal.clusterId}): `));
    if (typed === undefined) {
      const remedy = `Add --confirm ${proposal.clusterId} to confirm without a question.`;
      throw new CliError(EXIT.unconfirmed, `${NO_TERMINAL}. ${NOT_CONFIRMED}`, remedy);
    }
    if (typed.trim() === '') throw new CliError(EXIT.unconfirmed, NOT_CONFIRMED);
    const recovery = await requestRecovery(operator, proposal, typed);
    print(context, {
      data: { cluster: operator.cluster, recovery, proposal },
      lines: () => ['Started the recovery. Follow it with `everswarm status --watch`.'],
    });
    return EXIT.done;
  },
};

/** A general warning about local volumes, because no manager can list the actual volumes without a quorum. */
const LOCAL_VOLUMES_WARNING =
  'They lose their local volumes too, and services with such a volume begin empty. ' +
  'Volumes with a disk (`everswarm volumes`) keep their data.';

function recoveryPlanLines(
  { paint, terminal, world }: CommandContext,
  { survivor, candidates, givenUp, cause, warnings }: RecoveryProposal,
): readonly string[] {
  const { columns } = terminal;
  const now = world.clock.now();
  const rows = candidates.map((candidate) => candidateRow(candidate, survivor, now));
  return [
    ...(cause === undefined ? [] : wrapAfterLead('', `${cause} This recovery issues new certificates.`, columns)),
    ...wrapAfterLead('', `The new Swarm starts from the state of ${survivor}.`, columns),
    '',
    ...table(['ADDRESS', 'INSTANCE', 'LOG INDEX', 'WRITTEN', ''], rows, '  '),
    '',
    ...wrapAfterLead(
      '',
      `Managers that lose their state and get new machines: ${givenUp.join(', ') || 'none'}.`,
      columns,
    ),
    ...(givenUp.length === 0 ? [] : wrapAfterLead('', LOCAL_VOLUMES_WARNING, columns)),
    ...(warnings.length === 0 ? [] : ['', paint('bad', 'Reasons not to do it')]),
    ...wrapList(
      warnings.map((text) => ({ lead: paint('bad', '!'), text })),
      columns,
    ),
    '',
  ];
}

function candidateRow(
  { logicalId, instanceId, raftAge }: RecoveryCandidate,
  survivor: string,
  now: number,
): readonly string[] {
  const written = raftAge === undefined ? 'unknown' : `${formatAge(now - raftAge.writtenAt)} ago`;
  const index = raftAge === undefined ? 'unknown' : String(raftAge.index);
  return [logicalId, instanceId, index, written, logicalId === survivor ? '← survivor' : ''];
}
