import { printableLine } from '../../../base/text/printable.ts';
import { machineCount } from '../../../spec/groups/groups.ts';
import { architectureOf } from '../../../spec/groups/instance-type.ts';
import type { ClusterSpec } from '../../../spec/spec.ts';
import { isNotBuilt } from '../../docker/stand-in.ts';
import { isScheduled } from '../../swarm/specs/job-template.ts';
import type { Facts, NodeFacts } from '../../swarm/answers.ts';
import { imageOf, type ServiceSpec } from '../../docker/service-spec.ts';
import type { Adjustment, PlannedService, ServiceProblem } from '../adjust-specs.ts';
import { replicasOf, withoutDigest } from '../../swarm/specs/compare-specs.ts';
import type { FindImage } from '../../plan/lookups/find-image.ts';
import { eligibleGroups, eligibleNodes } from '../places.ts';
import type { Situation } from '../situation.ts';

/** Engines and EC2 name processors in another way than images do. */
const PROCESSORS: Readonly<Record<string, string>> = { x86_64: 'amd64', aarch64: 'arm64' };
const WORDS: Readonly<Record<string, string>> = { amd64: 'x86', arm64: 'ARM' };

const platformOf = (processor: string, system = 'linux'): string => `${system}/${PROCESSORS[processor] ?? processor}`;

/** Whether tasks will start with an image that the service doesn't have yet. */
function hasNewImage(service: PlannedService): boolean {
  return (replicasOf(service.spec) !== 0 || isScheduled(service.spec)) && getsImage(service);
}

/** Whether the deployment gives a service an image that it doesn't have yet. */
export function getsImage({ spec, current }: PlannedService): boolean {
  return ![imageOf(current), withoutDigest(imageOf(current))].includes(imageOf(spec));
}

/** The platforms of the machines on which a service may run, sorted. */
export function platformsOf(spec: ServiceSpec, all: readonly NodeFacts[], cluster: ClusterSpec | undefined): string[] {
  const nodes = eligibleNodes(spec, all).filter(({ architecture }) => architecture !== '');
  // A node knows its processor better than the name of an instance type does.
  const coming = eligibleGroups(spec, cluster).filter(([, group]) => nodes.length === 0 || machineCount(group) === 0);
  const processors = [
    ...nodes.map(({ architecture }) => architecture),
    ...coming.map(([, { instanceType }]) => architectureOf(instanceType)),
  ];
  return [...new Set(processors.map((processor) => platformOf(processor)))].sort();
}

/** Refuses a new image that Swarm could place on no machine, because it was built for other processors. */
export function checkProcessor({ facts }: Situation): Adjustment {
  return (service, { options }) => {
    const { spec } = service;
    const built = (spec.TaskTemplate?.Placement?.Platforms ?? [])
      .map((one) => platformOf(one.Architecture ?? '', one.OS || 'linux'))
      // Attestations are listed like images.
      .filter((platform) => !platform.includes('unknown'));
    // Docker leaves out the processor of 32-bit ARM, and Swarm then takes any node.
    if (!hasNewImage(service) || built.length === 0 || built.includes('linux/')) return {};
    const present = platformsOf(spec, facts.nodes, options.cluster);
    if (present.length === 0 || built.some((platform) => present.includes(platform))) return {};
    const groups = eligibleGroups(spec, options.cluster);
    const machines =
      groups.length === 0 ? 'its machines' : `the machines of ${groups.map(([name]) => name).join(', ')}`;
    const found = `is built for ${inWords(built)}, but ${machines} are ${inWords(present)}`;
    const remedy =
      `an image from \`docker buildx build --platform ${printableLine(present.join(','))}\`, ` +
      'or a group with another `instanceType` (`everswarm docs images`)';
    return { problems: [{ path: ['image'], value: withoutDigest(imageOf(spec)), found, remedy }] };
  };
}

/** E.g. `ARM (linux/arm64)`. */
export function inWords(platforms: readonly string[]): string {
  const named = [...new Set(platforms)].map((platform) => {
    const processor = platform.replace(/^linux\//, '');
    return Object.hasOwn(WORDS, processor) ? `${WORDS[processor]} (${platform})` : platform;
  });
  return printableLine(named.join(' and '));
}

const NOT_FOUND = 404;

/**
 * Before Docker 25, the engine reports a mirror's 404, although a pull would then try Docker Hub.
 * Source: github.com/moby/moby/pull/47023
 */
function asksOnlyMirror(engine: Facts['engine'], image: string): boolean {
  const namesRegistry = /^[^/]*[.:][^/]*\//.test(image);
  return engine?.hasMirrors === true && Number.parseInt(engine.version, 10) < 25 && !namesRegistry;
}

/** Refuses a new image that its registry reports missing and that no machine has. */
export async function missingImage(
  service: PlannedService,
  { unresolved, nodes, engine }: Facts,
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
export function unresolvedNotes(services: readonly PlannedService[], { unresolved }: Facts): readonly string[] {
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

function reasonOf({ status, message }: Facts['unresolved'][string]): string {
  if (status === NOT_FOUND) return 'not in the registry, so only machines that have the image can run it';
  if (status === 401 || status === 403) {
    return 'not checked, because the registry denies access; check the name, and `registries` in swarm.yaml';
  }
  const cause = printableLine(message.split(': ').at(-1) ?? '').slice(0, 120);
  return `not checked, because the manager can't ask the registry (${cause})`;
}
