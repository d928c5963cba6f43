import { isDeepStrictEqual } from 'node:util';
import { findNewBootProblems } from '../../../../aws/boot/boot-problems.ts';
import { DeploymentError } from '../../../../aws/deployment-error.ts';
import { refuseMissingTypes } from '../../../../aws/ec2/instance-types.ts';
import { pinImages } from '../../../../aws/ec2/pin-images.ts';
import { storable } from '../../../../aws/store/items.ts';
import { SpecConflictError, type Store } from '../../../../aws/store/store.ts';
import { wakeReconciler } from '../../../../aws/wake.ts';
import { filterUnreadable } from '../../../../cluster/unreadable.ts';
import { withDeployedLineEnds } from '../../../../spec/flavors/deployed-line-ends.ts';
import type { ClusterSpec, CommittedSpec } from '../../../../spec/spec.ts';
import type { DeclaredCluster } from '../../cloudformation/request.ts';
import { awaitLease, releaseDeploymentLease } from '../lease.ts';
import {
  launchedSlots,
  loadStored,
  newestVersion,
  readableVersion,
  type StoredCluster,
  unreadableSpec,
} from '../stored.ts';
import type { DeploymentTools, TimeLimit } from '../tools.ts';
import { refuseAdoptionChange, refuseUnusableStateVolumes } from './adopt.ts';
import { refuseDeniedCopyRegion } from './copy-region.ts';
import { retireLeftStateVolumes } from './left-state-volumes.ts';
import { findRemovedClusterParts, type RemovedParts, undeclaredParts } from './removed-parts.ts';
import { refuseHomeLoss, refuseOverlayChange, refuseResourceLoss } from './resource-loss.ts';
import { refuseOtherSubnets } from './subnets.ts';
import { runningImages, type TakenOver, takeOver } from './take-over.ts';

const COMMIT_ATTEMPTS = 5;

export interface AppliedSpec {
  readonly committed: CommittedSpec;
  /**
   * Whether a new version of `swarm.yaml` was stored in DynamoDB. It is `false` if the cluster already had these
   * settings.
   */
  readonly changed: boolean;
  /** The groups, fixed IP addresses and load balancer that the new `swarm.yaml` no longer declares. */
  readonly dropped: RemovedParts;
}

export interface ApplyContext {
  readonly former: DeclaredCluster | undefined;
  readonly hadIngress: boolean;
  readonly isRollback: boolean;
  /** Whether the machines' EBS volumes stay when the stack is deleted (`volumeRemovalPolicy` is RETAIN). */
  readonly retainsVolumes: boolean;
  /** Throws if CloudFormation no longer waits for this request. */
  refuseCancelled(): Promise<void>;
}

/**
 * Stores the new `swarm.yaml` in DynamoDB and wakes the controller. Does neither if the cluster already has these
 * settings. In a rollback, the groups return to their earlier AMIs and instance types without a check, because machines
 * already run with those.
 * @param context its field `former` is the `swarm.yaml` of CloudFormation's previous template, if the request contains
 * that
 * @throws DeploymentError, ImageError; nothing was stored if `swarm.yaml` itself was refused
 */
export async function applySpec(
  declared: DeclaredCluster,
  context: ApplyContext,
  tools: DeploymentTools,
  limit: TimeLimit,
): Promise<AppliedSpec> {
  const declaration = await commit(declared, context, tools, limit);
  const reactivated = await reactivate(context, tools, limit);
  if (declaration.changed || reactivated) await wakeReconciler(tools, 'everswarm.deployment');
  return declaration;
}

