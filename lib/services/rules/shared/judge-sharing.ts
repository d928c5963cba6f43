import { shortList } from '../../../base/text/few.ts';
import { isForUploads } from '../../compose/mounts/evidence/signs.ts';
import { containerOf, type ServiceSpec, withValue } from '../../docker/service-spec.ts';
import { REPLICAS, replicasOf } from '../../docker/spec-parts.ts';
import { hasAddress } from '../../swarm/addressed-service.ts';
import { staysUp } from '../../swarm/specs/check-settings.ts';
import { lockPortOf } from '../../swarm/specs/lock-port.ts';
import { describeSeveralTasks, outlineOf, type VolumeMount, volumeMountOf } from '../../swarm/specs/mounts.ts';
import {
  findUnlabelledWriter,
  formatSharedVolumeLine,
  isSharing,
  SHARED_WORDS,
  unsharedMounts,
} from '../../swarm/specs/sharing.ts';
import { findUntouchedServices } from '../disks/services.ts';
import type { PlannedService, RuleContext, RuleResult } from '../rule.ts';
import { servesDisk } from '../start/disk-defaults.ts';
import type { TaskChange } from '../task-change.ts';
import { predictTaskChange } from '../task-change.ts';
import { findUnsafeMount } from '../updates/safe-updates.ts';
import { adviceToWarning, mergeVerdicts } from '../verdicts.ts';
import { type DatabaseEvidence, describeSharedDatabase, findDatabaseSign } from './databases.ts';

/**
 * Lists the mounts in which a running service's tasks are searched for database files, because several tasks must not
 * share a database. These are the writable volumes that are labelled `shared`, and all writable volumes of a service
 * with a URL, for which `deploy` may suggest that label.
 */
export function listVolumesToSearchForDatabases({
  spec,
  current,
}: Pick<PlannedService, 'spec' | 'current'>): readonly VolumeMount[] {
  const plannedOutline = outlineOf(spec);
  return outlineOf(current ?? {}).mounts.filter(
    ({ volume, isReadOnly }) => !isReadOnly && (hasAddress(spec) || volumeMountOf(plannedOutline, volume)?.isShared),
  );
}

/**
 * Checks a service's use of the volume label `shared`, which lets several tasks use one disk at once. It explains the
 * label's effect in the plan, refuses or warns if the volume has a database, and suggests the label where it would
 * avoid downtime.
 */
export function judgeSharing(service: PlannedService, context: RuleContext): RuleResult {
  const { getsTasks } = predictTaskChange(service, context);
  const witnesses = context.planned.map(({ name, spec }) => ({
    spec,
    image: context.evidence.images.get(name),
    tasks: context.evidence.tasks.get(name) ?? [],
  }));
  const shared = outlineOf(service.spec).mounts.filter(({ isShared }) => isShared);
  const databases = mergeVerdicts(
    shared.map((mount) => judgeDatabase(service, mount, { witnesses, context, getsTasks })),
  );
  const warnings = [...(databases.warnings ?? []), ...warnOfUnlabelledWriters(service, context)];
  const verdict = { ...databases, warnings, risks: databases.warnings ?? [] };
  if (
    isRollback(context) &&
    isSharing(service.spec) &&
    shared.some((one) => !one.isReadOnly && findDatabaseSign(one.volume, witnesses)?.isServer)
  ) {
    return {
      ...verdict,
      spec: limitToOneTask(service.spec),
      lines: ['stops its task first, because it has a database'],
    };
  }
  if (!getsTasks || !staysUp(service.spec)) return verdict;
  const notes = [
    ...explainMissingEffect(service),
    ...adviseAddingReplicasLater(service),
    ...suggestSharing(service, witnesses, context),
  ];
  return { ...verdict, lines: describeSharingChange(service), notes };
}

const isRollback = ({ intent }: RuleContext): boolean => intent.command === 'rollback';

/**
 * Changes a spec so that only one task runs at a time, also during an update. A rollback uses this if a volume with the
 * label `shared` holds a database. `deploy` refuses that case, but a rollback may be urgent, and has no Compose file in
 * which the user could remove the label.
 */
function limitToOneTask(originalSpec: ServiceSpec): ServiceSpec {
  const spec = (replicasOf(originalSpec) ?? 0) > 1 ? withValue(originalSpec, REPLICAS, 1) : originalSpec;
  return (['UpdateConfig', 'RollbackConfig'] as const).reduce(
    (limitedSpec, config) =>
      withValue(limitedSpec, [config], { Parallelism: 1, ...limitedSpec[config], Order: 'stop-first' }),
    spec,
  );
}

/**
 * Whether a new task of a service would start while another of its tasks runs. A service with a shared volume starts
 * the new task first by default.
 */
function startsBeside({ spec, current = {} }: PlannedService, getsTasks: boolean): boolean {
  const [before = 0, after = 0] = [replicasOf(current), replicasOf(spec)];
  if (!isSharing(spec) || !staysUp(spec) || after === 0) return false;
  const stopsFirst = spec.UpdateConfig?.Order === 'stop-first' && spec.RollbackConfig?.Order !== 'start-first';
  return after > Math.max(before, 1) || (getsTasks && before > (stopsFirst ? 1 : 0));
}

