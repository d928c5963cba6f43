import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { buffer } from 'node:stream/consumers';
import { describe, it } from 'node:test';
import type { Clock } from '../../../lib/base/clock.ts';
import { systemClock } from '../../../lib/base/system-clock.ts';
import type { ContainerRunner } from '../../../lib/services/swarm/terminal/in-container.ts';
import { Findings } from '../../../scripts/verify-aws/findings.ts';
import { checkExec } from '../../../scripts/verify-aws/sessions/exec.ts';
import { readPreferences } from '../../../scripts/verify-aws/sessions/preferences.ts';
import { awsError, fakeSsm } from '../../support/fake-aws.ts';
import { rowsOf } from './rows.ts';

type Way = (bytes: Buffer) => Buffer;
const unchanged: Way = (bytes) => bytes;
const cut: Way = (bytes) => bytes.subarray(0, 262_144);

/** Runs the commands on this computer. Input and output take these ways. */
function here(inward: Way, outward: Way): ContainerRunner['execute'] {
  return async ({ command: [program = '', ...words] }, { input, write }) => {
    const given = input === undefined ? '' : inward(await buffer(input));
    const { status, stdout, stderr } = spawnSync(program, words, { input: given });
    await write('output', outward(stdout));
    await write('errors', stderr);
    return status ?? -1;
  };
}

async function check(execute: ContainerRunner['execute'], clock: Clock = systemClock): Promise<string> {
  const findings = new Findings();
  await checkExec({ containers: { execute }, cluster: 'demo', clock }, findings, 300_000);
  return rowsOf(findings);
}

describe('npm run verify:aws, in a container', () => {
  it('finds the same hashes at both ends, and names the speed', async () => {
    const rows = await check(here(unchanged, unchanged));
    assert.match(rows, /^session-document true: a document of \d\d KB/m);
    assert.match(rows, /^exec-input true: the same hash; 0\.3 MB in \d+ s, [\d.]+ MB\/s$/m);
    assert.match(rows, /^exec-output true: the same hash/m);
  });

  it('reports the direction that loses bytes', async () => {
    assert.match(await check(here(cut, unchanged)), /^exec-input false: another hash.*\nexec-output true/m);
    assert.match(await check(here(unchanged, cut)), /^exec-input true.*\nexec-output false: another hash/m);
  });

  it('reports why no session opens', async () => {
    const rows = await check(() => Promise.reject(new Error('the session needs a key')));
    assert.match(rows, /^session-document false: .*the session needs a key.*$/);
  });

  it('ends a command that hangs', async () => {
    const signals: string[] = [];
    const hang: ContainerRunner['execute'] = (_, { onInterrupt }) => {
      onInterrupt((signal) => signals.push(signal));
      return new Promise(() => {});
    };
    const rows = await check(hang, { now: () => 0, monotonic: () => 0, sleep: async () => {} });
    assert.match(rows, /^session-document false: .*no end within/);
    assert.deepEqual(signals, ['HUP']);
  });

  it("names the account's preferences, but not their values", async () => {
    const findings = new Findings();
    const inputs = { s3BucketName: 'private', kmsKeyId: '', runAsEnabled: true, shellProfile: { linux: '' } };
    const withDocument = fakeSsm(() => ({ $metadata: {}, Content: JSON.stringify({ inputs }) }));
    await readPreferences(withDocument, findings);
    assert.equal(findings.answers.get('session-preferences'), 's3BucketName, runAsEnabled');
    const without = fakeSsm(() => {
      throw awsError('InvalidDocument');
    });
    await readPreferences(without, findings);
    assert.equal(findings.answers.get('session-preferences'), 'none');
  });
});
