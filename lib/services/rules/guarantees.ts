/**
 * The steps of a plan in their order, and when each step runs. A step has no side effects, and doesn't know which
 * command runs. It can change a service's Docker spec, and return findings. `effects.ts` says what each finding does to
 * each command. `decidePlan` is the only caller, and a command changes only what its plan says.
 *
 * "Safety N" refers to the numbered guarantees in docs/dev/guarantees.md. Some guarantees also depend on these five
 * functions, which run outside the planning:
 * - `applyPlan` makes only the changes that the user has approved, also when it must plan again.
 * - `judgeRelease` fails the deployment if Swarm kills the first task on a new disk (Safety 33).
 * - `checkDataAfterFirstStart` inspects an image after its first start, if no machine had it before (Safety 30).
 * - `restoreData` stops the newer code before a rollback restores the older data (Safety 35).
 * - `withSecrets` stops the command if a stack uses stored secrets and they can't be read (Safety 36).
 */

import type { PlanCommand } from '../model/plan-input.ts';
import { checkBypassedProxies } from './access/bypassed-proxies.ts';
import { checkAccessSpelling, checkVisitors } from './access/check-access.ts';
import { checkDebuggers } from './access/check-debuggers.ts';
import { describeNewAccess, keepApprovedAccess, keepPrivate, postponeNewRanges } from './access/keep-private.ts';
import { checkFallbackSecrets } from './accidents/fallback-secrets.ts';
import { checkLostUrls } from './accidents/lost-urls.ts';
import { checkLostValues } from './accidents/lost-values.ts';
import { checkCommit } from './accidents/older-commit.ts';
import { checkOtherBuckets } from './accidents/other-bucket.ts';
import { checkFileList } from './accidents/other-files.ts';
import { checkSharedRoles } from './accidents/shared-role.ts';
import { checkSharedSecrets } from './accidents/shared-secrets.ts';
import { checkFormerShellSecrets, checkShellValues } from './accidents/shell-values.ts';
import { checkDataOfRemovedTasks, checkDataOfTasks } from './data/before-task-ends.ts';
import { diskOwners, warnOfHiddenFiles } from './data/image-folders.ts';
import { checkNewData } from './data/new-data.ts';
import { judgeNewDisks } from './data/new-disks.ts';
import { pathLabels } from './data/path-labels.ts';
import { keepHostNameAfterRename } from './data/renamed.ts';
import { checkSameProject } from './data/same-project.ts';
import { warnOfToolState } from './data/tool-state.ts';
import { needsSecondLook } from './data/where-data-is.ts';
import { checkDatabase } from './database/check-database.ts';
import { checkFormerImage } from './database/former-image.ts';
import { addWhenDue, keepDefault, type ServiceDefault } from './defaults.ts';
import { adjustVolumes } from './disks/adjust-disks.ts';
import { copyAgainAfterRestore, copyCommand, mountFilesWithoutDisk } from './disks/copy-steps.ts';
import { adjustFolders, makeScratchWritable } from './disks/mounted-folders.ts';
import { checkAmbiguousNames } from './requests/ambiguous-names.ts';
import { derivedBalancerCheck } from './requests/balancer-check.ts';
import { noteInheritedCheck } from './requests/inherited-check.ts';
import { noteTaskAddressBehindProxy } from './requests/task-address.ts';
import { checkFormerMounts } from './result/check-former-mounts.ts';
import { warnOfFailedLookups } from './result/check-lookups.ts';
import { checkRenamedService } from './result/check-renamed.ts';
import { checkStackName } from './result/check-stack-name.ts';
import { checkVariables } from './result/check-variables.ts';
import { checkWriters } from './result/check-writers.ts';
import { checkJobs } from './settings/check-jobs.ts';
import { addFieldsDockerIgnores } from './settings/fields-docker-ignores.ts';
import { checkFormerSecrets } from './settings/former-secrets.ts';
import { checkRoleInFiles, checkRoleMachines, giveRole } from './settings/give-role.ts';
import { keepPublishedPorts } from './settings/keep-ports.ts';
import { checkScaling, keepAutoscaledReplicas } from './settings/keep-scaled-replicas.ts';
import { keepWholeVolumes } from './settings/keep-whole-volumes.ts';
import { outlastRepairs } from './settings/outlast-repairs.ts';
import { passKeepaliveLabel } from './settings/pass-keepalive-label.ts';
import { recordEnvReading } from './settings/record-env-reading.ts';
import { recordVariables } from './settings/record-variables.ts';
import { keepEnded, keepSeedFinished, runOnce, stayFinished } from './settings/run-once.ts';
import { boundLastTask } from './shared/end-sharing.ts';
import { checkSharedVolumes, explainSharing, limitDatabaseToOneTask, suggestSharing } from './shared/judge-sharing.ts';
import { checkHealthProgram } from './start/check-program.ts';
import { diskDefaults } from './start/disk-defaults.ts';
import { earlyChecks } from './start/early-checks.ts';
import { ownNameInHealthCheck } from './start/own-host-name.ts';
import { startMargin } from './start/start-margin.ts';
import type { PlanStage, ResultStep, RuleStep, StepSchedule } from './steps.ts';
import { checkStorage } from './storage/check-storage.ts';
import { checkReturnedDisks, keepServedDisks } from './storage/returned-disks.ts';
import { keepUnnamed } from './unnamed/keep-unnamed.ts';
import { avoidFullMachines, forgetFullMachines } from './updates/avoid-full-machines.ts';
import { checkIdentity } from './updates/check-engine.ts';
import { checkProcessor } from './updates/check-processor.ts';
import { forceApprovedTasks, forceNewTasks } from './updates/force-new-tasks.ts';
import { makeRoomForUpdate } from './updates/make-room.ts';
import { explainMovedTag, markPullPolicy } from './updates/pull-policy.ts';
import { announcePause, safeUpdates } from './updates/safe-updates.ts';

