import assert from 'node:assert/strict';
import { readFile } from 'node:fs/promises';
import { test } from 'node:test';
import { fileURLToPath } from 'node:url';
import { inspectLocal } from '../../lib/cli/system/inspect-local.ts';
import { missingSources } from '../../lib/services/build/check-sources.ts';
import { bundleStack } from '../../lib/services/project/read-stack.ts';
import { synthesisedExample } from './synthesised.ts';

test('only the main branch and the previews get the role that deploys, and there is no permanent key', async () => {
  const template = await synthesisedExample('deploy-from-ci', 'Shop');
  const github = 'token.actions.githubusercontent.com';
  template.hasResourceProperties('AWS::IAM::OIDCProvider', { Url: `https://${github}` });
  const trusting = Object.values(template.findResources('AWS::IAM::Role')).filter((role) =>
    JSON.stringify(role).includes('AssumeRoleWithWebIdentity'),
  );
  assert.deepEqual(
    trusting.map((role) => role['Properties'].AssumeRolePolicyDocument.Statement[0].Condition),
    [
      {
        StringEquals: {
          [`${github}:aud`]: 'sts.amazonaws.com',
          [`${github}:sub`]: ['ref:refs/heads/main', 'environment:preview'].map(
            (job) => `repo:acme@1234/shop@5678:${job}`,
          ),
        },
      },
    ],
  );
  template.resourceCountIs('AWS::IAM::AccessKey', 0);
});

test('the Compose file of the example can be deployed with the variables of its workflow', async () => {
  const path = fileURLToPath(new URL('../../examples/deploy-from-ci/compose.yaml', import.meta.url));
  const { stack, cargo, problems, results } = await bundleStack({
    paths: [path],
    stack: 'shop',
    environment: { DB_PASSWORD: 'secret' },
    read: (name) => readFile(name).catch(() => undefined),
  });
  assert.equal(stack, 'shop');
  assert.deepEqual(problems.all, []);
  assert.deepEqual(await missingSources(results.builds?.get('web') ?? assert.fail(), inspectLocal), []);
  assert.deepEqual([...cargo.values()].map(String), ['secret']);
});
