import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { type App, Stack } from 'aws-cdk-lib';
import { SelfHealingSwarm } from '../../../../lib/infra/constructs/self-healing-swarm.ts';
import { SwarmStack } from '../../../../lib/infra/constructs/swarm-stack.ts';
import { MAX_OTHER_DOMAINS } from '../../../../lib/spec/settings/ingress.ts';
import { MAX_BUCKETS, MAX_ROLES } from '../../../../lib/spec/settings/roles.ts';
import { declared, testApp } from './synth.ts';

/** CloudFormation's limits for one stack. */
const [MAX_BYTES, MAX_RESOURCES] = [1_000_000, 500];

const list = (length: number, item: (at: number) => string) => Array.from({ length }, (_, at) => item(at)).join(', ');
const domain = (name: string, at: number) =>
  `domain: ${name}, zone: Z0123456789ABCDEFGH${10 + at}, apex: true, www: redirect`;

function specWithAllDomains(counts: { roles: number; buckets: number; managers: number }) {
  const others = list(MAX_OTHER_DOMAINS, (at) => `{ ${domain(`customer-site-${at}.com`, at)} }`);
  const managers = list(counts.managers, (at) => `10.42.${at % 3}.${10 + Math.floor(at / 3)}`);
  return declared(`cluster: customer-sites
network: { cidr: 10.42.0.0/16 }
ingress: { ${domain('example.com', 30)}, others: [${others}] }
notify: { email: [ops@example.com] }
github: { repository: acme@1234/guestbook@5678, branch: main }
roles: { ${list(counts.roles, (at) => `site${at}: { buckets: [uploads${at % counts.buckets}] }`)} }
buckets: { ${list(counts.buckets, (at) => `uploads${at}: {}`)} }
groups:
  managers: { flavor: swarm-manager, allocation: { logicalIds: [${managers}] } }
  workers: { flavor: swarm-worker, allocation: { size: 13 } }
`);
}

function assertFits(app: App, stack: Stack): string {
  const text = readFileSync(join(app.synth().directory, stack.templateFile), 'utf8');
  const [bytes, resources] = [Buffer.byteLength(text), Object.keys(JSON.parse(text).Resources).length];
  const size = `${bytes} bytes, ${resources} resources`;
  assert.ok(bytes <= MAX_BYTES && resources <= MAX_RESOURCES, size);
  return size;
}

test('the largest cluster of the manual fits into one stack', (context) => {
  const app = testApp();
  const spec = specWithAllDomains({ roles: MAX_ROLES, buckets: MAX_BUCKETS, managers: 7 });
  context.diagnostic(assertFits(app, new SwarmStack(app, { spec })));
});

test("all domains fit into a user's own stack, although the CDK indents its template", (context) => {
  const app = testApp();
  const stack = new Stack(app, 'Shop');
  new SelfHealingSwarm(stack, 'Swarm', { spec: specWithAllDomains({ roles: 4, buckets: 4, managers: 3 }) });
  context.diagnostic(assertFits(app, stack));
});