const DEPLOY: readonly PlanCommand[] = ['deploy'];
const RETURNS: readonly PlanCommand[] = ['rollback', 'undo'];
/** The plan that a person has approved has passed these steps, so its remaining changes need not pass them again. */
const UNTIL_APPROVED: readonly PlanStage[] = ['beforeBuild', 'shown'];

/**
 * The steps that run first. They adapt the specs that Docker made from the Compose files to this cluster, for example
 * by giving volumes their disks. The later steps check the adapted specs.
 */
const TRANSLATING_STEPS: readonly RuleStep[] = [
  { adjustAll: keepUnnamed }, // Safety 30: the data of a new service gets a disk
  { adjustAll: keepServedDisks, commands: RETURNS }, // Safety 28: a rollback takes no disk from an app
  { adjust: keepAutoscaledReplicas },
  { adjust: keepPublishedPorts, commands: DEPLOY },
  { check: describeNewAccess, commands: DEPLOY },
  { adjust: keepPrivate({ isAutomatic: false }), commands: ['rollback'], stages: UNTIL_APPROVED },
  { adjust: keepPrivate({ isAutomatic: true }), commands: ['undo'], stages: UNTIL_APPROVED },
  { adjust: keepApprovedAccess, commands: RETURNS, stages: ['approved'] },
  { adjust: postponeNewRanges },
  { adjust: adjustFolders },
  { adjust: makeScratchWritable, commands: DEPLOY },
  { adjustAll: adjustVolumes }, // A service with a disk has one task, unless its volumes are shared
  { adjust: keepWholeVolumes, commands: DEPLOY }, // Safety 28: a newer Docker hides no files
  { adjust: copyAgainAfterRestore },
  { adjust: mountFilesWithoutDisk, commands: DEPLOY },
  { adjust: boundLastTask },
  { adjust: runOnce, commands: DEPLOY },
  { adjust: keepEnded, commands: [...DEPLOY, ...RETURNS] },
  { check: checkScaling },
  { adjust: keepDefault(derivedBalancerCheck), commands: DEPLOY },
  { adjust: recordEnvReading, commands: DEPLOY },
  { adjust: markPullPolicy, commands: DEPLOY },
  { adjust: passKeepaliveLabel, commands: DEPLOY },
  { adjust: giveRole },
  { check: checkRoleInFiles, commands: DEPLOY },
  { adjust: recordVariables, commands: DEPLOY },
  { adjust: checkSameProject, commands: DEPLOY }, // Safety 29: a folder's name doesn't replace another project
];

/**
 * The settings that `deploy` adds by default, and that a running service gets only when its tasks are replaced anyway
 * (`defaults.ts`). A command that doesn't add a setting still keeps it.
 */
const TASK_DEFAULTS: readonly (StepSchedule & { readonly setting: ServiceDefault })[] = [
  { setting: diskDefaults }, // Safety 33, 34: a service with a disk gets time to start, and one host name
  { setting: earlyChecks },
  { setting: ownNameInHealthCheck },
  { setting: stayFinished },
  { setting: outlastRepairs },
  { setting: pathLabels },
  { setting: copyCommand },
  { setting: diskOwners, commands: DEPLOY },
];

