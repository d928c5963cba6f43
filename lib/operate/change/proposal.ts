import { isDeepStrictEqual } from 'node:util';
import { findNewBootProblems } from '../../aws/boot/boot-problems.ts';
import { DeploymentError } from '../../aws/deployment-error.ts';
import { findMissingFallbackTypes, refuseMissingTypes } from '../../aws/ec2/instance-types.ts';
import { confirmImages, selectKeptAmiPins } from '../../aws/ec2/pin-images.ts';
import { isUnauthorized } from '../../aws/errors.ts';
import { storable } from '../../aws/store/items.ts';
import { SpecConflictError } from '../../aws/store/store.ts';
import { wakeReconciler } from '../../aws/wake.ts';
import { Cluster } from '../../cluster/cluster.ts';
import { isRefreshedAutomatically } from '../../cluster/groups/refresh-window.ts';
import type { InstanceSeen } from '../../cluster/seen/observation.ts';
import { findUnbuildableGroups } from '../../controller/act/machines/unbuildable.ts';
import { warnOfKeptLineEnds, withDeployedLineEnds } from '../../spec/flavors/deployed-line-ends.ts';
import { storedPart } from '../../spec/serialize.ts';
import type { ClusterSpec, CommittedSpec, ConfirmedLosses } from '../../spec/spec.ts';
import { OperateError } from '../errors.ts';
import { logDecision, type Operator } from '../operator.ts';
import type { ChangePreview, ChangeRefusal } from '../preview/change-preview.ts';
import { findLocalDataAtRisk, machinesToDrain } from '../preview/data-warnings.ts';
import { previewChange } from '../preview/preview.ts';
import { type ClusterSituation, readSituation } from '../situation.ts';
import { findAmiParameterRefusals, warnOfAmiParameters } from './ami-parameters.ts';

/**
 * A proposed change of the cluster's configuration (`swarm.yaml`) with a preview of its effects. It is not stored yet.
 */
export interface ChangeProposal {
  readonly situation: ClusterSituation;
  /** The configuration (`swarm.yaml`) that the cluster has now, before the change. */
  readonly before: CommittedSpec;
  readonly after: Pick<CommittedSpec, 'spec' | 'images' | 'deployment'>;
  /** False if the cluster already has the proposed configuration, so that there is nothing to store. */
  readonly changed: boolean;
  readonly preview: ChangePreview;
  /** The change in one line for the event log, such as `workers.size 2 → 8`. */
  readonly summary: string;
  /**
   * Which check of the change was skipped because this person lacks an AWS permission, or `undefined` if everything was
   * checked.
   */
  readonly unchecked?: string | undefined;
  /** Warnings about the proposed `swarm.yaml` that don't stop the change. @default none */
  readonly warnings?: readonly string[];
  /** The losses that the preview and the warnings show, and that storing the change accepts. @default none */
  readonly confirmed?: ConfirmedLosses | undefined;
}

/**
 * Works out what a new `swarm.yaml` would change, without changing anything. As with `cdk deploy`, a group keeps its
 * exact AMI ID unless its field `ami` has changed.
 * @throws OperateError `OtherCluster`, `NothingDeclared`; see also `proposeLaunchable`
 */
export async function proposeSpec(
  operator: Operator,
  spec: ClusterSpec,
  options: { readonly ask: boolean },
): Promise<ChangeProposal> {
  const situation = await readSituation(operator, options);
  const { committed } = situation.cluster;
  if (spec.cluster !== operator.cluster) {
    const message = `the file declares cluster "${spec.cluster}", but this is cluster "${operator.cluster}"`;
    throw new OperateError('OtherCluster', message, `Use --cluster ${spec.cluster} or another file.`);
  }
  const kept = withDeployedLineEnds(storedPart(spec), committed.spec);
  const proposal = await proposeLaunchable(operator, situation, {
    spec: kept,
    images: selectKeptAmiPins(kept, committed),
  });
  const warnings = warnOfKeptLineEnds(spec, kept).map(({ what, remedy }) => `${what}. ${remedy}`);
  return { ...proposal, warnings: [...(proposal.warnings ?? []), ...warnings] };
}

