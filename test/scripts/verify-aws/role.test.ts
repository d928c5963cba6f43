import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { describe, it } from 'node:test';
import { systemClock } from '../../../lib/base/system-clock.ts';
import type { ContainerRunner } from '../../../lib/services/swarm/terminal/in-container.ts';
import { Findings } from '../../../scripts/verify-aws/findings.ts';
import { checkRole } from '../../../scripts/verify-aws/sessions/role.ts';
import { rowsOf } from './rows.ts';

const USUAL = { accepted: /^URI=\/Role\/T{40}$/, uptimes: '100.10 100.35', hasRight: true };

/** Checks a container that only pretends to ask its machine. */
async function check(change: Partial<typeof USUAL> = {}): Promise<string> {
  const { accepted, uptimes, hasRight } = { ...USUAL, ...change };
  const Expiration = new Date(systemClock.now() + 3_600_000).toISOString();
  const answer = JSON.stringify({ AccessKeyId: 'a', SecretAccessKey: 'b', Token: 'c', Expiration });
  const execute: ContainerRunner['execute'] = async ({ command }, { write }) => {
    const env = { AWS_CONTAINER_CREDENTIALS_RELATIVE_URI: `/Role/${'T'.repeat(40)}` };
    const [assignment] = String(command.at(-1)).split(';');
    const variable = execFileSync('/bin/sh', ['-c', `printf %s ${assignment}`], { env, encoding: 'utf8' });
    const isAccepted = accepted.test(variable);
    await write('output', Buffer.from(isAccepted ? answer : ''));
    await write('errors', Buffer.from(isAccepted ? `${uptimes}\n` : `wget: HTTP/1.1 403 Forbidden for ${variable}`));
    return isAccepted ? 0 : 1;
  };
  const findings = new Findings();
  const trying = { containers: { execute }, cluster: 'demo', clock: systemClock };
  await checkRole({ ...trying, isAllowed: async () => hasRight }, findings);
  return rowsOf(findings);
}

describe('npm run verify:aws, with a role', () => {
  it('names the time of the first request, and how long credentials last', async () => {
    assert.equal(await check(), 'service-role true: the first request took 0.25 s, and the credentials last 1 h');
  });

  it('reports a slow answer, a missing right, and a wrong token that works', async () => {
    assert.match(await check({ uptimes: '1.00 2.50' }), /false: the first request took 1\.50 s/);
    assert.match(await check({ hasRight: false }), /false: .*lack the role's right$/);
    assert.match(await check({ accepted: /URI/ }), /false: .*a wrong token was not refused/);
  });

  it('reports a refusal without the token', async () => {
    assert.match(await check({ accepted: /^$/ }), /false: exit code 1: .*403 Forbidden for URI=\/Role\/… /);
  });
});
