/**
 * The rules that are applied to each service when a command is planned, in their order. A rule has no side effects. It
 * can change a service's Docker spec, add a line or a warning to the plan, or refuse the deployment. `decidePlan` is
 * the only caller, and `deploy`, `rollback`, `restart` and `scale` change only what its plan says. After these rules,
 * `result/check-result.ts` compares the state that the plan would produce with the stored record of the stack's disks
 * (Safety 28).
 *
 * "Safety N" refers to the numbered guarantees in docs/dev/guarantees.md. Some guarantees also depend on these five
 * functions, which run outside the planning:
 * - `applyPlan` makes only the changes that the user has approved, also when it must plan again.
 * - `judgeRelease` fails the deployment if Swarm kills the first task on a new disk (Safety 33).
 * - `checkDataAfterFirstStart` inspects an image after its first start, if no machine had it before (Safety 30).
 * - `restoreData` stops the newer code before a rollback restores the older data (Safety 35).
 * - `withSecrets` stops the command if a stack uses stored secrets and they can't be read (Safety 36).
 */

import type { ServiceSpec } from '../docker/service-spec.ts';
import { keepPrivate } from './access/keep-private.ts';
import { checkDataBeforeTaskEnds } from './data/before-task-ends.ts';
import { diskOwners, warnOfHiddenFiles } from './data/image-folders.ts';
import { judgeNewDisks } from './data/new-disks.ts';
import { refuseSecondWriter } from './data/one-writer.ts';
import { pathLabels } from './data/path-labels.ts';
import { keepHostNameAfterRename } from './data/renamed.ts';
import { checkSameProject } from './data/same-project.ts';
import { needsSecondLook } from './data/where-data-is.ts';
import { addWhenDue, keepDefault, type ServiceDefault } from './defaults.ts';
import { adjustVolumes } from './disks/adjust-disks.ts';
import { copyCommand } from './disks/copy-steps.ts';
import { adjustFolders, makeScratchWritable } from './disks/mounted-folders.ts';
import type { PlannedService, RuleContext, RuleResult, ServiceRule } from './rule.ts';
import { warnOfIgnoredDatabaseVariables } from './settings/changed-database-variables.ts';
import { checkJobs } from './settings/check-jobs.ts';
import { addFieldsDockerIgnores } from './settings/fields-docker-ignores.ts';
import { checkFormerSecrets } from './settings/former-secrets.ts';
import { checkRoleMachines, giveRole } from './settings/give-role.ts';
import { keepPublishedPorts } from './settings/keep-ports.ts';
import { checkScaling, keepAutoscaledReplicas } from './settings/keep-scaled-replicas.ts';
import { keepVariableValues } from './settings/keep-variable-values.ts';
import { outlastRepairs } from './settings/outlast-repairs.ts';
import { recordEnvReading } from './settings/record-env-reading.ts';
import { runOnce, stayFinished } from './settings/run-once.ts';
import { boundLastTask } from './shared/end-sharing.ts';
import { judgeSharing } from './shared/judge-sharing.ts';
import { diskDefaults } from './start/disk-defaults.ts';
import { earlyChecks } from './start/early-checks.ts';
import { ownNameInHealthCheck } from './start/own-host-name.ts';
import { predictTaskChange } from './task-change.ts';
import { keepUnnamed } from './unnamed/keep-unnamed.ts';
import { avoidFullMachines } from './updates/avoid-full-machines.ts';
import { checkDatabaseVersions } from './updates/check-database-versions.ts';
import { checkIdentity } from './updates/check-engine.ts';
import { checkProcessor } from './updates/check-processor.ts';
import { forceNewTasks } from './updates/force-new-tasks.ts';
import { makeRoomForUpdate } from './updates/make-room.ts';
import { safeUpdates } from './updates/safe-updates.ts';

/**
 * The rules that run first. They adapt the specs that Docker made from the Compose files to this cluster, for example
 * by giving volumes their disks. The later rules check the adapted specs.
 */
const TRANSLATING_RULES: readonly ServiceRule[] = [
  keepUnnamed, // Safety 30: the data of a new service gets a disk
  keepAutoscaledReplicas,
  keepPublishedPorts,
  keepPrivate, // A rollback admits no new visitor unasked
  adjustFolders,
  makeScratchWritable,
  adjustVolumes, // A service with a disk has one task, unless its volumes are shared
  boundLastTask,
  runOnce,
  checkScaling,
  recordEnvReading,
  giveRole,
  keepVariableValues,
  checkSameProject, // Safety 29: a folder's name doesn't replace another project
];

/**
 * The settings that `deploy` adds by default, and that a running service gets only when its tasks are replaced anyway
 * (`defaults.ts`).
 */
const TASK_DEFAULTS: readonly ServiceDefault[] = [
  diskDefaults, // Safety 33, 34: a service with a disk gets time to start, and one host name
  earlyChecks,
  ownNameInHealthCheck,
  stayFinished,
  outlastRepairs,
  pathLabels,
  copyCommand,
  diskOwners,
];

const DISK_RULES: readonly ServiceRule[] = [
  keepHostNameAfterRename, // Safety 34
  refuseSecondWriter, // Safety 29: two stacks don't write to one disk
  judgeNewDisks, // Safety 32: a new disk starts as the plan says
];

/**
 * The rules that depend on whether Swarm will replace a service's tasks, such as the check for data that would be lost.
 * They run after every rule that can cause such a replacement.
 */
const TASK_RULES: readonly ServiceRule[] = [
  ...TASK_DEFAULTS.map(addWhenDue),
  (service, context) => ({ needsSecondLook: needsSecondLook(service, context) }), // Safety 30
  keepData, // Safety 31: no task ends with data that has no disk
  judgeSharing,
  warnOfHiddenFiles,
];

export const SERVICE_RULES: readonly ServiceRule[] = [
  ...TRANSLATING_RULES,
  ...TASK_DEFAULTS.map(keepDefault),
  ...DISK_RULES.map(untilApproved),
  addFieldsDockerIgnores,
  checkDatabaseVersions,
  warnOfIgnoredDatabaseVariables,
  checkFormerSecrets,
  checkJobs,
  checkRoleMachines,
  avoidFullMachines,
  forceNewTasks,
  makeRoomForUpdate,
  ...TASK_RULES,
  // No later rule changes a service's tasks. So the last rules can choose how Swarm replaces the tasks
  // (`update_config`), and check whether Swarm can run them.
  addWhenDue(safeUpdates),
  checkIdentity,
  checkProcessor,
];

/**
 * Skips a rule when a release that the user has approved must plan its remaining changes again, because the approved
 * plan has already passed the rule.
 */
function untilApproved(rule: ServiceRule): ServiceRule {
  return (service, context) => (context.intent.approved === undefined ? rule(service, context) : {});
}

function keepData(service: PlannedService, context: RuleContext): RuleResult {
  const { name, spec, current } = service;
  if (current === undefined || context.intent.approved !== undefined) return {};
  const verdict = checkDataBeforeTaskEnds({ name, spec, current }, predictTaskChange(service, context), context);
  return { ...verdict, risks: verdict.warnings ?? [] };
}

/** Safety 31: checks for data that would be lost with the tasks of a service that `--prune` removes. */
export function judgeRemoval(name: string, current: ServiceSpec, context: RuleContext): RuleResult {
  const tasks = context.intent.approved === undefined ? (context.evidence.tasks.get(name) ?? []) : [];
  const change = { asked: current, image: undefined, tasks, getsTasks: false, endsTasks: true, rollsBack: false };
  return checkDataBeforeTaskEnds({ name, current, spec: undefined }, change, context);
}
