import { shortList } from '../../../base/text/few.ts';
import { OperateError } from '../../../operate/errors.ts';
import { formatTimetableAsJson, listPlannedJobs } from '../../../services/commands/jobs/planned-jobs.ts';
import { splitShownCommand } from '../../../services/compose/values/command-words.ts';
import { replicasOf } from '../../../services/docker/spec-parts.ts';
import type { DeployOutcome, FollowedAddress } from '../../../services/model/outcome.ts';
import { listPlannedReleaseSteps } from '../../../services/plan/release-steps.ts';
import { isScheduled } from '../../../services/swarm/specs/job-template.ts';
import { formatServiceAsJson } from '../../../services/swarm/stack-state.ts';
import type { CommandContext } from '../../command-context.ts';
import { EXIT, type ExitCode } from '../../exit-codes.ts';
import { wrapAfterLead } from '../../terminal/layout.ts';
import { print, printNotes } from '../../terminal/output.ts';
import { stopwatch } from '../../terminal/times.ts';
import { privateNotes, urlLines } from '../../views/services/address-view.ts';
import { printDnsNotes } from './dns-notes.ts';

/** Prints how a deployment or a rollback has ended. @throws the outcome's error; `explain.ts` has its exit code */
export async function printOutcome(context: CommandContext, outcome: DeployOutcome): Promise<ExitCode> {
  const { terminal } = context;
  const { plan, ingress } = outcome;
  printNotes(context, outcome.kind === 'written' ? [] : outcome.notes);
  const addresses = followedAddressesOf(outcome);
  const answering = addresses.filter(({ answers }) => answers);
  const lines = () =>
    context.isBrief && outcome.kind !== 'stopped'
      ? formatLastLines(outcome, context)
      : urlLines(answering, context.paint);
  print(context, { data: buildOutcomeJson(outcome, context), lines });
  if (outcome.kind === 'stopped') {
    const { error, undone, release } = outcome;
    if (undone === undefined) throw error;
    // An undone release has failed even after a timeout, because repeating the command wouldn't continue it.
    throw new OperateError(
      error.code === 'StackUnfinished' ? 'StackFailed' : error.code,
      `release ${release} of ${plan.stack} has failed: ${error.message}`,
      error.remedy,
    );
  }
  for (const note of privateNotes(answering)) {
    for (const line of wrapAfterLead('', note, terminal.noteColumns)) terminal.note(line);
  }
  if (ingress !== undefined) await printDnsNotes(context, addresses, ingress);
  return EXIT.done;
}

function followedAddressesOf(outcome: DeployOutcome): readonly FollowedAddress[] {
  return outcome.kind === 'written' ? [] : (outcome.addresses ?? []);
}

/** The last lines of a deployment in a terminal: the release, the time of the whole command, and the URLs. */
function formatLastLines(outcome: DeployOutcome, { live, paint }: CommandContext) {
  const { kind, plan, release, until } = outcome;
  const addresses = followedAddressesOf(outcome);
  const time = stopwatch(live.elapsed());
  if (kind === 'written') {
    return release === undefined
      ? []
      : [`Release ${release} has begun after ${time}. See \`everswarm ps ${plan.stack}\`.`];
  }
  const currentRelease = plan.before.kept[0]?.about?.number;
  const runningVerb = addresses.some(({ answers, isChecked }) => answers && isChecked) ? 'is live' : 'runs';
  // The verb in the command's last line, as in "Release 4 is live". `deploy` and `rollback` check the whole stack, so
  // they say "is live" or "runs". `restart` and `scale` check only the services that they change, so they only say "is
  // done".
  const state = plan.isReturn && until === undefined ? 'is done' : runningVerb;
  const result =
    release === undefined
      ? `${currentRelease === undefined ? plan.stack : `Release ${currentRelease}`} is unchanged, checked in ${time}`
      : `Release ${release} ${state} after ${time}`;
  const answering = addresses.filter(({ answers }) => answers);
  const [url, ...others] = answering.flatMap(({ urls }) => urls);
  const line = `${paint('good', '✓')} ${result}`;
  const stopped = plan.changes.flatMap(({ name, spec }) =>
    spec && replicasOf(spec) === 0 && !isScheduled(spec) ? name : [],
  );
  if (url === undefined) return [stopped.length === 0 ? `${line}.` : `${line}. Stopped: ${shortList(stopped)}.`];
  if (others.length === 0) return [`${line}: ${paint('strong', url)}`];
  return [`${line}:`, ...urlLines(answering, paint).map((urlLine) => `  ${urlLine}`)];
}

/** The result for `-o json`. It contains no values of variables. */
function buildOutcomeJson(outcome: DeployOutcome, context: CommandContext): object {
  const now = context.world.clock.now();
  const { plan, order, until, services, held, release } = outcome;
  const failures = outcome.kind === 'stopped' ? outcome.failures : undefined;
  const undone = outcome.kind === 'stopped' ? outcome.undone : undefined;
  const { stack, changes, orphans, isReturn } = plan;
  const jobs = [...listPlannedJobs(plan, now)].map(([service, timetable]) => ({
    service,
    ...formatTimetableAsJson(timetable),
  }));
  const needs = [...(order?.needs ?? [])];
  const deployData = {
    releaseSteps: listPlannedReleaseSteps(plan).map(({ service, line }) => ({
      service,
      command: splitShownCommand(context.mask.hide(line)),
    })),
    snapshots: plan.snapshots?.volumes.map((volume) => ({ volume, id: outcome.snapshotIds?.get(volume) ?? null })),
    order: needs.flatMap(([service, dependencies]) =>
      dependencies.map(({ service: after, until }) => ({ service, after, until })),
    ),
  };
  return {
    stack,
    changes: changes.map(({ kind, verb, name, differences, lines }) => ({ kind, verb, name, differences, lines })),
    orphans,
    ...(jobs.length > 0 && { jobs }),
    ...(isReturn ? { until, restored: outcome.restored } : deployData),
    ...(outcome.kind !== 'written' && {
      services: services.map(formatServiceAsJson),
      addresses: outcome.addresses,
      failures,
      held,
    }),
    ...(outcome.kind === 'stopped' && { incomplete: outcome.incomplete }),
    release,
    rollback: undone && { ...buildOutcomeJson(undone, context), succeeded: undone.kind === 'running' },
  };
}
