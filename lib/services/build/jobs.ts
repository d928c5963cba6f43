import type { ServiceBuild } from '../compose/build/recipe.ts';
import type { ComposeProblem } from '../compose/problems.ts';
import type { ServiceBuilds } from '../compose/results.ts';
import { describePlatforms } from '../rules/updates/check-processor.ts';
import type { BuildNeed } from './survey.ts';

/** One run of buildx. */
export interface BuildJob {
  readonly build: ServiceBuild;
  readonly platforms: readonly string[];
  /**
   * The services that will run the image from this run of buildx. The list is empty if the image is only built as the
   * base of other images.
   */
  readonly needs: BuildNeed[];
  /**
   * The builds of other services whose images this build uses through `additional_contexts`, each with the name of that
   * context.
   */
  readonly bases: readonly (readonly [string, BuildJob])[];
}

/** Plans the runs of buildx. Equal builds share one job, and each job comes after the jobs of its base images. */
export function planBuildJobs(needs: readonly BuildNeed[], builds: ServiceBuilds): readonly BuildJob[] {
  const jobs = new Map<string, BuildJob>();
  const findOrAddJob = (build: ServiceBuild, platforms: readonly string[]): BuildJob => {
    const key = JSON.stringify([build.recipe, platforms]);
    const existingJob = jobs.get(key);
    if (existingJob !== undefined) return existingJob;
    // A `build` with mistakes may refer to itself as a base image, so its base images are not followed, which could
    // loop forever.
    const bases = (build.problems.length > 0 ? [] : build.recipe.bases).flatMap(([name, service]) => {
      const base = builds.get(service);
      return base === undefined ? [] : [[name, findOrAddJob(base, platforms)] as const];
    });
    const job = { build, platforms, needs: [], bases };
    jobs.set(key, job);
    return job;
  };
  for (const need of needs) findOrAddJob(need.build, choosePlatforms(need)).needs.push(need);
  return [...jobs.values()];
}

/** The names of the services for which this run of buildx builds an image. */
export function servicesOfBuildJob({ needs, build }: BuildJob): readonly string[] {
  return needs.length > 0 ? needs.map(({ service }) => service) : [build.owner];
}

/**
 * Returns the platforms to build for. `build.platforms` can only narrow them, because only the cluster gets the image.
 */
function choosePlatforms({ build, platforms }: BuildNeed): readonly string[] {
  const allowedPlatforms = build.recipe.platforms.map((platform) =>
    platform
      .replace(/^(linux\/)?/, 'linux/')
      .replace('aarch64', 'arm64')
      .replace(/x86[_-]64/, 'amd64'),
  );
  return platforms.filter(
    (platform) =>
      allowedPlatforms.length === 0 || allowedPlatforms.some((allowed) => `${allowed}/`.startsWith(`${platform}/`)),
  );
}

export function findPlatformProblems(needs: readonly BuildNeed[]): readonly ComposeProblem[] {
  return needs
    .filter((need) => need.platforms.length > 0 && choosePlatforms(need).length === 0)
    .map(({ service, build, platforms }) => ({
      place: build.place,
      path: ['services', build.owner, 'build', 'platforms'],
      found: `lacks the processor of the machines of ${service}, which is ${describePlatforms(platforms)}`,
      remedy: `${platforms.join(' or ')} in the list, or a group with another \`instanceType\``,
    }));
}