/**
 * Proposes a new `swarm.yaml` after checking that EC2 has its AMIs and instance types. Without that check, the
 * controller could terminate a machine and then be unable to launch another.
 * @param proposed the new settings and the groups' exact AMIs. A group without an AMI gets the newest one
 * @throws ImageError; DeploymentError `UnusableInstanceType`, `UnknownInstanceType`
 */
export async function proposeLaunchable(
  operator: Operator,
  situation: ClusterSituation,
  proposed: Pick<CommittedSpec, 'spec' | 'images'>,
): Promise<ChangeProposal> {
  const { committed } = situation.cluster;
  const { aws, clock } = operator;
  const { spec } = proposed;
  const images = await confirmImages(proposed, committed, aws, clock.now());
  let unchecked: string | undefined;
  try {
    await refuseMissingTypes(committed, { spec, deployment: committed.deployment }, aws);
  } catch (error) {
    // A team's own IAM role may lack the right to look up instance types, so a denial only skips the check.
    if (!(error instanceof DeploymentError) || !isUnauthorized(error.cause)) throw error;
    unchecked = error.message;
  }
  const missing = await findMissingFallbackTypes({ spec, deployment: committed.deployment }, aws);
  const warnings = [
    ...missing.map(({ what, remedy }) => `${what}. ${remedy}`),
    ...warnOfAmiParameters(situation.cluster, spec),
  ];
  return { ...proposeChange(situation, { spec, images }), unchecked, warnings };
}

/**
 * Previews a change of the cluster's configuration and checks it. Every command that stores a new configuration gets
 * its proposal from here.
 * @param refreshedGroups the groups whose waiting automatic refresh the person starts now
 */
export function proposeChange(
  situation: ClusterSituation,
  proposed: Pick<CommittedSpec, 'spec' | 'images'>,
  refreshedGroups: readonly string[] = [],
): ChangeProposal {
  const { committed: before, observation, records, lastGoodGroups: former, now } = situation.cluster;
  const after = { ...proposed, deployment: before.deployment };
  const { spec, images, deployment } = before;
  const changedCluster = new Cluster({ ...situation.cluster.input, committed: { ...before, ...after } });
  const isAutomatic = (instance: InstanceSeen) => isRefreshedAutomatically(changedCluster, instance);
  const drained = machinesToDrain(changedCluster).filter(
    (instance) => !isAutomatic(instance) || refreshedGroups.includes(instance.group ?? ''),
  );
  const volumes = findLocalDataAtRisk(changedCluster, drained)?.volumes ?? [];
  const confirmed =
    drained.length === 0 ? undefined : { instanceIds: drained.map(({ id }) => id), volumes, services: [] };
  const changed =
    drained.some(isAutomatic) || !isDeepStrictEqual(storable(after), storable({ spec, images, deployment }));
  const next: CommittedSpec = changed ? { ...before, ...after, confirmed, version: before.version + 1 } : before;
  const refused = [...findBootScriptRefusals(before, next), ...findAmiParameterRefusals(situation.cluster, next.spec)];
  // The groups for which the controller could not launch a machine with the proposed configuration. They are computed
  // again, because the change may fix such a group. Newly added groups are left out, because they only lack their launch
  // template, which `cdk deploy` will create.
  const unbuildable = new Map([...findUnbuildableGroups(next, records)].filter(([name]) => name in spec.groups));
  const preview = previewChange({ before, after: next, observation, records, former, unbuildable, refused, now });
  const summary = preview.changes
    .map(({ path, from, to }) => `${path.replace(/^groups\./, '')} ${from} → ${to}`)
    .join(', ');
  return { situation, before, after, changed, preview, summary, confirmed };
}

