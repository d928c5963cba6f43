import { type ChildProcess, spawn } from 'node:child_process';
import { z } from 'zod';
import { shellCommand } from '../machines/real/shell.ts';
import { connect, type LabClient } from './client.ts';
import { labVariables, programIn } from './environment.ts';
import { age, type Output, table } from './output.ts';
import { CommandError } from './usage-error.ts';

const Listing = z.object({
  now: z.number(),
  instances: z.array(
    z.object({
      id: z.string(),
      group: z.string().optional(),
      logicalId: z.string().optional(),
      address: z.string(),
      zone: z.string(),
      state: z.string(),
      launchedAt: z.number(),
    }),
  ),
  functions: z.array(
    z.object({ name: z.string(), busy: z.number(), idle: z.number(), invocations: z.number(), errors: z.number() }),
  ),
  queues: z.array(z.object({ name: z.string(), visible: z.number(), inFlight: z.number() })),
});
const Instance = z.object({ instanceId: z.string(), privateIp: z.string() });
const Executed = z.object({ code: z.number(), stdout: z.string(), stderr: z.string() });

export async function ps(name: string, output: Output): Promise<void> {
  const listing = await (await connect(name)).get('instances', Listing);
  const instances = listing.instances.map((each) => [
    each.id,
    each.group ?? '-',
    each.logicalId ?? '-',
    each.address,
    each.zone,
    each.state,
    age(listing.now - each.launchedAt),
  ]);
  const functions = listing.functions.map((each) =>
    [each.name, each.busy, each.idle, each.invocations, each.errors].map(String),
  );
  const queues = listing.queues.map((each) => [each.name, each.visible, each.inFlight].map(String));
  print(output, ['INSTANCE', 'GROUP', 'LOGICAL ID', 'ADDRESS', 'ZONE', 'STATE', 'AGE'], instances, 'no instances');
  print(output, ['FUNCTION', 'BUSY', 'WARM', 'INVOCATIONS', 'ERRORS'], functions, 'no functions');
  print(output, ['QUEUE', 'MESSAGES', 'IN FLIGHT'], queues, 'no queues');
}

function print(output: Output, header: readonly string[], rows: readonly string[][], none: string): void {
  for (const line of rows.length === 0 ? [none] : table(header, rows)) output.line(line);
  output.line('');
}

/** Cuts the power of several machines at the same moment. */
export async function kill(name: string, references: readonly string[], output: Output): Promise<void> {
  const lab = await connect(name);
  // Find all machines first, so that a wrong reference kills none.
  const found = await Promise.all(references.map((instance) => lab.post('find', { instance }, Instance)));
  await Promise.all(
    found.map(async ({ instanceId, privateIp }) => {
      await lab.post('kill', { instance: instanceId }, Instance);
      output.line(`${instanceId} (${privateIp}) lost power.`);
    }),
  );
}

export async function freeze(name: string, reference: string, output: Output): Promise<void> {
  const { instanceId, privateIp } = await (await connect(name)).post('freeze', { instance: reference }, Instance);
  output.line(`${instanceId} (${privateIp}) is frozen.`);
}

export async function cut(name: string, reference: string, seconds: number, output: Output): Promise<void> {
  const { instanceId, privateIp } = await (await connect(name)).post('cut', { instance: reference, seconds }, Instance);
  output.line(`${instanceId} (${privateIp}) has no network for ${seconds} s.`);
}

export async function stop(name: string, reference: string, output: Output): Promise<void> {
  const { instanceId, privateIp } = await (await connect(name)).post('stop', { instance: reference }, Instance);
  output.line(`${instanceId} (${privateIp}) is shutting down.`);
}

/** Opens a shell on a machine, or runs one command there. @returns the exit code */
export async function shell(
  name: string,
  reference: string,
  command: readonly string[],
  output: Output,
): Promise<number> {
  const lab = await connect(name);
  const { instanceId } = await lab.post('find', { instance: reference }, Instance);
  return lab.state.fleet === 'real'
    ? runInRealMachine(name, instanceId, command)
    : runInSimulatedMachine(lab, instanceId, command, output);
}

async function runInRealMachine(name: string, instanceId: string, command: readonly string[]): Promise<number> {
  const { command: program, args } = await shellCommand(name, instanceId, ...(command.length === 0 ? [] : [command]));
  return exitCodeOf(spawn(program, args, { stdio: 'inherit' }));
}

/**
 * Opens a shell on this computer, or runs one command. Its programs call the lab's AWS, find the lab's domains and trust
 * their certificates. @returns the exit code
 */
export async function shellHere(name: string, command: readonly string[]): Promise<number> {
  const { state } = await connect(name);
  if (state.resolver === undefined) {
    const why = state.fleet === 'real' ? 'another program uses port 53' : 'it has simulated machines';
    throw new CommandError(`Programs can't find the domains of lab "${name}", because ${why}.`);
  }
  const [program, ...args] = programIn(state, command.length === 0 ? [process.env['SHELL'] ?? '/bin/sh'] : command);
  const env = { ...process.env, ...labVariables(state) };
  return exitCodeOf(spawn(program, args, { stdio: 'inherit', env }));
}

function exitCodeOf(child: ChildProcess): Promise<number> {
  return new Promise((resolve, reject) => {
    child.once('error', reject);
    child.once('exit', (code) => resolve(code ?? 1));
  });
}

async function runInSimulatedMachine(
  lab: LabClient,
  instance: string,
  command: readonly string[],
  output: Output,
): Promise<number> {
  if (command.length === 0) {
    throw new CommandError(
      'Simulated machines have no interactive shell. Add a command: shell <instance> -- docker node ls',
    );
  }
  const { code, stdout, stderr } = await lab.post('exec', { instance, command }, Executed);
  if (stdout !== '') output.line(stdout.trimEnd());
  if (stderr !== '') output.note(stderr.trimEnd());
  return code;
}
