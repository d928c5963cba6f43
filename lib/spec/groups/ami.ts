import type { AmiChoice, ClusterSpec } from '../spec.ts';
import type { Architecture } from './instance-type.ts';

export const AMI_NAMES = ['amazon-linux-2023', 'ecs-optimized', 'debian-12'] as const;
export type AmiName = (typeof AMI_NAMES)[number];

/**
 * The public SSM parameter that holds the newest AMI id. Sources:
 * https://docs.aws.amazon.com/linux/al2023/ug/ec2.html (Amazon Linux 2023),
 * https://docs.aws.amazon.com/AmazonECS/latest/developerguide/retrieve-ecs-optimized_AMI.html (ECS-optimized: includes
 * Docker; the boot script disables its ECS agent), https://wiki.debian.org/Cloud/AmazonEC2Image (Debian).
 *
 * Amazon's images include the Systems Manager agent (github.com/aws/amazon-ecs-ami, `packages_al2023`), Debian's don't.
 * The boot script installs what is missing.
 */
export function namedAmi(name: AmiName, architecture: Architecture): AmiChoice {
  const arm = architecture === 'arm64';
  switch (name) {
    case 'amazon-linux-2023':
      return amiFromParameter(
        `/aws/service/ami-amazon-linux-latest/al2023-ami-kernel-default-${architecture}`,
        'install',
      );
    case 'ecs-optimized':
      return amiFromParameter(
        `/aws/service/ecs/optimized-ami/amazon-linux-2023/${arm ? 'arm64/' : ''}recommended/image_id`,
        'preinstalled',
      );
    case 'debian-12':
      return amiFromParameter(`/aws/service/debian/release/12/latest/${arm ? 'arm64' : 'amd64'}`, 'install');
  }
}

function amiFromParameter(name: string, docker: AmiChoice['docker']): AmiChoice {
  return { source: { kind: 'parameter', name }, docker };
}

/**
 * Amazon Linux 2023 that stays on Linux 6.1. The name `amazon-linux-2023` has moved on to Linux 6.18, which lacks the
 * older modules of iptables, and on which nobody has tried Everswarm's forwarding of requests.
 */
export function linux61Parameter(architecture: Architecture): string {
  return `/aws/service/ami-amazon-linux-latest/al2023-ami-kernel-6.1-${architecture}`;
}

/** True for AWS's public parameters, all of which the controller may read. */
export function isPublicParameter(name: string): boolean {
  return name.startsWith('/aws/service/');
}

/** Lists the parameters of the user's own account from which the groups get their AMIs. */
export function listOwnAmiParameters({ groups }: Pick<ClusterSpec, 'groups'>): readonly string[] {
  const names = Object.values(groups).flatMap(({ ami: { source } }) =>
    source.kind === 'parameter' ? source.name : [],
  );
  return [...new Set(names)].filter((name) => !isPublicParameter(name)).sort();
}
