/**
 * A leak is a secret that would reach a service or an image by accident. A deployment with a leak is refused, unless
 * `x-everswarm` allows it. If the running stack has the leak already, it is only a warning, unless an evident secret
 * would get into one more image.
 */

import { shortHash } from '../../base/text/text-hash.ts';
import type { Bundle } from '../compose/bundle.ts';
import {
  describeLeakWarnings,
  isLeakRefused,
  type JudgedLeak,
  type Leak,
  leakAsProblem,
} from '../compose/leaks/leak.ts';
import { servicesOfTree } from '../compose/values/tree.ts';
import { imageOf, nameOf, type Service } from '../docker/service-spec.ts';
import { isBuiltFor } from '../docker/stand-in.ts';
import type { ReleaseMetadata } from '../swarm/about.ts';
import type { ReleaseRecord } from '../swarm/answers.ts';
import { numberReleases } from '../swarm/history.ts';

export interface RunningStack {
  readonly services: readonly Pick<Service, 'Spec'>[];
  /** The stack's recorded releases, the newest first. */
  readonly kept: readonly ReleaseRecord[];
}

const ROTATE =
  'If an earlier build had this file, the running image has it too. Then rotate the secrets in the file, and delete ' +
  'the old images (`everswarm docs secrets`)';

export function hasNewLeaks({ results }: Bundle): boolean {
  return results.leaks?.some(isLeakRefused) === true;
}

/**
 * Decides about each secret that would reach a service by accident (a leak). If the running stack has that secret
 * already, the user gets a warning, and otherwise an error. Secrets that would get into an image are only reported when
 * the image is built, by `reportLeaks`.
 */
export function judgeLeaks(bundle: Bundle, { services, kept: releases }: RunningStack): Bundle {
  const all = bundle.results.leaks ?? [];
  const deployedLeaks = all.filter((leak) => {
    const name = `${bundle.stack}_${leak.service}`;
    const spec = services.find((one) => nameOf(one) === name)?.Spec;
    if (spec === undefined || leak.isIn?.(spec) === false) return false;
    if (leak.isOfBuild && !isBuiltFor(imageOf(spec), name)) return false;
    // The records can't rule out a secret in an image, because earlier versions of Everswarm looked for fewer files.
    return leak.isSecretInImage || mayHaveBeenSent(leak, releases);
  });
  const leaks = all.map((leak): JudgedLeak => {
    const isDeployed = deployedLeaks.some((one) =>
      leak.isFile ? hashLeakName(one) === hashLeakName(leak) : one === leak,
    );
    if (!isLeakRefused(leak) || !isDeployed) return leak;
    return leak.isSecretInImage ? { ...leak, found: `${leak.found}. ${ROTATE}` } : { ...leak, state: 'running' };
  });
  const judged = { ...bundle, results: { ...bundle.results, leaks } };
  return { ...judged, warnings: [...bundle.warnings, ...reportLeaks(judged, ({ isOfBuild }) => !isOfBuild)] };
}

/**
 * Reports the secrets that would be uploaded by accident (leaks). It adds those that `deploy` refuses to the errors in
 * `bundle.problems`, and returns warnings about the others.
 * @param shouldReport selects the leaks to report
 */
export function reportLeaks(bundle: Bundle, shouldReport: (leak: Leak) => boolean): readonly string[] {
  const leaks = (bundle.results.leaks ?? []).filter(shouldReport);
  // The builds of a monorepo often copy the same files, and one line in their `.dockerignore` fixes all of them.
  const isRepeated = (leak: Leak, index: number, all: readonly Leak[]): boolean =>
    leak.isOfBuild === true &&
    leak.isFile === true &&
    all.slice(0, index).some(({ name, remedy }) => name === leak.name && remedy === leak.remedy);
  const refused = leaks.filter(isLeakRefused).filter((leak, index, all) => !isRepeated(leak, index, all));
  for (const { place, path, value, found, remedy } of refused.map(leakAsProblem)) {
    bundle.problems.add(place, path, value, found, remedy);
  }
  return describeLeakWarnings(leaks.filter((leak) => !isLeakRefused(leak)));
}

const hashLeakName = ({ name, isOfBuild }: Leak): string => shortHash(`${isOfBuild ? 'build' : 'task'} ${name}`);

/**
 * Lists hashes of the names of the possible secrets (leaks) that each service gets, to store with the release. The
 * service's definition can't show what its image contains, and adding a label would change each service.
 */
export function recordSentLeaks({ tree, results }: Bundle): Pick<ReleaseMetadata, 'sent'> {
  const sent = (results.leaks ?? []).filter(({ state }) => state !== 'new');
  const listLeakHashes = (name: string) => [
    ...new Set(sent.filter(({ service }) => service === name).map(hashLeakName)),
  ];
  const hashes = Object.fromEntries(servicesOfTree(tree).map(([name]) => [name, listLeakHashes(name)]));
  return { sent: hashes };
}

/**
 * Whether an earlier release may already have sent this secret (leak) to the service. Earlier versions of Everswarm did
 * not record that, so their releases may have sent anything.
 */
function mayHaveBeenSent(leak: Leak, releases: readonly ReleaseRecord[]): boolean {
  let isRecorded = false;
  let undoneFrom = Number.POSITIVE_INFINITY;
  for (const { number, about: metadata, verdict } of numberReleases(releases)) {
    if (number >= undoneFrom || metadata?.isByHand) continue;
    if (metadata?.from !== undefined) {
      undoneFrom = metadata.from;
      continue;
    }
    const sent = metadata?.sent;
    if (sent === undefined) return true;
    const sentHashes = Object.hasOwn(sent, leak.service) ? sent[leak.service] : undefined;
    if (sentHashes?.includes(hashLeakName(leak))) return true;
    // Stops at a release that succeeded (`served`) and gave the service no such secret, because it has certainly
    // replaced what older releases sent. After a release that didn't succeed, the service may still run as the release
    // before left it, so the search continues.
    if (sentHashes !== undefined && verdict === 'served') return false;
    isRecorded ||= sentHashes !== undefined;
  }
  return !isRecorded;
}
