import { printableLine } from '../../../base/text/printable.ts';
import { isPullLimit, PULL_LIMIT } from '../../docker/pull-limit.ts';
import { imageOf } from '../../docker/service-spec.ts';
import { withoutDigest } from '../../docker/spec-parts.ts';
import { isNotBuilt } from '../../docker/stand-in.ts';
import type { FindImage } from '../../model/plan-input.ts';
import type { ServiceProblem } from '../../model/stack-plan.ts';
import type { PlannedService } from '../../rules/rule.ts';
import { hasNewImage } from '../../rules/updates/check-processor.ts';
import type { SwarmFacts } from '../../swarm/answers.ts';

const NOT_FOUND = 404;

/**
 * Whether the engine asks only a registry mirror about an image. Before Docker 25, the engine reports a mirror's 404,
 * although a pull would then try Docker Hub.
 * Source: github.com/moby/moby/pull/47023
 */
function asksOnlyMirror(engine: SwarmFacts['engine'], image: string): boolean {
  const namesRegistry = /^[^/]*[.:][^/]*\//.test(image);
  return engine?.hasMirrors === true && Number.parseInt(engine.version, 10) < 25 && !namesRegistry;
}

/** The new images that their registry reports missing and that no machine has. */
export async function findUnavailableImages(
  services: readonly PlannedService[],
  { unresolved, nodes, engine }: SwarmFacts,
  findImage: FindImage,
): Promise<ReadonlySet<string>> {
  const machines = nodes.flatMap(({ hostname, isReady }) => (isReady ? [hostname] : []));
  const missing = new Set<string>();
  for (const { spec } of services.filter(hasNewImage)) {
    const image = imageOf(spec);
    const registryLacksIt = unresolved[image]?.status === NOT_FOUND && !asksOnlyMirror(engine, image);
    if (!registryLacksIt || isNotBuilt(image)) continue;
    if ((await findImage(image, machines)) === false) missing.add(image);
  }
  return missing;
}

export function refuseMissingImage(service: PlannedService, missing: ReadonlySet<string>): readonly ServiceProblem[] {
  const image = imageOf(service.spec);
  if (!hasNewImage(service) || !missing.has(image)) return [];
  const found = 'is not in its registry, and no machine has it';
  const remedy =
    'a name and tag that exist. If you build this image yourself, add `build` with the folder of its Dockerfile, ' +
    'or push the image first';
  return [{ path: ['image'], value: image, found, remedy }];
}

/**
 * Returns notes that say why the manager got no digest from the registry for the images of these services. Images with
 * the same reason share a note.
 */
export function describeUnresolvedImages(
  services: readonly PlannedService[],
  { unresolved }: SwarmFacts,
): readonly string[] {
  const images = new Set(services.map(({ spec }) => imageOf(spec)));
  const failed = Object.entries(unresolved).filter(([image]) => images.has(image) && !isNotBuilt(image));
  const reasons = Map.groupBy(failed, ([, answer]) => describeRegistryAnswer(answer));
  return [...reasons].map(
    ([reason, some]) =>
      `${some
        .map(([image]) => withoutDigest(image))
        .sort()
        .join(', ')}: ${reason}`,
  );
}

function describeRegistryAnswer({ status, message }: SwarmFacts['unresolved'][string]): string {
  if (status === 429 || isPullLimit(message)) return `not checked, because ${PULL_LIMIT}`;
  if (status === NOT_FOUND) return 'not in the registry, so only machines that have the image can run it';
  if (status === 401 || status === 403) {
    return 'not checked, because the registry denies access; check the name, and `registries` in swarm.yaml';
  }
  const cause = printableLine(message.split(': ').at(-1) ?? '').slice(0, 120);
  return `not checked, because the manager can't ask the registry (${cause})`;
}
