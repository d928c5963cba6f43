import { printableLine } from '../../base/text/printable.ts';
import type { MachineProbe, Observation } from '../../cluster/seen/observation.ts';
import type { PassReport } from '../loop/reconcile.ts';
import { subjectOf } from '../plan/action-table.ts';

interface Problem {
  /**
   * Says what the problem is, and identifies it so that it is logged only once. The field `why` can't identify a
   * problem, because the ages and request IDs in its text keep changing.
   */
  readonly what: string;
  readonly why: string;
}

/**
 * How many problems one round of the repair loop may log, so that the log stays small even if a thousand machines have
 * a problem. The following rounds log the remaining problems.
 */
const MAX_LINES_PER_PASS = 20;

/**
 * Describes each problem once per invocation of the controller, for the Lambda function's log. After a failed first
 * deployment, the machines and the DynamoDB table with the events are gone, and only that log still has the reasons.
 */
export class ProblemLog {
  readonly #logged = new Set<string>();

  /** Returns one log line for each problem that this invocation has not logged yet. */
  linesOf(report: PassReport): readonly string[] {
    const lines: string[] = [];
    for (const { what, why } of findProblems(report)) {
      if (lines.length === MAX_LINES_PER_PASS) break;
      if (this.#logged.has(what)) continue;
      this.#logged.add(what);
      lines.push(printableLine(`${what}: ${why}`));
    }
    return lines;
  }
}

function* findProblems({ cluster: { observation }, performed, plan }: PassReport): Iterable<Problem> {
  yield* findFailedReads(observation);
  for (const { action, outcome } of performed) {
    if (outcome.ok) continue;
    yield { what: `${action.kind} ${subjectOf(action)} failed with ${outcome.code}`, why: outcome.message };
  }
  for (const [id, outcome] of observation.probes ?? []) {
    if (outcome.kind === 'silent') yield { what: `${id} does not answer (${outcome.why})`, why: outcome.reason };
    else yield* findReportedProblems(outcome.probe);
  }
  for (const { rule, subject, reason } of plan.held) yield { what: `held: ${rule} ${subject}`, why: reason };
}

function* findFailedReads({ agentsOnline, balancer, loads }: Observation): Iterable<Problem> {
  const sightings = { 'the SSM agents': agentsOnline, 'the load balancer': balancer, 'the loads': loads };
  for (const [name, sighting] of Object.entries(sightings)) {
    if (sighting?.seen === false) yield { what: `could not read ${name}`, why: sighting.reason };
  }
}

function* findReportedProblems({
  instanceId: id,
  boot,
  missingPackages,
  software,
  engine,
}: MachineProbe): Iterable<Problem> {
  if (boot.state === 'failed') yield { what: `the boot script of ${id} failed`, why: boot.reason };
  if (missingPackages !== undefined) yield { what: `${id} lacks packages`, why: missingPackages };
  if (software?.state === 'failed') yield { what: `a service of ${id} failed`, why: software.reason };
  if (engine.state === 'up' && engine.error !== undefined) {
    yield { what: `Docker on ${id} reports an error`, why: engine.error };
  }
}
