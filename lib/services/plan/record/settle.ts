/**
 * Finds out afterwards whether a release has worked. This is needed if the command that deployed the release ended
 * without seeing the services run, for example because of `--no-wait` or Ctrl-C.
 */

import type { WorkingPages } from '../../../cluster/addresses/working-pages.ts';
import { nameOf, type ServiceSpec, shortName } from '../../docker/service-spec.ts';
import { SIDE_WORK_MS } from '../../model/side-work.ts';
import type { StackNow } from '../../model/stack-plan.ts';
import type { DeployContext } from '../../model/tools.ts';
import {
  findStandingRelease,
  isBlindReturn,
  type LateVerdicts,
  type NumberedRelease,
  numberReleases,
} from '../../swarm/history.ts';
import { readStoredReleases } from '../../swarm/manager.ts';
import type { VersionVerdict } from '../../swarm/release-end.ts';
import { staysUp } from '../../swarm/specs/check-settings.ts';
import { compareSpecs } from '../../swarm/specs/compare-specs.ts';
import { unpackAskedSpecs, withCurrentObjectIds } from './content.ts';

/** A released version of a stack that is still deployed, and that must be checked to see whether it works. */
export interface RunningVersion {
  readonly stack: string;
  readonly specs: readonly ServiceSpec[];
  /** True if a command has seen this version fail, so that a stricter check is needed to call it working. */
  readonly hasFailed: boolean;
  /** The pages that worked before this version was deployed. */
  readonly workingPages?: WorkingPages | undefined;
  /**
   * How long the check waits for the URLs of the released services to answer, in milliseconds. `undefined` means no
   * limit.
   */
  readonly timeout: number | undefined;
}

/** Checks once whether the tasks and URLs of a version work. `verdict/probe-version.ts` implements it. */
export type ProbeVersion = (deployment: DeployContext, version: RunningVersion) => Promise<VersionVerdict>;

export interface Settlement extends LateVerdicts {
  /**
   * True if the Swarm's services have all the specs that the stack's current release deployed, and the migrations of
   * that release have finished.
   * @default false
   */
  readonly isWhole?: boolean;
}

/**
 * Finds out whether the earlier releases that are not known to have worked have in fact worked or failed. If there is
 * no such release, no request is made. A rollback doesn't check the current release again if that release has failed.
 */
export async function settleEarlierReleases(
  deployment: DeployContext,
  now: StackNow,
  { probe, isRollback }: { readonly probe: ProbeVersion; readonly isRollback: boolean },
): Promise<Settlement> {
  const history = numberReleases(now.kept);
  const currentRelease = findStandingRelease(history);
  const unverifiedReleases = listUnverifiedReleases(history).filter(
    (one) => !(isRollback && one === currentRelease && one.verdict === 'failed'),
  );
  if (unverifiedReleases.length === 0) return {};
  const { kept, isBusy, ...ids } = await readStoredReleases(deployment.session, now.stack, true);
  const listComparedSpecs = (release: NumberedRelease): readonly ServiceSpec[] => {
    const asked = unpackAskedSpecs(kept.find(({ name }) => name === release.name)).map((spec) =>
      withCurrentObjectIds(spec, ids),
    );
    // A release counts as still deployed if the Swarm's services have its specs. If the release is a rollback, or is
    // not the current release, one-off services such as migrations are left out of that comparison, because a rollback
    // doesn't touch them, and a later release may have replaced them.
    const leavesOneOffs = release.about?.from !== undefined || release.about?.appliesSecrets;
    if (release !== currentRelease || leavesOneOffs) return asked.filter(staysUp);
    // An earlier version of Everswarm has not recorded which services its release deployed, so the running services
    // stand in for them.
    return asked.length === 0 && release.end === 'unjudged' ? now.services.map(({ Spec }) => Spec) : asked;
  };
  const running = unverifiedReleases.find(
    (one) => areSpecsDeployed(listComparedSpecs(one), now) && (one !== currentRelease || hasMigrated(one, now)),
  );
  const judgeRelease = async (release: NumberedRelease): Promise<VersionVerdict> => {
    const specs = listComparedSpecs(release);
    if (specs.some((spec) => hasServiceFailed(spec, release, now))) return 'failed';
    const isUnderWay = isBusy && release.isOpen && release === history[0];
    if (release !== running || isUnderWay) return 'unknown';
    const timeout = isRollback ? SIDE_WORK_MS : undefined;
    return await probe(deployment, {
      stack: now.stack,
      specs,
      timeout,
      hasFailed: release.verdict === 'failed',
      workingPages: release.about?.workingPages,
    });
  };
  const verdicts: { settles?: number; blames?: number } = {};
  for (const release of unverifiedReleases.filter((one) => one === currentRelease || one === running)) {
    const verdict = await judgeRelease(release);
    if (verdict === 'served') verdicts.settles = release.number;
    if (verdict === 'failed' && release.verdict === 'unknown') verdicts.blames ??= release.number;
  }
  return { ...verdicts, isWhole: running === currentRelease };
}

/**
 * Lists the releases that may still be running although no command has seen them work, the newest first. Besides the
 * stack's current release, an older release may still run if the release that should have replaced it has failed.
 */
function listUnverifiedReleases(history: readonly NumberedRelease[]): readonly NumberedRelease[] {
  const deployments = history.filter((one) => !one.about?.isByHand && !isBlindReturn(history, one));
  const { number: served = 0 } = deployments.find(({ verdict }) => verdict === 'served') ?? {};
  const replaced = history.flatMap(({ about }) => (about?.hasSpecs ? [] : (about?.replaces ?? [])));
  return deployments.filter(
    (one) => one.number > served && (one === findStandingRelease(history) || replaced.includes(one.number)),
  );
}

function areSpecsDeployed(specs: readonly ServiceSpec[], { services, networks }: StackNow): boolean {
  const isWritten = (spec: ServiceSpec) =>
    services.some(({ Spec }) => Spec.Name === spec.Name && isSameVersion(Spec, spec, networks));
  return specs.length > 0 && specs.every(isWritten);
}

function hasMigrated({ about }: NumberedRelease, { stack, conditions }: StackNow): boolean {
  return (about?.migrations ?? []).every((name) => conditions.get(shortName(name, stack)) === 'finished');
}

/** Whether the tasks of a service that a release has deployed fail, or Swarm has rolled the service back. */
function hasServiceFailed(spec: ServiceSpec, { about, beganAt }: NumberedRelease, now: StackNow): boolean {
  const service = now.services.find((one) => nameOf(one) === spec.Name);
  if (service === undefined) return false;
  const isWritten = areSpecsDeployed([spec], now);
  const isRolledBack = service.UpdateStatus?.State?.startsWith('rollback') && Date.parse(service.UpdatedAt) >= beganAt;
  if (isRolledBack && (!isWritten || about?.order === undefined)) return true;
  const condition = now.conditions.get(shortName(nameOf(service), now.stack));
  return isWritten && (condition === 'failed' || condition === 'paused');
}

/** Whether two specs are the same version of a service. A restart or a scaling doesn't change the version. */
export function isSameVersion(a: ServiceSpec, b: ServiceSpec, networks: StackNow['networks'] = new Map()): boolean {
  return compareSpecs(a, b, networks).every(({ kind }) => kind === 'tasks' || kind === 'replicas');
}
