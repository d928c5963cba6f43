import { noteText, remark } from '../../../base/text/remarks.ts';
import type { RunOnceWish } from '../../compose/order/once.ts';
import { ONCE_LABEL } from '../../compose/order/once.ts';
import { fieldAt, isNothing } from '../../compose/values/tree.ts';
import { imageOf, type RestartPolicy, type ServiceSpec, withValue } from '../../docker/service-spec.ts';
import { replicasOf } from '../../docker/spec-parts.ts';
import {
  describeFinishedService,
  isFinishedSeed,
  isJob,
  isMarkedAsFinished,
  markAsFinished,
  neverRestarts,
  runsOnce,
} from '../../swarm/specs/condition.ts';
import { isScheduled } from '../../swarm/specs/job-template.ts';
import { changesSpecPart, type ServiceDefault } from '../defaults.ts';
import { asLine, asNews, asNote } from '../findings.ts';
import { isDeployment, type PlannedService, type RuleResult, type ServiceRule } from '../rule.ts';

const POLICY = ['TaskTemplate', 'RestartPolicy'] as const;

/**
 * Makes Swarm run a service once. It doesn't become a job: a service can't change its mode, and Swarm replaces a
 * job's failed task in spite of the condition `none` (swarmkit, manager/orchestrator/jobs/replicated/reconciler.go).
 */
export const runOnce: ServiceRule = ({ name, spec, current, entry }, { results }) => {
  if (results.order === undefined || isJob(spec) || isScheduled(spec)) return {};
  const hasPolicy = !isNothing(fieldAt(entry, 'deploy', 'restart_policy'));
  if (hasPolicy && !neverRestarts(spec)) return {};

  const request = results.order.once.get(name);
  if (request === undefined) {
    return results.order.servers.has(name) ? {} : keepRunningOnce({ name, spec, current, entry }, hasPolicy);
  }
  const isDeployedAsServer =
    current !== undefined && !runsOnce(current) && !isScheduled(current) && !isMarkedAsFinished(current);
  if (isDeployedAsServer && neverRestarts(current)) {
    // The running service already has a policy of never restarting, but lacks Everswarm's label for one-off services.
    // The label is not added, because that update would run the service again.
    return hasPolicy ? {} : { spec: withRunningPolicy(spec, current) };
  }
  if (isDeployedAsServer && !hasPolicy) {
    const remedy = 'to run it once, add to deploy: restart_policy: { condition: none }';
    return {
      findings: [asNote(`${name} keeps the restart policy that it runs with, so Swarm may repeat it; ${remedy}`)],
    };
  }
  return startRunningOnce(spec, request, hasPolicy);
};

/**
 * Keeps a service that was deployed to run once in that mode, although no other service waits for its completion any
 * more. Otherwise its spec would change, and Swarm would run the migration again.
 */
function keepRunningOnce({ name, spec, current }: PlannedService, hasPolicy: boolean): RuleResult {
  if (current === undefined || !runsOnce(current)) return {};
  if (hasPolicy) return { spec: withRunOnceSettings(spec) };
  const notes = [`${name} still runs once, as it was deployed; a server needs restart: always`];
  return { spec: withRunOnceSettings(withRunningPolicy(spec, current)), findings: notes.map(asNote) };
}

/**
 * Keeps a service ended that has finished in its first release, until the files say how it should run. A rollback
 * keeps it ended too, because the record of that first release still has its replica.
 */
export const keepEnded: ServiceRule = ({ name, spec, current }, context) => {
  if (!isMarkedAsFinished(current) || isFinishedSeed(current)) return {};
  if (!isDeployment(context)) return { spec: markAsFinished(spec) };
  if (!context.results.order?.mayEnd?.has(name)) return {};
  // An ordinary note is shown only once, but each new image may bring a migration that then doesn't run.
  const asFinding = imageOf(spec) === imageOf(current) ? asNote : asNews;
  return { spec: markAsFinished(spec), findings: [asFinding(describeFinishedService(name))] };
};

/** A seed that the controller has scaled to 0 runs again only if its task changes, as it would with its replica. */
export const keepSeedFinished: ServiceRule = (service, context) => {
  const { spec, current } = service;
  if (!isFinishedSeed(current) || (replicasOf(spec) ?? Infinity) > 1) return {};
  return changesSpecPart('tasks', service, context) ? {} : { spec: markAsFinished(spec) };
};

function startRunningOnce(spec: ServiceSpec, request: RunOnceWish, hasPolicy: boolean): RuleResult {
  const retries = hasPolicy ? 0 : request.retries;
  const policy: RestartPolicy =
    retries === 0 ? { Condition: 'none' } : { Condition: 'on-failure', MaxAttempts: retries };
  const line = retries === 0 ? remark('runsOnce', 'runs once') : `runs once, with up to ${retries + 1} tries`;
  const serverHint = 'nothing restarts it, not even on a new machine; a server needs restart: always';
  return {
    spec: withRunOnceSettings(hasPolicy ? spec : withValue(spec, POLICY, policy)),
    findings: request.isAwaited
      ? [asLine(line)]
      : [asLine(`${noteText(line)}, because of restart: "no"`), asLine(serverHint)],
  };
}

function withRunningPolicy(spec: ServiceSpec, current: ServiceSpec): ServiceSpec {
  return withValue(spec, POLICY, current.TaskTemplate?.RestartPolicy);
}

function withRunOnceSettings(spec: ServiceSpec): ServiceSpec {
  const labelled = withValue(spec, ['Labels', ONCE_LABEL.key], ONCE_LABEL.value);
  // The health check is turned off. A migration often uses the image of a server, so it would fail that server's health
  // check, and Swarm would kill it.
  const withoutHealthCheck = withValue(labelled, ['TaskTemplate', 'ContainerSpec', 'Healthcheck'], { Test: ['NONE'] });
  // The update never rolls back. Swarm counts any task that ends during an update as a failure, even with exit code 0,
  // and its rollback would run the old version of the migration again.
  return withValue(withoutHealthCheck, ['UpdateConfig'], {
    Parallelism: 0,
    FailureAction: 'continue',
    Order: 'stop-first',
  });
}

/** How long Swarm monitors a service that runs once, in nanoseconds. Until the task ends, the service is "updating". */
const RUN_MONITOR_NS = 3600e9;

const withPauseAtEnd = (spec: ServiceSpec): ServiceSpec =>
  withValue(spec, ['UpdateConfig'], { ...spec.UpdateConfig, FailureAction: 'pause', Monitor: RUN_MONITOR_NS });

/**
 * Keeps Swarm from running a finished one-off service, such as a migration, a second time. Swarm monitors the update
 * for an hour and pauses it when the task ends, and it starts no task for a paused update.
 * Without that, a machine that returns could cause another run: it reports its ended tasks again, in any order. The
 * next leader takes the last report for the newest task, and replaces that task if it has an older spec (swarmkit,
 * `UpdatableTasksInSlot` in manager/orchestrator/restart/restart.go).
 */
export const stayFinished: ServiceDefault = {
  waitsFor: 'tasks',
  keep: ({ spec, current }) =>
    runsOnce(spec) && current.UpdateConfig?.Monitor === RUN_MONITOR_NS ? withPauseAtEnd(spec) : spec,
  add: ({ spec, current }) => (runsOnce(spec) && current !== undefined ? { spec: withPauseAtEnd(spec) } : {}),
};