function judgeDatabase(
  service: PlannedService,
  { volume, index, isReadOnly }: VolumeMount,
  {
    witnesses,
    context,
    getsTasks,
  }: Pick<TaskChange, 'getsTasks'> & { readonly witnesses: readonly DatabaseEvidence[]; readonly context: RuleContext },
): RuleResult {
  const sign = isReadOnly ? undefined : findDatabaseSign(volume, witnesses);
  if (sign === undefined) return {};
  const isNew = volumeMountOf(outlineOf(service.current ?? {}), volume)?.isShared !== true;
  const isRefused = sign.isServer && !isRollback(context) && (isNew || startsBeside(service, getsTasks));
  if (!isRefused) return adviceToWarning(describeSharedDatabase(volume, sign));
  const found = `has a database (${sign.words}), and two servers destroy each other's data`;
  return {
    problems: [{ path: ['volumes', index], value: volume, found, remedy: `the volume without ${SHARED_WORDS}` }],
  };
}

/** Warns if one service shares a volume and another writes to it without the label, whichever of them is deployed. */
function warnOfUnlabelledWriters({ spec }: PlannedService, context: RuleContext): string[] {
  const outline = outlineOf(spec);
  if (outline.mounts.length === 0) return [];
  const written = context.planned.map((one) => outlineOf(one.spec));
  const others = findUntouchedServices(context);
  const remedy = `Give the volume the label ${SHARED_WORDS} in all files, or in none`;
  const unlabelledWriter = findUnlabelledWriter(outline, [...written, ...others]);
  const conflicts = [
    ...(unlabelledWriter === undefined ? [] : [{ ...unlabelledWriter, sharer: outline.name }]),
    ...others.flatMap((one) => {
      const found = findUnlabelledWriter(one, [outline]);
      return found === undefined ? [] : [{ ...found, sharer: one.name }];
    }),
  ];
  return conflicts.map(({ volume, other, sharer }) => {
    const effect = sharer === outline.name && !isSharing(spec) ? `, so ${sharer} keeps one task` : '';
    return `${volume} is shared for ${sharer}, but ${other} writes to it without that label${effect}. ${remedy}`;
  });
}

function describeSharingChange({ spec, current }: PlannedService): readonly string[] {
  if (isSharing(spec) === isSharing(current)) return [];
  if (!isSharing(spec)) return servesDisk(spec) ? ['has one task again, and an update stops it first'] : [];
  const volumes = outlineOf(spec).mounts.flatMap(({ isShared, volume }) => (isShared ? [volume] : []));
  return [`several tasks may use ${shortList([...new Set(volumes)])} at once`];
}

/**
 * Advises the user not to add the volume label `shared` and more replicas in the same deployment. If that deployment
 * fails, Swarm returns to one replica with a host port that keeps a second task off the disk. In tests with real Docker
 * Engines, such a rollback from three replicas has restarted the working task.
 */
function adviseAddingReplicasLater({ name, spec, current }: PlannedService): readonly string[] {
  if (lockPortOf(current) === undefined || !isSharing(spec) || describeSeveralTasks(spec) === undefined) return [];
  return [
    `if this version of ${name} fails, its rollback can pause it; to avoid that, add the replicas in a later deployment`,
  ];
}

/** Explains why a service with a shared volume still gets no start-first updates and no automatic rollback. */
function explainMissingEffect({ name, spec }: PlannedService): readonly string[] {
  const outline = outlineOf(spec);
  const shared = outline.mounts.find(({ isShared, isReadOnly }) => isShared && !isReadOnly);
  if (shared === undefined || spec.UpdateConfig?.Order === 'start-first') return [];
  const stops = `an update of ${name} stops the old task first and doesn't roll back, because`;
  const [unshared] = unsharedMounts(outline);
  if (unshared !== undefined) return [`${stops} it also writes to ${unshared.volume}, which is not shared`];
  if (shared.kind === 'local') return [`${stops} ${shared.volume} has no disk`];
  const other = isSharing(spec) ? findUnsafeMount(spec) : undefined;
  if (other === undefined || spec.UpdateConfig?.Order) return [];
  const remedy = 'add to deploy: update_config: { order: start-first, failure_action: rollback }';
  return [`${stops} it also writes to ${other.Source}; if two tasks may, ${remedy}`];
}

/** Matches the names of folders and volumes that suggest a database or a server's own state. */
const FOR_A_DATABASE = /^\/(var\/lib|bitnami)\/|[/_.-](db|databases?|sqlite3?|pgdata|prometheus)($|[/_.-])/i;

/** Suggests the label `shared` for volumes that seem to hold only files. Only the user knows, so it is never set. */
function suggestSharing(
  { name, spec }: PlannedService,
  inspectedServices: readonly DatabaseEvidence[],
  context: RuleContext,
): string[] {
  const mounts = unsharedMounts(outlineOf(spec));
  if (context.tree === undefined || !hasAddress(spec) || mounts.length === 0) return [];
  const usesSqlite = (containerOf(spec).Env ?? []).some((one) => /sqlite/i.test(one));
  const isForFiles = ({ volume, target, kind, isExternal }: VolumeMount): boolean =>
    kind === 'disk' &&
    !isExternal &&
    findDatabaseSign(volume, inspectedServices) === undefined &&
    (isForUploads(target) || !(usesSqlite || FOR_A_DATABASE.test(target) || FOR_A_DATABASE.test(volume)));
  if (!mounts.every(isForFiles)) return [];
  const volumes = [...new Set(mounts.map(({ volume }) => volume))];
  const have = `${shortList(volumes)} ${volumes.length > 1 ? 'have' : 'has'}`;
  const lines = volumes.map((volume) => formatSharedVolumeLine(volume, context)).join(' and ');
  return [
    `${name} pauses in each update, and a bad version stays. If ${have} ` +
      `only files such as uploads, and no database, avoid both with ${lines} below the top-level \`volumes\``,
  ];
}
