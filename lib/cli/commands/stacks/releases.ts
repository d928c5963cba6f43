import { listReleases } from '../../../services/commands/list-releases.ts';
import { withSession } from '../../../services/swarm/session.ts';
import { readServices, unknownStack } from '../../../services/swarm/stack-state.ts';
import type { CommandDefinition } from '../../command.ts';
import { EXIT } from '../../exit-codes.ts';
import { print } from '../../terminal/output.ts';
import { releaseLines } from '../../views/services/releases-view.ts';

export const releases: CommandDefinition = {
  detail: [
    'A release is a `deploy`, `rollback`, `restart` or `scale` that has begun to change the stack.',
    'A + after the commit says that files had changed since it.',
  ],
  operands: [{ syntax: '[stack]', what: 'e.g. shop [all stacks]' }],
  examples: [{ line: 'releases shop', what: 'find the number for `everswarm rollback shop --to`' }],
  async run(context, given) {
    const [stack] = given.operands;
    const { operator } = await context.connect();
    const all = await withSession(operator, async (session) => {
      const found = await listReleases(session, stack);
      if (stack === undefined || found.length > 0) return found;
      const { services } = await readServices(session);
      if (!services.some((service) => service.stack === stack)) throw unknownStack(stack, services);
      return found;
    });
    const stacks = [...Map.groupBy(all, (release) => release.stack)].flatMap(([name, own]) => {
      const ways = own.filter(({ canReturn }) => canReturn);
      const good = ways.find(({ version }) => version === 'served') ?? ways[0];
      const back = good === undefined ? [] : [`  To return to one: everswarm rollback ${name} --to ${good.number}`];
      return ['', context.paint('strong', name), ...releaseLines(own, context), ...back];
    });
    const none = `${stack ?? 'The Swarm'} has no releases. \`everswarm deploy\` records one when it changes a stack.`;
    print(context, { data: all, lines: () => (all.length === 0 ? [none] : stacks.slice(1)) });
    return EXIT.done;
  },
};
