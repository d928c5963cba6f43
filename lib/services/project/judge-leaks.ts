/**
 * A leak is a secret that would reach a service or an image by accident. A deployment with a leak is refused, unless
 * `x-everswarm` allows it. If the running stack has the leak already, it is only a warning.
 */

import type { Bundle } from '../compose/bundle.ts';
import {
  describeLeakWarnings,
  isLeakRefused,
  type JudgedLeak,
  type Leak,
  leakAsProblem,
} from '../compose/leaks/leak.ts';
import { shortHash } from '../compose/mounts/paths.ts';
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

export function hasNewLeaks({ results }: Bundle): boolean {
  return results.leaks?.some(isLeakRefused) === true;
}

/**
 * Decides about each secret that would reach a service by accident (a leak). If the running stack has that secret
 * already, the user gets a warning, and otherwise an error. Secrets that would get into an image are only reported when
 * the image is built, by `reportLeaks`.
 */
export function judgeLeaks(bundle: Bundle, { services, kept }: RunningStack): Bundle {
  const all = bundle.results.leaks ?? [];
  const running = all.filter((leak) => {
    const name = `${bundle.stack}_${leak.service}`;
    const spec = services.find((one) => nameOf(one) === name)?.Spec;
    if (spec === undefined || leak.isIn?.(spec) === false) return false;
    return (!leak.isOfBuild || isBuiltFor(imageOf(spec), name)) && mayHaveBeenSent(leak, kept);
  });
  const leaks = all.map((leak): JudgedLeak => {
    const isOld = running.some((one) => (leak.isFile ? hashLeakName(one) === hashLeakName(leak) : one === leak));
    return isLeakRefused(leak) && isOld ? { ...leak, state: 'running' } : leak;
  });
  const judged = { ...bundle, results: { ...bundle.results, leaks } };
  return { ...judged, warnings: [...bundle.warnings, ...reportLeaks(judged, ({ isOfBuild }) => !isOfBuild)] };
}

/**
 * Among the leaks of secrets that `counts` selects, reports the refused ones as errors, and returns warnings about the
 * others.
 */
export function reportLeaks(bundle: Bundle, counts: (leak: Leak) => boolean): readonly string[] {
  const leaks = (bundle.results.leaks ?? []).filter(counts);
  for (const { place, path, value, found, remedy } of leaks.filter(isLeakRefused).map(leakAsProblem)) {
    bundle.problems.add(place, path, value, found, remedy);
  }
  return describeLeakWarnings(leaks.filter((leak) => !isLeakRefused(leak)));
}

const hashLeakName = ({ name, isOfBuild }: Leak): string => shortHash(`${isOfBuild ? 'build' : 'task'} ${name}`);

/**
 * Lists hashes of the names of the possible secrets (leaks) that each service gets, to store with the release. The
 * service's definition can't show what its image contains, and adding a label would change each service.
 */
export function listSentLeakHashes({ tree, results }: Bundle): ReleaseMetadata['sent'] {
  const sent = (results.leaks ?? []).filter(({ state }) => state !== 'new');
  const listLeakHashes = (name: string) => [
    ...new Set(sent.filter(({ service }) => service === name).map(hashLeakName)),
  ];
  return Object.fromEntries(servicesOfTree(tree).map(([name]) => [name, listLeakHashes(name)]));
}

/**
 * Whether an earlier release may already have sent this secret (leak) to the service. Earlier versions of Everswarm did
 * not record that, so their releases may have sent anything.
 */
function mayHaveBeenSent(leak: Leak, kept: readonly ReleaseRecord[]): boolean {
  let isRecorded = false;
  let undoneFrom = Number.POSITIVE_INFINITY;
  for (const { number, about: metadata, verdict } of numberReleases(kept)) {
    if (number >= undoneFrom || metadata?.isByHand) continue;
    if (metadata?.from !== undefined) {
      undoneFrom = metadata.from;
      continue;
    }
    if (metadata?.sent === undefined) return true;
    const marks = Object.hasOwn(metadata.sent, leak.service) ? metadata.sent[leak.service] : undefined;
    if (marks?.includes(hashLeakName(leak))) return true;
    // A release that has worked (`served`) replaced the service for certain, so older releases don't matter. After any
    // other release, the service may still be that of the release before.
    if (marks !== undefined && verdict === 'served') return false;
    isRecorded ||= marks !== undefined;
  }
  return !isRecorded;
}
