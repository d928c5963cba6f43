import { printableLine } from '../../../base/text/printable.ts';
import { machineCount } from '../../../spec/groups/groups.ts';
import { architectureOf } from '../../../spec/groups/instance-type.ts';
import type { ClusterSpec } from '../../../spec/spec.ts';
import { imageOf, type ServiceSpec } from '../../docker/service-spec.ts';
import { replicasOf, withoutDigest } from '../../docker/spec-parts.ts';
import type { NodeFacts } from '../../swarm/answers.ts';
import { isScheduled } from '../../swarm/specs/job-template.ts';
import type { PlanFindings } from '../findings.ts';
import { listEligibleGroups, listEligibleNodes } from '../places.ts';
import type { PlannedService, RuleContext } from '../rule.ts';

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
  allNodes: readonly NodeFacts[],
  cluster: ClusterSpec | undefined,
): string[] {
  const nodes = listEligibleNodes(spec, allNodes).filter(({ architecture }) => architecture !== '');
  // The processors are normally taken from the running nodes, which report them reliably. They are derived from the
  // instance types in swarm.yaml only for groups that are set to zero machines, or for all groups if the service has no
  // eligible node yet.
  const groupsWithoutNodes = listEligibleGroups(spec, cluster).filter(
    ([, group]) => nodes.length === 0 || machineCount(group) === 0,
  );
  const processors = [
    ...nodes.map(({ architecture }) => architecture),
    ...groupsWithoutNodes.map(([, { instanceType }]) => architectureOf(instanceType)),
  ];
  return [...new Set(processors.map((processor) => formatPlatform(processor)))].sort();
}

/** Refuses a new image that Swarm could place on no machine, because it was built for other processors. */
export function checkProcessor(service: PlannedService, { nodes, cluster }: RuleContext): PlanFindings {
  const { spec } = service;
  const imagePlatforms = (spec.TaskTemplate?.Placement?.Platforms ?? [])
    .map((one) => formatPlatform(one.Architecture ?? '', one.OS || 'linux'))
    // A registry lists attestations like images, with the platform `unknown/unknown`.
    .filter((platform) => !platform.includes('unknown'));
  // For a 32-bit ARM image, Docker records an empty architecture (`linux/`), and Swarm then takes any node.
  if (!hasNewImage(service) || imagePlatforms.length === 0 || imagePlatforms.includes('linux/')) return [];
  const machinePlatforms = listEligiblePlatforms(spec, nodes, cluster.spec);
  if (machinePlatforms.length === 0 || imagePlatforms.some((platform) => machinePlatforms.includes(platform)))
    return [];
  const groups = listEligibleGroups(spec, cluster.spec);
  const machines = groups.length === 0 ? 'its machines' : `the machines of ${groups.map(([name]) => name).join(', ')}`;
  const found = `is built for ${describePlatforms(imagePlatforms)}, but ${machines} are ${describePlatforms(machinePlatforms)}`;
  const remedy =
    `an image from \`docker buildx build --platform ${printableLine(machinePlatforms.join(','))}\`, ` +
    'or a group with another `instanceType` (`everswarm docs images`)';
  return [{ kind: 'cannotStart', problem: { path: ['image'], value: withoutDigest(imageOf(spec)), found, remedy } }];
}

/** Describes platforms for users, as in `ARM (linux/arm64)`. */
export function describePlatforms(platforms: readonly string[]): string {
  const named = [...new Set(platforms)].map((platform) => {
    const processor = platform.replace(/^linux\//, '');
    return Object.hasOwn(PROCESSOR_NAMES, processor) ? `${PROCESSOR_NAMES[processor]} (${platform})` : platform;
  });
  return printableLine(named.join(' and '));
}