function findBootScriptRefusals(before: CommittedSpec, after: CommittedSpec): readonly ChangeRefusal[] {
  const remedy = 'See `everswarm docs flavors` for how much fits.';
  return findNewBootProblems(after, before).map((problem) => {
    return { code: 'boot-script', what: 'the launch of new machines', why: problem.replace(/\.$/, ''), remedy };
  });
}

/**
 * Throws if storing the new configuration can't bring about the change, for example because it needs `cdk deploy`. The
 * preview's other refusals stop only a part of the work, so they don't throw.
 * @throws OperateError `Fixed`, `HomeInUse`, `InvalidBootScript`, `NeedsDeploy`, `Removing`
 */
export function assertCommittable({ preview }: Pick<ChangeProposal, 'preview'>): void {
  const fixed = preview.refused.find(({ code }) => code === 'fixed');
  if (fixed !== undefined) {
    throw new OperateError('Fixed', `${fixed.what} is not possible, because ${fixed.why}`, fixed.remedy);
  }
  const removedDiskMachine = preview.refused.find(({ code }) => code === 'home');
  if (removedDiskMachine !== undefined)
    throw new OperateError(
      'HomeInUse',
      `${removedDiskMachine.what}, but ${removedDiskMachine.why}`,
      removedDiskMachine.remedy,
    );
  const boot = preview.refused.find(({ code }) => code === 'boot-script');
  if (boot !== undefined) throw new OperateError('InvalidBootScript', boot.why, boot.remedy);
  const deploy = preview.refused.filter(({ code }) => code === 'needs-deploy');
  const [first] = deploy;
  if (first !== undefined) {
    const message = `only \`cdk deploy\` can make this change: ${deploy.map(({ what }) => what).join('; ')}`;
    const why = `${first.why[0]?.toUpperCase()}${first.why.slice(1)}.`;
    throw new OperateError('NeedsDeploy', message, `${why} ${first.remedy}`);
  }
  const removing = preview.refused.find(({ code }) => code === 'removing');
  if (removing !== undefined)
    throw new OperateError('Removing', removing.why, 'To keep the cluster, run `npx cdk deploy`.');
}

/**
 * Stores the proposed `swarm.yaml` in DynamoDB as the next version, and invokes the controller to apply it. It fails if
 * somebody else has stored a version since the proposal was made.
 * @throws OperateError `Fixed`, `HomeInUse`, `InvalidBootScript`, `NeedsDeploy`, `Removing`, `SpecChanged`
 */
export async function commitProposal(operator: Operator, proposal: ChangeProposal): Promise<CommittedSpec> {
  const { store, clock, by, cluster } = operator;
  const { before, after, changed, summary, confirmed } = proposal;
  assertCommittable(proposal);
  if (!changed) return before;
  let committed: CommittedSpec;
  try {
    committed = await store.commit(before.version, {
      ...after,
      ...(confirmed && { confirmed }),
      committedAt: clock.now(),
      committedBy: by,
    });
  } catch (error) {
    if (!(error instanceof SpecConflictError)) throw error;
    const message = `another person changed the cluster's configuration after version ${before.version}; nothing changed`;
    throw new OperateError('SpecChanged', message, 'Run the command again to see the new plan.');
  }
  const reason = `version ${committed.version}: ${summary || 'no change'}`;
  await logDecision(operator, { kind: 'spec', name: 'commit', subject: cluster, reason });
  await wakeController(operator);
  return committed;
}

/**
 * Invokes the controller, so that it checks the cluster now.
 * @returns false if the invocation failed; then the controller runs by its schedule within a minute
 */
export function wakeController({ cluster, store, aws, reconcileFunction, clock }: Operator): Promise<boolean> {
  return wakeReconciler({ cluster, store, lambda: aws.lambda, reconcileFunction, clock }, 'everswarm.operator');
}
