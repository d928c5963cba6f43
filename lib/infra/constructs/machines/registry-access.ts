import { Stack } from 'aws-cdk-lib';
import type * as iam from 'aws-cdk-lib/aws-iam';
import { StringParameter } from 'aws-cdk-lib/aws-ssm';
import { Construct } from 'constructs';
import { registriesParameterName } from '../../../base/names.ts';
import { OWN_ECR, parseEcrRegistryHost } from '../../../spec/settings/registries.ts';
import type { ClusterSpec, RegistrySpec } from '../../../spec/spec.ts';
import type { Wildcard } from '../acknowledge.ts';
import { ownRegistry, PULL, repositoryArn, signInStatements } from './image-repository.ts';
import { allow, secretStatements } from './secret-access.ts';

export interface RegistryListProps {
  readonly spec: ClusterSpec;
}

/**
 * An SSM parameter that lists the image registries of `swarm.yaml` and the account's ECR, without any secret. The
 * machines read it when they sign in, so a change of the list needs no new machines.
 */
export class RegistryList extends Construct {
  constructor(scope: Construct, id: string, { spec }: RegistryListProps) {
    super(scope, id);
    const others = spec.registries.filter(({ host }) => host !== OWN_ECR);
    new StringParameter(this, 'Parameter', {
      parameterName: registriesParameterName(spec.cluster),
      description: `Registries to which the machines of the Swarm "${spec.cluster}" sign in`,
      stringValue: Stack.of(this).toJsonString([{ host: ownRegistry(this) }, ...others]),
    });
  }
}

/**
 * The IAM statements that let a machine pull images from the registries in `swarm.yaml`, and from the cluster's own ECR
 * repository. They include reading the registries' credentials.
 */
export function registryStatements(
  scope: Construct,
  { cluster, registries }: Pick<ClusterSpec, 'cluster' | 'registries'>,
): iam.PolicyStatement[] {
  const declaresOwnEcr = registries.some(({ host }) => host === OWN_ECR);
  const repositories = [
    ...repositoryArns(scope, registries),
    ...(declaresOwnEcr ? [] : [repositoryArn(scope, cluster)]),
  ];
  const secrets = registries.flatMap(({ secret }) => secret ?? []);
  const parameters = registries.flatMap(({ parameter }) => parameter ?? []);
  return [
    ...secretStatements(scope, 'Registry', {
      secrets,
      parameters: [registriesParameterName(cluster), ...parameters],
    }),
    ...signInStatements(),
    // The actions are those of AWS's AmazonEC2ContainerRegistryPullOnly, but only for these registries, and without
    // `ecr:BatchImportUpstreamImage`, which fills a pull-through cache.
    ...allow('PullFromEcr', PULL, repositories),
  ];
}

export function registryWildcards(scope: Construct, { registries }: Pick<ClusterSpec, 'registries'>): Wildcard[] {
  const reason = 'The spec declares whole registries, and services may use any of their repositories.';
  return repositoryArns(scope, registries).map((resource) => ({ resource, reason }));
}

function repositoryArns(scope: Construct, registries: readonly RegistrySpec[]): string[] {
  return registries.flatMap(({ host }) => {
    const accountAndRegion = host === OWN_ECR ? {} : parseEcrRegistryHost(host);
    if (accountAndRegion === undefined) return [];
    return [
      Stack.of(scope).formatArn({ service: 'ecr', ...accountAndRegion, resource: 'repository', resourceName: '*' }),
    ];
  });
}