async function commit(
  requested: DeclaredCluster,
  context: ApplyContext,
  tools: DeploymentTools,
  limit: TimeLimit,
): Promise<AppliedSpec> {
  const { store, cluster } = tools;
  for (let attempt = 0; attempt < COMMIT_ATTEMPTS; attempt++) {
    const stored = await loadStored(store);
    const newest = newestVersion(stored);
    const earlier = context.isRollback ? await findEqualVersion(requested.spec, newest, store) : undefined;
    const declared = { ...requested, spec: withDeployedLineEnds(requested.spec, (earlier ?? stored.committed)?.spec) };
    const running = await adoptExistingResources(declared, { stored, context, tools }, limit);
    await refuseDamagingChange(declared, stored, context, tools);
    const images = earlier?.images ?? (await checkAndPinImages(declared, { stored, context, tools }, running));
    const dropped = findDroppedParts(declared.spec, stored, context);
    const proposed = { ...declared, images };

    const current = stored.unreadable === undefined ? stored.committed : undefined;
    if (current !== undefined && isDeepStrictEqual(storable(proposed), storable(contentOf(current)))) {
      return { committed: current, changed: false, dropped };
    }
    const committed = await commitUnlessOvertaken(newest, proposed, tools);
    if (committed !== undefined) return { committed, changed: true, dropped };
    // Somebody else has stored a version of `swarm.yaml` meanwhile, so the loop tries again, with the AMIs of that
    // version.
  }
  const found = `another commit to cluster "${cluster}" came first ${COMMIT_ATTEMPTS} times in a row`;
  throw new DeploymentError(
    'SpecContested',
    `${found}. Nothing was stored. Deploy again when the other commits are done.`,
  );
}

/** What one attempt to store a new `swarm.yaml` has read from DynamoDB, and the clients that it uses. */
interface CommitAttempt {
  readonly stored: StoredCluster;
  readonly context: ApplyContext;
  readonly tools: DeploymentTools;
}

/**
 * Prepares a cluster for which DynamoDB has no readable `swarm.yaml`. If machines still run, the cluster has only lost
 * its stored state, and this takes the machines over. Otherwise the cluster is new, and this prepares its EBS volumes
 * for the first launch.
 * @returns the AMIs of the running machines; `undefined` for a new cluster, and if DynamoDB has a `swarm.yaml`
 */
async function adoptExistingResources(
  declared: DeclaredCluster,
  { stored, context, tools }: CommitAttempt,
  limit: TimeLimit,
): Promise<TakenOver | undefined> {
  if (stored.committed !== undefined) return undefined;
  const running = stored.unreadable ? await runningImages(declared, tools) : await takeOver(declared, tools, limit);
  if (running !== undefined) return running;

  if (!context.retainsVolumes) await retireLeftStateVolumes(declared, tools);
  await refuseUnusableStateVolumes(declared, tools);
  return undefined;
}

/** Refuses instance types and a Region for copies that can't work, and then chooses the AMI of each group. */
async function checkAndPinImages(
  declared: DeclaredCluster,
  { stored, context, tools }: CommitAttempt,
  running: TakenOver | undefined,
): Promise<CommittedSpec['images']> {
  const { spec } = declared;
  const { isRollback } = context;
  await refuseMissingTypes(stored.committed, declared, tools);

  const specs = listPreviousSpecs(stored, context);
  // If no `swarm.yaml` is stored but machines run, the cluster is not new: it has only lost its DynamoDB table.
  const hasLostSpec = specs.length === 0 && running !== undefined;
  if (!isRollback && !hasLostSpec) await refuseDeniedCopyRegion(spec, specs, tools);

  const previousPins = stored.committed ?? (running && { spec, images: running.images });
  return await pinImages(spec, previousPins, tools, tools.clock.now());
}

/**
 * The versions of `swarm.yaml` that a request replaces: the one in CloudFormation's previous template, and the one that
 * is stored in DynamoDB.
 */
function listPreviousSpecs({ committed }: StoredCluster, { former }: ApplyContext): readonly ClusterSpec[] {
  return [former?.spec, committed?.spec].filter((spec) => spec !== undefined);
}

function findDroppedParts(spec: ClusterSpec, stored: StoredCluster, context: ApplyContext): RemovedParts {
  const launched = launchedSlots(stored.records);
  if (context.isRollback && context.former === undefined) {
    return undeclaredParts(spec, launched, context.hadIngress || stored.committed?.spec.ingress !== undefined);
  }
  return findRemovedClusterParts(listPreviousSpecs(stored, context), spec, launched);
}

