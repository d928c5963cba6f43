import { passToDocker } from '../../../services/commands/pass-to-docker.ts';
import { MAX_DOCKER_SECONDS } from '../../../services/swarm/manager.ts';
import { CliError } from '../../cli-error.ts';
import type { CommandDefinition } from '../../command.ts';
import { EXIT } from '../../exit-codes.ts';
import { print } from '../../terminal/output.ts';

export const docker: CommandDefinition = {
  detail: [
    `It passes standard input, and prints the output when the command ends. That may take ${MAX_DOCKER_SECONDS} s.`,
    'Files on this computer are not on the manager. For a command in a container, use `everswarm exec` or ' +
      '`everswarm run`. They have a terminal, and find the machine.',
  ],
  operands: [{ syntax: '<words...>', what: 'what you would type after `docker`', isCommand: true }],
  examples: [
    { line: 'docker service ls', what: 'list the services' },
    { line: 'docker service inspect guestbook_web', what: 'show all settings of a service' },
    { line: 'docker secret create token - < token.txt', what: 'the secret travels encrypted' },
  ],
  async run(context, args) {
    const { operator } = await context.connect();
    const input = await context.world.readInput();
    const { exitCode, stdout, stderr, notes } = await passToDocker(operator, args.operands, input);
    for (const line of splitLines(stderr)) context.terminal.note(line);
    print(context, { data: { exitCode, stdout, stderr }, lines: () => splitLines(stdout) });
    for (const note of notes) context.terminal.note(`note: ${note}`);
    if (exitCode === undefined) {
      const remedy =
        'For longer commands, use `everswarm exec` in a container, and `everswarm machine shell` on a machine.';
      throw new CliError(EXIT.failed, `the command was stopped after ${MAX_DOCKER_SECONDS} s`, remedy);
    }
    if (exitCode === 0) return EXIT.done;
    if (IN_CONTAINERS.has(args.operands[0] ?? '')) context.terminal.note(ONLY_THIS_MANAGER);
    return EXIT.failed;
  },
};

const IN_CONTAINERS: ReadonlySet<string> = new Set(['exec', 'attach']);
const ONLY_THIS_MANAGER = 'note: this finds containers of one manager only; `everswarm exec <service>` finds them all';

function splitLines(text: string): readonly string[] {
  return text === '' ? [] : text.replace(/\n$/, '').split('\n');
}
