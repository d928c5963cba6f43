/** Finds the images for `deploy --no-build`. */

import type { Bundle } from '../compose/bundle.ts';
import { assertNoProblems } from '../compose/problems.ts';
import { imageOf, type ServiceSpec } from '../docker/service-spec.ts';
import { isBuiltFor } from '../docker/stand-in.ts';
import type { KeptImages } from '../plan/from/record-origin.ts';
import { unpackAskedSpecs } from '../plan/record/content.ts';
import { listReturnedOneOffSpecs } from '../plan/record/undone.ts';
import { findStandingRelease, type NumberedRelease } from '../swarm/history.ts';
import { staysUp } from '../swarm/specs/check-settings.ts';
import type { BuildNeed } from './survey.ts';

/**
 * Returns the built images that the services run now, and the release that they belong to.
 * @param history the stack's releases, with their specs
 * @throws SpecError for a service that has no image without a build
 */
export function findKeptImages(bundle: Bundle, needs: readonly BuildNeed[], history: readonly NumberedRelease[]) {
  const needsWithoutImage = needs.filter(({ running, build }) => running === undefined && build.image === undefined);
  for (const { service, build } of needsWithoutImage) {
    const remedy = 'a deployment without --no-build, or `image`';
    bundle.problems.add(build.place, ['services', service], undefined, 'has no image that was built for it', remedy);
  }
  assertNoProblems(bundle.problems);
  const running = new Map(needs.flatMap(({ service, running }) => (running === undefined ? [] : [[service, running]])));
  if (running.size === 0) return { images: running, keptImages: undefined };
  const builder = findBuilder(bundle.stack, running, history);
  // A rollback leaves a migration on the image of the release that it has undone, and so does Swarm's own rollback. That
  // migration must not run again, so it gets the image of the release that the other services run.
  const specs = [...unpackAskedSpecs(builder), ...listReturnedOneOffSpecs(history)];
  const recorded = listBuiltImages(bundle.stack, specs).filter(({ service }) => running.has(service));
  const images = new Map([...running, ...recorded.map(({ service, image }) => [service, image] as const)]);
  const keptImages: KeptImages = { builder };
  return { images, keptImages };
}

function listBuiltImages(stack: string, specs: readonly ServiceSpec[]) {
  return specs.flatMap((spec) => {
    const name = spec.Name ?? '';
    const image = imageOf(spec);
    return isBuiltFor(image, name) ? { service: name.slice(stack.length + 1), image, staysUp: staysUp(spec) } : [];
  });
}

/** Finds the newest release whose images the lasting services run. */
function findBuilder(stack: string, running: ReadonlyMap<string, string>, history: readonly NumberedRelease[]) {
  const hasRunningImages = (release: NumberedRelease): boolean => {
    const built = listBuiltImages(stack, unpackAskedSpecs(release)).filter(({ service }) => running.has(service));
    const isRunning = ({ service, image }: (typeof built)[number]) => running.get(service) === image;
    return built.length > 0 && built.filter((one) => one.staysUp).every(isRunning);
  };
  const standing = findStandingRelease(history);
  if (standing !== undefined && hasRunningImages(standing)) return standing;
  return history.find(hasRunningImages);
}
