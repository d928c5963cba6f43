import type { DraftSpec } from '../read/draft.ts';
import type { SpecPath, SpecProblems } from '../read/problems.ts';
import { parseCidr } from '../settings/cidr.ts';
import type { AmiChoice } from '../spec.ts';
import type { EngineSettings } from './engine-fields.ts';
import { checkLogOptions } from './log-options.ts';
import { checkEngineNetworks, type TakenBlock } from './networks.ts';

/**
 * The major version of Docker in the AMIs that `swarm.yaml` offers by name, by the prefix of the AMI's SSM parameter:
 * 20 for Debian's AMIs, and 25 for Amazon's.
 */
const RELEASES: readonly (readonly [parameter: string, release: number])[] = [
  ['/aws/service/debian/', 20],
  ['/aws/service/', 25],
];

function findDockerVersion(ami: AmiChoice | undefined): number | undefined {
  const name = ami?.source.kind === 'parameter' ? ami.source.name : '';
  return RELEASES.find(([parameter]) => name.startsWith(parameter))?.[1];
}

/**
 * Checks each group's Docker settings as `dockerd` would. Call this only for a `swarm.yaml` that a user has just
 * written, because a configuration that the cluster has stored must stay readable even if Docker can't start with it.
 */
export function checkEngineSettings({ groups = [], network }: DraftSpec, problems: SpecProblems): void {
  const block = (cidr: string | undefined, owner: string): TakenBlock[] => {
    const parsed = parseCidr(cidr ?? '');
    return parsed === undefined ? [] : [{ block: parsed, owner }];
  };
  const vpc = block(network?.cidr, 'the VPC uses');
  const overlay = block(network?.overlay.cidr, "the Swarm's overlay networks use (`network.overlay`)");
  for (const { path, flavor, engine, ami } of groups) {
    if (engine === undefined) continue;
    const at = [...path, 'engine'];
    checkLogOptions({ engine, release: findDockerVersion(ami) }, at, problems);
    checkSearchDomains(engine, at, problems);
    checkEngineNetworks(engine, flavor === 'vanilla' ? vpc : [...vpc, ...overlay], at, problems);
  }
}

function checkSearchDomains(
  { 'dns-search': domains = [] }: EngineSettings,
  path: SpecPath,
  problems: SpecProblems,
): void {
  const invalidDomain = domains.find(
    (domain) => domain !== '.' && !/^(?=.*[a-z])[a-z0-9]([\w-]*\w)?(\.[a-z0-9]([\w-]*\w)?)*\.?$/i.test(domain),
  );
  if (invalidDomain !== undefined)
    problems.add([...path, 'dns-search'], invalidDomain, 'is no domain', 'names such as example.com');
}
