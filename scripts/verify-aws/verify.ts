import { writeFile } from 'node:fs/promises';
import { errorMessage } from '../../lib/aws/errors.ts';
import type { Clock } from '../../lib/base/clock.ts';
import type { CliWorld } from '../../lib/cli/command-context.ts';
import { accountLines } from '../../lib/cli/commands/init/account-view.ts';
import { EXIT, type ExitCode } from '../../lib/cli/exit-codes.ts';
import { confirm } from '../../lib/cli/terminal/confirm.ts';
import { painter } from '../../lib/cli/terminal/style.ts';
import type { Terminal } from '../../lib/cli/terminal/terminal.ts';
import { type Account, type Clients, findZones, readAccount, refuseRoot } from './account.ts';
import { checkAccount, refuseUnreadyAccount } from './account-checks.ts';
import { announcement, type MachineType } from './announcement.ts';
import { DeployError, deploy } from './cluster/deploy.ts';
import { measureFailedStack } from './cluster/failed-stack.ts';
import { measure } from './cluster/measure.ts';
import { openCluster, readClusterEvidence } from './evidence/cluster.ts';
import { EvidenceCollector } from './evidence/collector.ts';
import { Findings } from './findings.ts';
import { type RunNames, removeCommand } from './names.ts';
import { checkDocker } from './project/project.ts';
import { removeRun } from './removal/remove.ts';
import { isGood, markdownOf, type Report } from './report.ts';
import { stoppable } from './until.ts';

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
  /** The path of the report. */
  readonly reportFile: string;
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
  const { region } = account;
  const checks = await checkAccount(await run.world.openAccount({ region, profile: undefined }, terminal), run);
  const view = { paint: painter(terminal.color), columns: terminal.columns };
  for (const line of accountLines(view, { region, findings: checks })) terminal.out(line);
  refuseUnreadyAccount(checks);
  const zones = await findZones(clients, type);
  for (const line of announcement(account, { ...run, zones })) terminal.out(line);
  await confirm({ terminal, yes }, 'Create the cluster?');

  const began = clock.monotonic();
  const minutes = (): number => Math.floor((clock.monotonic() - began) / 60_000);
  const tell = (line: string): void => terminal.out(`${String(minutes()).padStart(3)} min  ${line}`);
  const ebsKeys = checks.flatMap(({ ebsKey }) => ebsKey ?? []);
  const ended = await perform(run, { account, zones, ebsKeys, tell });
  const evidence = await readClusterEvidence(run, ended.collections);
  const reportWith = (left: string | undefined): Report => {
    const date = new Date(clock.now()).toISOString().slice(0, 10);
    const docker = `Docker ${ended.findings.engine ?? 'unknown'}`;
    const facts = [`Everswarm ${run.version}`, docker, region, type, date, `${minutes()} minutes`];
    return { ...ended, ...evidence, left, facts };
  };
  // The removal can take hours, and somebody who gives up on it should still have the results.
  const early = reportWith(`this report was written before the removal. To finish it, run \`${removeCommand(names)}\``);
  if (await writeReport(run, early)) tell(`the results so far are in ${run.reportFile}`);
  const left = await removeRun({ ...run, account, tell, findings: ended.findings });
  const report = reportWith(left);
  if (await writeReport(run, report)) terminal.out(`The report is in ${run.reportFile}. Please attach it to an issue.`);
  else for (const line of markdownOf(report).split('\n')) terminal.out(line);
  if (report.failure !== undefined) terminal.note(`The run failed: ${report.failure}`);
  if (left !== undefined) {
    terminal.note(`Not everything was removed, and the rest may cost money: ${left}`);
    terminal.note(`To remove it, run: ${removeCommand(names)}`);
  }
  return isGood(report) ? EXIT.done : EXIT.failed;
}

/** Never rejects, because the removal must follow. @returns whether the file was written */
async function writeReport({ reportFile, terminal }: Run, report: Report): Promise<boolean> {
  try {
    await writeFile(reportFile, markdownOf(report));
    return true;
  } catch (error) {
    terminal.note(`Can't write ${reportFile}, so the report is printed after the removal: ${errorMessage(error)}`);
    return false;
  }
}

interface Performing {
  readonly ebsKeys: readonly string[];
  readonly account: Account;
  readonly zones: readonly string[];
  readonly tell: (line: string) => void;
}

/** Never rejects: after any error, the caller must remove what exists. */
async function perform(
  run: Run,
  { account, zones, ebsKeys, tell }: Performing,
): Promise<Required<Pick<Report, 'findings' | 'failure' | 'collections'>>> {
  const { names, type, clients, awaitsBackup } = run;
  const interrupted = run.interruption();
  const collector = new EvidenceCollector({ names, clients, clock: stoppable(run.clock, interrupted) });
  const { collections } = collector;
  const findings = new Findings({ afterFailure: (what) => collector.afterFailure(what) });
  const failed = new AbortController();
  const signal = AbortSignal.any([interrupted, failed.signal]);
  const common = { names, clients, clock: stoppable(run.clock, signal), findings, tell };
  const deploying = { names, account, type, zones, ebsKeys, signal, tell };
  let isDeployed = false;
  try {
    const outputs = await collector.during('the deployment', () => deploy(deploying));
    isDeployed = true;
    const operator = await openCluster(common);
    const stop = (error: unknown): void => failed.abort(error);
    const update = () => deploy(deploying, 2);
    await measure({ ...common, operator, outputs, signal, awaitsBackup, update, stop });
    return { findings, collections, failure: undefined };
  } catch (error) {
    if (isDeployed) await collector.afterFailure('the run');
    else if (error instanceof DeployError && !interrupted.aborted) {
      tell(error.message);
      await measureFailedStack({ ...common, account });
    }
    return { findings, collections, failure: errorMessage(error) };
  }
}
