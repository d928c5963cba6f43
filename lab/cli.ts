import { parseArgs } from 'node:util';
import { CdkError } from './cdk.ts';
import { backup } from './cli/backup.ts';
import { connect } from './cli/client.ts';
import { showAddresses } from './cli/console.ts';
import { deploy } from './cli/deploy.ts';
import { takeDown } from './cli/down.ts';
import { exportLines } from './cli/environment.ts';
import { HELP } from './cli/help.ts';
import { cut, freeze, kill, ps, shell, shellHere, stop } from './cli/instances.ts';
import { chat, confirm, mail } from './cli/messages.ts';
import { terminal } from './cli/output.ts';
import { printUse, up } from './cli/up.ts';
import { CommandError, UsageError } from './cli/usage-error.ts';
import { events, logs } from './cli/watch.ts';
import { DEFAULT_DOCKER, DockerReleaseError, dockerRelease } from './machines/image/recipe.ts';
import { checkLabName, LabNameError } from './machines/real/names.ts';
import { NoSuchMachineError } from './machines/real/shell.ts';
import { DEFAULT_PACE, PaceError, paceNamed } from './region/paces.ts';
import { DEFAULT_LAB_NAME, defaultStateDirectory } from './state.ts';
import { takeTurn } from './turns.ts';

/** @returns the exit code */
async function main(args: readonly string[]): Promise<number> {
  const { options, command, operands, rest } = parse(args);
  const { name } = options;
  if (options.help || command === 'help') {
    terminal.line(HELP);
    return 0;
  }
  checkLabName(name);
  const what = ([folder]: readonly string[]) => ({ name, folder, assembly: options.template, stack: options.stack });
  switch (command) {
    case 'up':
      expect(operands, 0, options.deploy ? 1 : 0, 'up takes a folder only with --deploy');
      await up(
        {
          name,
          port: port(options.port),
          simulated: options.simulated,
          docker: dockerRelease(options.docker),
          pace: paceNamed(options.pace),
        },
        terminal,
      );
      printUse((await connect(name)).state, terminal);
      if (options.deploy) await deploy(what(operands), terminal);
      return 0;
    case 'env':
      for (const line of exportLines((await connect(name)).state)) terminal.line(line);
      return 0;
    case 'deploy':
      expect(operands, 0, 1, 'deploy takes one folder with a swarm.yaml');
      await deploy(what(operands), terminal);
      return 0;
    case 'ps':
      await ps(name, terminal);
      return 0;
    case 'kill':
      expect(operands, 1, 100, 'kill takes one instance or more');
      await kill(name, operands, terminal);
      return 0;
    case 'freeze':
      expect(operands, 1, 1, 'freeze takes one instance');
      await freeze(name, operands[0] ?? '', terminal);
      return 0;
    case 'cut':
      expect(operands, 2, 2, 'cut takes one instance and a number of seconds');
      await cut(name, operands[0] ?? '', seconds(operands[1] ?? ''), terminal);
      return 0;
    case 'stop':
      expect(operands, 1, 1, 'stop takes one instance');
      await stop(name, operands[0] ?? '', terminal);
      return 0;
    case 'shell':
      expect(operands, 0, 1, 'shell takes at most one instance; a command comes after --');
      return operands[0] === undefined ? shellHere(name, rest) : shell(name, operands[0], rest, terminal);
    case 'backup':
      expect(operands, 0, 0, 'backup takes no operands');
      await backup(name, terminal);
      return 0;
    case 'logs':
      expect(operands, 1, 1, 'logs takes one function');
      await logs(name, operands[0] ?? '', options.follow, terminal);
      return 0;
    case 'events':
      await events(name, options.follow, terminal);
      return 0;
    case 'mail':
      expect(operands, 0, 0, 'mail takes no operands');
      await mail(name, options.follow, terminal);
      return 0;
    case 'confirm':
      expect(operands, 0, 0, 'confirm takes no operands');
      await confirm(name, terminal);
      return 0;
    case 'chat':
      expect(operands, 1, 1, 'chat takes the name of one secret');
      await chat(name, operands[0] ?? '', terminal);
      return 0;
    case 'console':
      await showAddresses(name, terminal);
      return 0;
    case 'down': {
      using _turn = await takeTurn(defaultStateDirectory(name), terminal.note);
      await takeDown(name, terminal);
      return 0;
    }
    default:
      throw new UsageError(`there is no command "${command}". See npm run lab -- --help`);
  }
}

function parse(args: readonly string[]) {
  // Everything after `--` is a command for a machine, so its options are not the lab's.
  const dashes = args.indexOf('--');
  const own = dashes === -1 ? args : args.slice(0, dashes);
  try {
    const { values, positionals } = parseArgs({
      args: [...own],
      allowPositionals: true,
      options: {
        name: { type: 'string', default: DEFAULT_LAB_NAME },
        port: { type: 'string', default: '4566' },
        simulated: { type: 'boolean', default: false },
        docker: { type: 'string', default: DEFAULT_DOCKER },
        pace: { type: 'string', default: DEFAULT_PACE },
        deploy: { type: 'boolean', default: false },
        template: { type: 'string' },
        stack: { type: 'string' },
        follow: { type: 'boolean', short: 'f', default: false },
        help: { type: 'boolean', short: 'h', default: false },
      },
    });
    const [command = 'up', ...operands] = positionals;
    return { options: values, command, operands, rest: dashes === -1 ? [] : args.slice(dashes + 1) };
  } catch (error) {
    throw new UsageError(`${error instanceof Error ? error.message : String(error)}. See npm run lab -- --help`);
  }
}

function expect(operands: readonly string[], least: number, most: number, message: string): void {
  if (operands.length < least || operands.length > most) {
    throw new UsageError(`${message}; given: ${operands.join(' ') || 'none'}`);
  }
}

function port(text: string): string {
  if (/^\d{1,5}$/.test(text) && Number(text) <= 65_535) return text;
  throw new UsageError(`--port is ${JSON.stringify(text)}. Use a number from 0 to 65535.`);
}

function seconds(text: string): number {
  if (/^\d{1,5}$/.test(text) && Number(text) > 0) return Number(text);
  throw new UsageError(`cut: the number of seconds is ${JSON.stringify(text)}. Use a whole number from 1 to 99999.`);
}

// `lab ps | head -1` closes the pipe early. That is not an error.
process.stdout.on('error', (error: NodeJS.ErrnoException) => {
  if (error.code !== 'EPIPE') throw error;
  process.exit(0);
});

const WRONG_USAGE = [UsageError, DockerReleaseError, PaceError];
const EXPECTED = [CommandError, LabNameError, NoSuchMachineError, CdkError];

try {
  process.exitCode = await main(process.argv.slice(2));
} catch (error) {
  if (WRONG_USAGE.some((kind) => error instanceof kind)) process.exitCode = 2;
  else if (EXPECTED.some((kind) => error instanceof kind)) process.exitCode = 1;
  else throw error;
  console.error(error instanceof Error ? error.message : String(error));
}
