import { printableLine } from '../../../base/text/printable.ts';
import { machineCount } from '../../../spec/groups/groups.ts';
import { architectureOf } from '../../../spec/groups/instance-type.ts';
import type { ClusterSpec } from '../../../spec/spec.ts';
import { imageOf, type ServiceSpec } from '../../docker/service-spec.ts';
import { replicasOf, withoutDigest } from '../../docker/spec-parts.ts';
import type { NodeFacts } from '../../swarm/answers.ts';
import { isScheduled } from '../../swarm/specs/job-template.ts';
import { listEligibleGroups, listEligibleNodes } from '../places.ts';
import type { PlannedService, RuleContext, RuleResult } from '../rule.ts';

/** Maps the names that engines and EC2 have for processors to the names that images have. */
const PROCESSORS: Readonly<Record<string, string>> = { x86_64: 'amd64', aarch64: 'arm64' };
const PROCESSOR_NAMES: Readonly<Record<string, string>> = { amd64: 'x86', arm64: 'ARM' };

const formatPlatform = (processor: string, system = 'linux'): string =>
  `${system}/${PROCESSORS[processor] ?? processor}`;

/** Whether tasks will start with an image that the service doesn't have yet. */
export function hasNewImage(service: PlannedService): boolean {
  return (replicasOf(service.spec) !== 0 || isScheduled(service.spec)) && getsImage(service);
}

/** Whether the deployment gives a service an image that it doesn't have yet. */
export function getsImage({ spec, current }: PlannedService): boolean {
  return ![imageOf(current), withoutDigest(imageOf(current))].includes(imageOf(spec));
}

/** Lists the platforms, such as `linux/arm64`, of the machines on which a service may run, sorted. */
export function listEligiblePlatforms(
  spec: ServiceSpec,
  all: readonly NodeFacts[],
  cluster: ClusterSpec | undefined,
): string[] {
  const nodes = listEligibleNodes(spec, all).filter(({ architecture }) => architecture !== '');
  // The instance types in swarm.yaml are used only if no eligible node exists, and for groups that are set to zero
  // machines. Otherwise the nodes decide, because a node reports its processor more reliably than the name of an
  // instance type does.
  const coming = listEligibleGroups(spec, cluster).filter(
    ([, group]) => nodes.length === 0 || machineCount(group) === 0,
  );
  const processors = [
    ...nodes.map(({ architecture }) => architecture),
    ...coming.map(([, { instanceType }]) => architectureOf(instanceType)),
  ];
  return [...new Set(processors.map((processor) => formatPlatform(processor)))].sort();
}

/** Refuses a new image that Swarm could place on no machine, because it was built for other processors. */
export function checkProcessor(service: PlannedService, { nodes, cluster }: RuleContext): RuleResult {
  const { spec } = service;
  const built = (spec.TaskTemplate?.Placement?.Platforms ?? [])
    .map((one) => formatPlatform(one.Architecture ?? '', one.OS || 'linux'))
    // A registry lists attestations like images, with the platform `unknown/unknown`.
    .filter((platform) => !platform.includes('unknown'));
  // For a 32-bit ARM image, Docker records an empty architecture (`linux/`), and Swarm then takes any node.
  if (!hasNewImage(service) || built.length === 0 || built.includes('linux/')) return {};
  const present = listEligiblePlatforms(spec, nodes, cluster.spec);
  if (present.length === 0 || built.some((platform) => present.includes(platform))) return {};
  const groups = listEligibleGroups(spec, cluster.spec);
  const machines = groups.length === 0 ? 'its machines' : `the machines of ${groups.map(([name]) => name).join(', ')}`;
  const found = `is built for ${describePlatforms(built)}, but ${machines} are ${describePlatforms(present)}`;
  const remedy =
    `an image from \`docker buildx build --platform ${printableLine(present.join(','))}\`, ` +
    'or a group with another `instanceType` (`everswarm docs images`)';
  return { problems: [{ path: ['image'], value: withoutDigest(imageOf(spec)), found, remedy }] };
}

/** Describes platforms for users, as in `ARM (linux/arm64)`. */
export function describePlatforms(platforms: readonly string[]): string {
  const named = [...new Set(platforms)].map((platform) => {
    const processor = platform.replace(/^linux\//, '');
    return Object.hasOwn(PROCESSOR_NAMES, processor) ? `${PROCESSOR_NAMES[processor]} (${platform})` : platform;
  });
  return printableLine(named.join(' and '));
}
