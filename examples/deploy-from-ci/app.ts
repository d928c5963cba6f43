import { readFileSync } from 'node:fs';
import { App, CfnOutput, Stack } from 'aws-cdk-lib';
import { OidcProviderNative, Role, WebIdentityPrincipal } from 'aws-cdk-lib/aws-iam';
import { addOutputs, parseSpec, SelfHealingSwarm } from 'everswarm';

/**
 * The numbers are the ids of the owner and the repository: `gh api repos/acme/shop --jq '.owner.id, .id'`. Repositories
 * from before 15 July 2026 may have subjects without them: `repo:acme/shop`.
 */
const REPOSITORY = 'repo:acme@1234/shop@5678';
/** Only these jobs may deploy. GitHub calls them the subject of its token. */
const SUBJECTS = [
  `${REPOSITORY}:ref:refs/heads/main`, // deploy.yaml
  `${REPOSITORY}:environment:preview`, // preview.yaml; remove this line if you don't want previews
];
const GITHUB = 'token.actions.githubusercontent.com';

const stack = new Stack(new App(), 'Shop');
const swarm = new SelfHealingSwarm(stack, 'Swarm', { spec: parseSpec(readFileSync('swarm.yaml', 'utf8')) });
addOutputs(stack, swarm);

// An account can have only one provider for GitHub. If yours has one, use OidcProviderNative.fromOidcProviderArn().
const github = new OidcProviderNative(stack, 'GitHub', { url: `https://${GITHUB}`, clientIds: ['sts.amazonaws.com'] });
const role = new Role(stack, 'Deployer', {
  description: 'GitHub deploys the shop with this role. It equals root access to the machines.',
  assumedBy: new WebIdentityPrincipal(github.openIdConnectProviderArn, {
    StringEquals: { [`${GITHUB}:aud`]: 'sts.amazonaws.com', [`${GITHUB}:sub`]: SUBJECTS },
  }),
});
swarm.grantDeploy(role);
new CfnOutput(stack, 'DeployerRole', { value: role.roleArn });
