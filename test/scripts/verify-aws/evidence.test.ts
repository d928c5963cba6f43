import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, it } from 'node:test';
import { GetConsoleOutputCommand } from '@aws-sdk/client-ec2';
import { systemClock } from '../../../lib/base/system-clock.ts';
import { readClusterEvidence } from '../../../scripts/verify-aws/evidence/cluster.ts';
import { EvidenceCollector } from '../../../scripts/verify-aws/evidence/collector.ts';
import { describeCollections } from '../../../scripts/verify-aws/evidence/excerpts.ts';
import type { EvidenceSource } from '../../../scripts/verify-aws/evidence/machines.ts';
import { EVIDENCE_SCRIPT, parseTopics } from '../../../scripts/verify-aws/evidence/script.ts';

describe('the evidence of npm run verify:aws', () => {
  it('has the console of a machine without an agent that was replaced during the deployment', async () => {
    const deployment = Promise.withResolvers<void>();
    let Instances = [{ InstanceId: 'i-1' }];
    const send = async (command: unknown) => {
      if (!(command instanceof GetConsoleOutputCommand)) return { Reservations: [{ Instances }] };
      Instances = [];
      deployment.reject(new Error('not whole'));
      return { Output: btoa(`everswarm-boot: THE-CAUSE\n${'started\n'.repeat(50)}`) };
    };
    const clock = { ...systemClock, sleep: (_: number, signal: AbortSignal) => systemClock.sleep(1, signal) };
    const source = { names: {}, clock, clients: { ec2: { send }, ssm: { send: async () => ({}) } } };
    const collector = new EvidenceCollector(source as unknown as EvidenceSource);
    await assert.rejects(
      collector.during('the deployment', () => deployment.promise),
      /not whole/,
    );
    assert.match(describeCollections(collector.collections, 9_000).join(), /failed.*not registered.*THE-CAUSE/);
  });

  it("says what it can't read instead of throwing, so that the removal follows", async () => {
    const client = { send: () => Promise.reject(new Error('denied')) };
    const source = {
      names: { cluster: 'verify-1a2b3c' },
      clients: { ssm: client, ec2: client, cloudformation: client },
    };
    const machines = [{ id: 'i-1', imageId: 'ami-1', summary: '', topics: new Map() }];
    const collection = { after: 'the deployment', hasFailed: true, machines, error: undefined };
    const { events, warnings, setup } = await readClusterEvidence(source as never, [collection]);
    assert.deepEqual(
      [...events, ...warnings, ...setup].map((line) => /^can't read (.*?):/.exec(line)?.[1]),
      ['the events', 'all of them', 'the AMIs', 'the security groups'],
    );
  });

  it("has the end of long journals within the output limit, and doesn't start a stopped engine", async (test) => {
    const directory = await mkdtemp(join(tmpdir(), 'everswarm-evidence-'));
    test.after(() => rm(directory, { recursive: true }));
    const programs = {
      journalctl: 'seq 20000; echo THE-CAUSE',
      systemctl: 'exit 3',
      docker: 'echo STARTED',
      dockerd: '',
      dmesg: '',
      'iptables-save': 'printf "%s\\n" "[0:0] -A UNUSED -j DROP" "[9:90] -A INPUT -j DROP" "[9:90] -A OPEN -j ACCEPT"',
    };
    for (const [name, body] of Object.entries(programs)) {
      await writeFile(join(directory, name), `#!/bin/sh\n${body}\n`, { mode: 0o755 });
    }
    const env = { PATH: `${directory}:${process.env['PATH']}` };
    const output = execFileSync('sh', ['-c', EVIDENCE_SCRIPT.join('\n')], { env, encoding: 'utf8' });
    assert.match(parseTopics(output).get('journal of Docker') ?? '', /20000\nTHE-CAUSE$/);
    assert.equal(parseTopics(output).get('firewall rules that have blocked packets'), '[9:90] -A INPUT -j DROP');
    assert.ok(output.length < 24_000);
    assert.doesNotMatch(output, /STARTED/);
  });
});