/**
 * Stores `swarm.yaml` as the version after `newest`. Returns `undefined` if somebody else stored that version first.
 */
async function commitUnlessOvertaken(
  newest: number,
  proposed: DeclaredCluster & Pick<CommittedSpec, 'images'>,
  { store, clock, cluster }: DeploymentTools,
): Promise<CommittedSpec | undefined> {
  const next = { ...proposed, committedAt: clock.now(), committedBy: 'cloudformation' };
  try {
    const committed = await store.commit(newest, next);
    const reason = `version ${committed.version} committed by cloudformation`;
    await store.log([
      { at: next.committedAt, kind: 'spec', name: 'commit', subject: cluster, reason, fence: undefined },
    ]);
    return committed;
  } catch (error) {
    if (!(error instanceof SpecConflictError)) throw error;
    return undefined;
  }
}

/**
 * Refuses a new `swarm.yaml` that would damage the cluster. That is so if a machine would lose its network interface,
 * its own EBS volume or a service's disk, or if new machines could not boot or join the Swarm.
 * @throws DeploymentError
 */
async function refuseDamagingChange(
  declared: DeclaredCluster,
  { committed, records, unreadable }: StoredCluster,
  { former, isRollback }: ApplyContext,
  tools: DeploymentTools,
): Promise<void> {
  // The new `swarm.yaml` is compared with the one in DynamoDB. If that can't be parsed, the one in CloudFormation's
  // previous template serves as well, because only `cdk deploy` changes AWS resources. It doesn't serve in a rollback,
  // where the previous template is the one that failed.
  const before = committed ?? (unreadable === undefined || isRollback ? undefined : former);
  if (before !== undefined) {
    refuseOverlayChange(before, declared);
    refuseResourceLoss(before, declared, launchedSlots(records));
    refuseAdoptionChange(before, declared);
    // Removing a machine that has a service's disk is refused, except in a rollback, whose failure would leave the
    // stack unusable. The controller then protects the disks itself, by postponing the removal.
    if (!isRollback) refuseHomeLoss(before, declared, records);
  } else if (unreadable !== undefined && !isRollback) {
    throw unreadableSpec(
      unreadable,
      'Nothing shows whether machines would lose their volumes. First remove the newer settings with the version of ' +
        'Everswarm that has deployed them, or deploy without renewing the resource',
    );
  }
  const problems = isRollback ? [] : findNewBootProblems(declared, committed);
  if (problems.length > 0) throw new DeploymentError('InvalidBootScript', `${problems.join(' ')} Nothing was changed.`);
  await refuseOtherSubnets(before, declared, tools);
}

/** The newest stored version that equals this `swarm.yaml`, or `undefined` if there is no such version. */
async function findEqualVersion(
  spec: ClusterSpec,
  newest: number,
  store: Pick<Store, 'version'>,
): Promise<CommittedSpec | undefined> {
  for (let version = newest; version > 0; version -= 1) {
    const earlier = await readableVersion(store, version);
    if (isDeepStrictEqual(earlier?.spec, withDeployedLineEnds(spec, earlier?.spec))) return earlier;
  }
  return undefined;
}

function contentOf({ spec, deployment, images }: CommittedSpec) {
  return { spec, deployment, images };
}

/**
 * Lets the controller repair the cluster again after a deletion of the stack was started but given up.
 * @returns whether that was necessary
 */
async function reactivate(context: ApplyContext, tools: DeploymentTools, limit: TimeLimit): Promise<boolean> {
  const { store } = tools;
  const { records } = await store.load();
  if (records.mode === 'active' && filterUnreadable(records, 'mode').length === 0) return false;
  // This first checks that CloudFormation still waits for the request, because the stack's deletion may have begun
  // after the request was sent.
  await context.refuseCancelled();
  const lease = await awaitLease(tools, limit);
  await store.put(lease, 'mode', 'active');
  await releaseDeploymentLease(store, lease);
  return true;
}
