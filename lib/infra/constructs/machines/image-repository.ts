import { Stack } from 'aws-cdk-lib';
import type * as iam from 'aws-cdk-lib/aws-iam';
import type { Construct } from 'constructs';
import { clusterRepositoryName } from '../../../base/names.ts';
import { allow } from './secret-access.ts';

/** The host of this account's ECR in the cluster's Region. */
export function ownRegistry(scope: Construct): string {
  const { account, region, urlSuffix } = Stack.of(scope);
  return `${account}.dkr.ecr.${region}.${urlSuffix}`;
}

export function repositoryArn(scope: Construct, cluster: string): string {
  return Stack.of(scope).formatArn({
    service: 'ecr',
    resource: 'repository',
    resourceName: clusterRepositoryName(cluster),
  });
}

export const PULL = ['ecr:BatchGetImage', 'ecr:GetDownloadUrlForLayer'];

/**
 * Lets an IAM role sign in to ECR. The statement needs the resource `*`, because the action supports no resource-level
 * permissions. That is safe, because the token gives no rights of its own.
 */
export function signInStatements(): iam.PolicyStatement[] {
  return allow('SignInToEcr', ['ecr:GetAuthorizationToken'], ['*']);
}

/**
 * Lets a role create the repository, push to it and read it. It can't delete an image.
 * Source: https://docs.aws.amazon.com/AmazonECR/latest/userguide/image-push-iam.html
 */
export function pushStatements(scope: Construct, cluster: string): iam.PolicyStatement[] {
  const create = ['ecr:CreateRepository', 'ecr:DescribeRepositories', 'ecr:TagResource'];
  const upload = ['BatchCheckLayerAvailability', 'InitiateLayerUpload', 'UploadLayerPart', 'CompleteLayerUpload'];
  const actions = [...create, ...upload.map((name) => `ecr:${name}`), 'ecr:PutImage', ...PULL];
  return [...signInStatements(), ...allow('PushImages', actions, [repositoryArn(scope, cluster)])];
}
