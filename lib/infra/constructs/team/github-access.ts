import { Duration, Stack } from 'aws-cdk-lib';
import * as iam from 'aws-cdk-lib/aws-iam';
import type { RetentionDays } from 'aws-cdk-lib/aws-logs';
import { Construct } from 'constructs';
import { GITHUB_TOKEN, type GitHubSpec } from '../../../spec/settings/github.ts';
import { createCustomResource, stackVariables } from '../custom-resource.ts';
import { LambdaFunction } from '../lambda-function.ts';

export interface GitHubAccessProps {
  readonly github: GitHubSpec;
  readonly policy: iam.IManagedPolicy;
  readonly logRetention: RetentionDays;
}

/**
 * The IAM roles with which the GitHub Actions workflows of one repository deploy. Each role trusts exactly one `sub`
 * claim of GitHub's OIDC tokens: the declared branch, or the environment `preview`.
 */
export class GitHubAccess extends Construct {
  readonly role: iam.Role;
  /** The role for jobs in the repository's environment `preview`, or `undefined` without `previews: true`. */
  readonly previewRole: iam.Role | undefined;

  constructor(scope: Construct, id: string, { github, policy, logRetention }: GitHubAccessProps) {
    super(scope, id);
    const { issuer, audience } = GITHUB_TOKEN;
    const arn = Stack.of(this).formatArn({ service: 'iam', region: '', resource: `oidc-provider/${issuer}` });
    const actions = ['iam:CreateOpenIDConnectProvider', 'iam:GetOpenIDConnectProvider'];
    const handler = new LambdaFunction(this, 'Handler', {
      name: 'github',
      description: "Creates GitHub's identity provider, unless the account has it",
      timeout: Duration.minutes(1),
      memorySize: 256,
      environment: stackVariables(this),
      statements: [new iam.PolicyStatement({ sid: 'EnsureProvider', actions, resources: [arn] })],
      wildcards: [],
      logRetention,
    });
    const provider = createCustomResource(this, handler, {
      resourceType: 'Custom::EverswarmGitHub',
      serviceTimeout: Duration.minutes(4),
      properties: { Provider: arn },
    });
    const createRole = (name: string, job: string): iam.Role => {
      const role = new iam.Role(this, name, {
        description: `GitHub deploys ${github.repository} with this role. It equals root access to the machines`,
        assumedBy: new iam.WebIdentityPrincipal(arn, {
          StringEquals: { [`${issuer}:aud`]: audience, [`${issuer}:sub`]: `repo:${github.repository}:${job}` },
        }),
        managedPolicies: [policy],
      });
      role.node.addDependency(provider);
      return role;
    };
    this.role = createRole('Branch', `ref:refs/heads/${github.branch}`);
    this.previewRole = github.previews ? createRole('Previews', 'environment:preview') : undefined;
  }
}
