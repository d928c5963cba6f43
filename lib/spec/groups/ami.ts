import type { AmiChoice } from '../spec.ts';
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
