import * as z from 'zod';
import { proposeSpec } from '../../../operate/change/proposal.ts';
import { type CommandDefinition, parseOptions } from '../../command.ts';
import { ASK_OPTION } from '../inspect/status.ts';
import { applyProposal, FOLLOW, FOLLOW_OPTIONS } from './carry-out.ts';
import { DEFAULT_FILE, FILE_OPTION, readProposedSpecFile } from './read-spec-file.ts';

const OPTIONS = FOLLOW.extend({ ask: z.boolean(), file: z.string().default(DEFAULT_FILE) });

export const apply: CommandDefinition = {
  detail: [
    'It shows the plan and asks before it stores the spec. If another person changed the spec meanwhile, it stops.',
    'It refuses changes of groups, addresses and the network, because only `npx cdk deploy` can make them.',
    'The next `cdk deploy` applies its own file again, so make the same change there.',
  ],
  options: [FILE_OPTION, ASK_OPTION, ...FOLLOW_OPTIONS],
  changes: true,
  examples: [
    { line: 'cluster apply', what: 'apply swarm.yaml from this directory' },
    { line: 'cluster apply -f prod.yaml --yes', what: 'apply another file without a question' },
    { line: 'cluster apply --no-wait', what: 'return as soon as the spec is stored' },
  ],
  async run(context, args) {
    const { ask, file, ...follow } = parseOptions(args, OPTIONS);
    const declared = await readProposedSpecFile(context, file);
    const connection = await context.connect();
    const proposal = await proposeSpec(connection.operator, declared, { ask });
    // A warning may say why an edited file changes nothing.
    if (!proposal.changed) for (const warning of proposal.warnings ?? []) context.terminal.note(`warning: ${warning}`);
    return applyProposal(context, connection, proposal, follow);
  },
};
