import { errorMessage } from '../../lib/aws/errors.ts';
import type { Clock } from '../../lib/base/clock.ts';
import type { CliWorld } from '../../lib/cli/command-context.ts';
import { EXIT, type ExitCode } from '../../lib/cli/exit-codes.ts';
import { confirm } from '../../lib/cli/terminal/confirm.ts';
import type { Terminal } from '../../lib/cli/terminal/terminal.ts';
import { locateCluster } from '../../lib/operate/locate.ts';
import { createOperator, type Operator } from '../../lib/operate/operator.ts';
import { type Account, type Clients, findZones, readAccount, refuseRoot } from './account.ts';
import { checkPlan } from './account-plan.ts';
import { announcement, type MachineType } from './announcement.ts';
import { deploy } from './cluster/deploy.ts';
import { measure } from './cluster/measure.ts';
import { Findings } from './findings.ts';
import { type RunNames, removeCommand } from './names.ts';
import { checkDocker } from './project/project.ts';
import { removeRun } from './removal/remove.ts';
import { isGood, markdownOf, type Report } from './report.ts';
import { stoppable } from './until.ts';
import { readWarnings } from './warnings.ts';

/** What a run works with. */
export interface Run {
  readonly names: RunNames;
  readonly type: MachineType;
  /** The option `--backup`. */
  readonly awaitsBackup: boolean;
  readonly clients: Clients;
  readonly world: CliWorld;
  readonly clock: Clock;
  readonly terminal: Terminal;
  /** Starts to listen for Ctrl-C. Until then, it ends the program. */
  readonly interruption: () => AbortSignal;
  /** The version of Everswarm. */
  readonly version: string;
  /** Writes the report. */
  readonly publish: (markdown: string) => Promise<void>;
}

/**
 * Checks an AWS account: says what it will do, asks, deploys a small cluster, measures, and removes everything.
 * @returns `done` if everything is as assumed
 * @throws CliError, AWS's errors; only before it has changed anything
 */
export async function verify(run: Run, { yes }: { readonly yes: boolean }): Promise<ExitCode> {
  const { names, type, clients, clock, terminal } = run;
  const account = await readAccount(clients);
  refuseRoot(account);
  await checkDocker();
  await checkPlan(type);
  const zones = await findZones(clients, type);
  for (const line of announcement(account, { ...run, zones })) terminal.out(line);
  await confirm({ terminal, yes }, 'Create the cluster?');

  const began = clock.monotonic();
  const minutes = (): number => Math.floor((clock.monotonic() - began) / 60_000);
  const tell = (line: string): void => terminal.out(`${String(minutes()).padStart(3)} min  ${line}`);
  const ended = await perform(run, { account, zones, tell });
  // The removal deletes the logs.
  const warnings = await readWarnings(clients, names);
  const left = await removeRun({ ...run, account, tell, findings: ended.findings });
  const date = new Date(clock.now()).toISOString().slice(0, 10);
  const docker = `Docker ${ended.findings.engine ?? 'unknown'}`;
  const facts = [`Everswarm ${run.version}`, docker, account.region, type, date, `${minutes()} minutes`];
  const report: Report = { ...ended, left, facts, warnings };
  await run.publish(markdownOf(report));
  if (report.failure !== undefined) terminal.note(`The run failed: ${report.failure}`);
  if (left !== undefined) {
    terminal.note(`Not everything was removed, and the rest may cost money: ${left}`);
    terminal.note(`To remove it, run: ${removeCommand(names)}`);
  }
  return isGood(report) ? EXIT.done : EXIT.failed;
}

interface Performing {
  readonly account: Account;
  readonly zones: readonly string[];
  readonly tell: (line: string) => void;
}

/** Never rejects: after any error, the caller must remove what exists. */
async function perform(
  run: Run,
  { account, zones, tell }: Performing,
): Promise<Pick<Report, 'findings' | 'failure' | 'events'>> {
  const { names, type, clients, awaitsBackup } = run;
  const findings = new Findings();
  const failed = new AbortController();
  const signal = AbortSignal.any([run.interruption(), failed.signal]);
  const clock = stoppable(run.clock, signal);
  let operator: Operator | undefined;
  try {
    const deploying = { names, account, type, zones, signal, tell };
    const outputs = await deploy(deploying);
    const entry = await locateCluster(clients.ssm, names.cluster);
    operator = createOperator({ entry, by: 'verify-aws', aws: clients, clock });
    const stop = (error: unknown): void => failed.abort(error);
    const update = () => deploy(deploying, 2);
    await measure({ names, operator, clients, clock, outputs, findings, tell, signal, awaitsBackup, update, stop });
    return { findings, failure: undefined, events: await newestEvents(operator) };
  } catch (error) {
    return { findings, failure: errorMessage(error), events: await newestEvents(operator) };
  }
}

async function newestEvents(operator: Operator | undefined): Promise<readonly string[]> {
  try {
    const events = (await operator?.store.events(200)) ?? [];
    return events
      .toReversed()
      .map(
        ({ at, kind, name, subject, reason }) => `${new Date(at).toISOString()} ${kind} ${name} ${subject}: ${reason}`,
      );
  } catch (error) {
    return [`can't read them: ${errorMessage(error)}`];
  }
}
