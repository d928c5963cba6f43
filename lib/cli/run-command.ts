import { z } from 'zod';
import { CliError } from './cli-error.ts';
import { type CommandDefinition, optionsOf, type TypedArguments } from './command.ts';
import type { CliWorld, ClusterLocation, CommandContext, Connection } from './command-context.ts';
import { EXIT, type ExitCode } from './exit-codes.ts';
import { explain } from './explain.ts';
import { projectCluster } from './init/cdk-settings.ts';
import { wrapAfterLead } from './terminal/layout.ts';
import { painter } from './terminal/style.ts';
import { FORMATS } from './terminal/terminal.ts';

const GLOBALS = z.object({
  cluster: z.string().optional(),
  output: z.enum(FORMATS).default('table'),
  region: z.string().optional(),
  profile: z.string().optional(),
  yes: z.boolean().default(false),
});

/** Runs the command that the parser has chosen, prints its error, and returns its exit code. */
export async function runCommand(world: CliWorld, command: CommandDefinition, typed: TypedArguments): Promise<number> {
  try {
    return await command.run(contextOf(world, typed), typed);
  } catch (error) {
    const code = printError(world, error);
    return command.failure ?? code;
  }
}

function contextOf(world: CliWorld, given: TypedArguments): CommandContext {
  const { output, yes, ...place } = optionsOf(given, GLOBALS);
  let connection: Promise<Connection> | undefined;
  return {
    world,
    terminal: world.terminal,
    format: output,
    paint: painter(world.terminal.color && output === 'table'),
    yes,
    place: () => placeOf(world, place),
    connect() {
      connection ??= placeOf(world, place).then((found) => world.connect(found));
      return connection;
    },
  };
}

async function placeOf(
  world: CliWorld,
  { cluster, region, profile }: Omit<z.output<typeof GLOBALS>, 'output' | 'yes'>,
): Promise<ClusterLocation> {
  const isNamed = cluster !== undefined || (world.variables['EVERSWARM_CLUSTER'] ?? '') !== '';
  return { cluster: isNamed ? cluster : await projectCluster(world.readFile), region, profile };
}

function printError({ terminal, endpoint }: CliWorld, error: unknown): ExitCode {
  const explanation = explain(error, terminal.noteColor, endpoint);
  if (explanation === undefined) throw error;
  const paint = painter(terminal.noteColor);
  const { exit, message, remedy } = explanation;
  const [first = '', ...rest] = message.split('\n');
  const isUnconfirmed = error instanceof CliError && exit === EXIT.unconfirmed;
  const lead = isUnconfirmed ? '' : paint('bad', 'error: ');
  for (const line of wrapAfterLead(lead, first, terminal.noteColumns)) terminal.note(line);
  for (const line of rest) terminal.note(line);
  if (remedy !== undefined) for (const line of wrapAfterLead('  ', remedy, terminal.noteColumns)) terminal.note(line);
  return exit;
}