export const RULE_STEPS: readonly RuleStep[] = [
  ...TRANSLATING_STEPS,
  ...TASK_DEFAULTS.map(({ setting }) => ({ adjust: keepDefault(setting) })),
  { adjust: keepDefault(startMargin) },
  { check: keepHostNameAfterRename, commands: DEPLOY, stages: UNTIL_APPROVED }, // Safety 34
  { adjust: judgeNewDisks, stages: UNTIL_APPROVED }, // Safety 32: a new disk starts as the plan says
  // Only the built image shows whether a `VOLUME` has code.
  { check: checkNewData, commands: DEPLOY, stages: ['shown'] }, // Safety 30
  { check: checkBypassedProxies, commands: DEPLOY, stages: UNTIL_APPROVED },
  { adjust: addFieldsDockerIgnores },

  { check: checkFormerSecrets, commands: RETURNS },
  { check: checkJobs },
  { adjust: checkDebuggers, commands: ['deploy', 'secrets'] },
  { check: checkRoleMachines, stages: UNTIL_APPROVED },
  { adjust: avoidFullMachines },
  { adjust: forgetFullMachines, commands: ['restart'] },
  { adjust: forceNewTasks, stages: UNTIL_APPROVED },
  { adjust: forceApprovedTasks, stages: ['approved'] },
  { check: explainMovedTag, commands: DEPLOY },
  { adjust: makeRoomForUpdate },

  // The following steps depend on whether Swarm will replace a service's tasks, so they come after every step that
  // can cause such a replacement.
  ...TASK_DEFAULTS.map(({ setting, ...schedule }) => ({ adjust: addWhenDue(setting), ...schedule })),
  { adjust: keepSeedFinished },
  { adjust: (service, context) => ({ needsSecondLook: needsSecondLook(service, context) }) }, // Safety 30
  { check: checkDataOfTasks, stages: UNTIL_APPROVED }, // Safety 31: no task ends with data that has no disk
  { check: warnOfToolState, stages: ['shown'] },
  { check: checkSharedVolumes },
  { adjust: limitDatabaseToOneTask, commands: RETURNS },
  { check: explainSharing },
  { check: suggestSharing, commands: DEPLOY },
  { check: warnOfHiddenFiles },

  // No later step makes Swarm replace a service's tasks. So the last steps can choose how Swarm replaces the tasks
  // (`update_config`), and check whether Swarm can run them.
  { adjust: addWhenDue(safeUpdates) },
  // A rollback adds no margin, because Swarm would then replace the old tasks that still serve.
  { adjust: addWhenDue(startMargin), commands: ['deploy', 'secrets', 'restart'] },
  { adjust: addWhenDue(derivedBalancerCheck), commands: DEPLOY },
  { check: announcePause },
  { check: noteInheritedCheck, commands: DEPLOY },
  { check: noteTaskAddressBehindProxy, commands: DEPLOY },
  { check: checkIdentity },
  { check: checkProcessor },
  { check: checkHealthProgram, commands: DEPLOY, stages: ['shown'] },
];

/** Does a setting change although nobody has asked for that? `checkDatabase` asks that about a database's login. */
const ACCIDENT_STEPS: readonly ResultStep[] = [
  { checkAll: checkFileList, commands: DEPLOY, stages: UNTIL_APPROVED },
  { checkAll: checkLostUrls, stages: UNTIL_APPROVED },
  { checkAll: checkCommit, commands: DEPLOY, stages: UNTIL_APPROVED },
  { checkAll: checkLostValues, commands: DEPLOY, stages: UNTIL_APPROVED },
  { checkAll: checkFallbackSecrets, commands: DEPLOY, stages: UNTIL_APPROVED },
  { checkAll: checkShellValues, commands: DEPLOY, stages: UNTIL_APPROVED },
  { checkAll: checkFormerShellSecrets, commands: DEPLOY, stages: UNTIL_APPROVED },
  { checkAll: checkSharedSecrets, commands: DEPLOY, stages: UNTIL_APPROVED },
  { checkAll: checkSharedRoles, commands: DEPLOY, stages: UNTIL_APPROVED },
  { checkAll: checkOtherBuckets, commands: DEPLOY, stages: UNTIL_APPROVED },
];

/**
 * The final check of every plan. It judges the state that the plan would produce, and not the edit that leads there, so
 * that a change in several steps gets the same verdict as a change in one step.
 */
export const RESULT_STEPS: readonly ResultStep[] = [
  ...ACCIDENT_STEPS,
  { checkAll: checkDataOfRemovedTasks, stages: UNTIL_APPROVED }, // Safety 31
  // Before the build, it is unknown whether a service changes, and no machine has inspected an image or its data.
  { checkAll: checkStackName, commands: DEPLOY, stages: ['shown'] },
  { check: checkFormerMounts, commands: RETURNS, stages: UNTIL_APPROVED },
  { check: checkStorage, stages: UNTIL_APPROVED }, // Safety 28: does each service keep its data?
  { checkAll: checkReturnedDisks, commands: RETURNS, stages: UNTIL_APPROVED }, // Safety 28, 35
  { check: checkDatabase, stages: ['shown'] }, // Can each database open its data?
  { check: checkFormerImage, commands: ['rollback'], stages: ['shown'] },
  { check: checkWriters, stages: UNTIL_APPROVED }, // Safety 29: who writes to each disk?
  { check: checkRenamedService, commands: DEPLOY, stages: UNTIL_APPROVED },
  { checkAll: checkVariables, commands: DEPLOY, stages: UNTIL_APPROVED },
  { checkAll: checkVisitors, stages: UNTIL_APPROVED }, // Who can reach each host and path?
  { check: checkAccessSpelling, commands: DEPLOY, stages: UNTIL_APPROVED },
  { checkAll: checkAmbiguousNames, stages: UNTIL_APPROVED },
  { checkAll: warnOfFailedLookups, stages: UNTIL_APPROVED },
];
