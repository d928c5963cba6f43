import { printableLine } from '../../../base/text/printable.ts';
import { isPullLimit, PULL_LIMIT } from '../../docker/pull-limit.ts';
import { imageOf } from '../../docker/service-spec.ts';
import { withoutDigest } from '../../docker/spec-parts.ts';
import { isNotBuilt } from '../../docker/stand-in.ts';
import type { FindImage, ServiceProblem } from '../../model/stack-plan.ts';
import type { PlannedService } from '../../rules/adjust-specs.ts';
import { hasNewImage } from '../../rules/updates/check-images.ts';
import type { SwarmFacts } from '../../swarm/answers.ts';

const NOT_FOUND = 404;

/**
 * Before Docker 25, the engine reports a mirror's 404, although a pull would then try Docker Hub.
 * Source: github.com/moby/moby/pull/47023
 */
function asksOnlyMirror(engine: SwarmFacts['engine'], image: string): boolean {
  const namesRegistry = /^[^/]*[.:][^/]*\//.test(image);
  return engine?.hasMirrors === true && Number.parseInt(engine.version, 10) < 25 && !namesRegistry;
}

/** Refuses a new image that its registry reports missing and that no machine has. */
export async function missingImage(
  service: PlannedService,
  { unresolved, nodes, engine }: SwarmFacts,
  findImage: FindImage,
): Promise<readonly ServiceProblem[]> {
  const image = imageOf(service.spec);
  if (!hasNewImage(service) || unresolved[image]?.status !== NOT_FOUND || asksOnlyMirror(engine, image)) return [];
  if (isNotBuilt(image)) return [];
  const machines = nodes.flatMap(({ hostname, isReady }) => (isReady ? [hostname] : []));
  if ((await findImage(image, machines)) !== false) return [];
  const found = 'is not in its registry, and no machine has it';
  return [{ path: ['image'], value: image, found, remedy: 'a name and tag that exist, or push the image first' }];
}

/** Says why the manager got no digest for the images of these services. Images with one reason share a note. */
export function unresolvedNotes(services: readonly PlannedService[], { unresolved }: SwarmFacts): readonly string[] {
  const images = new Set(services.map(({ spec }) => imageOf(spec)));
  const failed = Object.entries(unresolved).filter(([image]) => images.has(image) && !isNotBuilt(image));
  const reasons = Map.groupBy(failed, ([, answer]) => reasonOf(answer));
  return [...reasons].map(
    ([reason, some]) =>
      `${some
        .map(([image]) => withoutDigest(image))
        .sort()
        .join(', ')}: ${reason}`,
  );
}

function reasonOf({ status, message }: SwarmFacts['unresolved'][string]): string {
  if (status === 429 || isPullLimit(message)) return `not checked, because ${PULL_LIMIT}`;
  if (status === NOT_FOUND) return 'not in the registry, so only machines that have the image can run it';
  if (status === 401 || status === 403) {
    return 'not checked, because the registry denies access; check the name, and `registries` in swarm.yaml';
  }
  const cause = printableLine(message.split(': ').at(-1) ?? '').slice(0, 120);
  return `not checked, because the manager can't ask the registry (${cause})`;
}
