import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { createServer } from 'node:http';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, it } from 'node:test';
import type { Snapshot } from '@aws-sdk/client-ec2';
import { type SendCommandRequest, SSMClient } from '@aws-sdk/client-ssm';
import type { Clock } from '../../../lib/base/clock.ts';
import { checkRules } from '../../../scripts/verify-aws/balancer/rules.ts';
import { checkBackupPolicy } from '../../../scripts/verify-aws/cluster/backup-policy.ts';
import { checkScheduledBackup } from '../../../scripts/verify-aws/cluster/scheduled-backup.ts';
import { Findings } from '../../../scripts/verify-aws/findings.ts';
import { namesOf } from '../../../scripts/verify-aws/names.ts';
import { checkIpvs } from '../../../scripts/verify-aws/service/ipvs.ts';
import { SAMPLE } from '../../../scripts/verify-aws/trials/commands.ts';
import { askAboutSharing } from '../../../scripts/verify-aws/trials/crash.ts';
import { checkBlank } from '../../../scripts/verify-aws/trials/volume.ts';
import { snapshot } from '../../lib/operate/snapshot.ts';
import { createOperateWorld } from '../../lib/operate/world.ts';
import { awsError, fakeBalancer, fakeEc2, fakeSsm } from '../../support/fake-aws.ts';
import { INGRESS } from '../../support/ingress.ts';
import { rowsOf } from './rows.ts';

/** A clock whose sleeps take no time. */
function hastyClock(): Clock {
  let now = 0;
  return {
    now: () => now,
    monotonic: () => now,
    async sleep(milliseconds) {
      now += milliseconds;
    },
  };
}

/** Systems Manager, where each command has this output on each machine. `undefined`: it stays pending. */
function commanded(outputOf: (request: SendCommandRequest) => string | undefined) {
  const outputs: (string | undefined)[] = [];
  return fakeSsm((_, input) => {
    if ('DocumentName' in input) {
      const CommandId = String(outputs.push(outputOf({ ...input, DocumentName: '' } as SendCommandRequest)) - 1);
      return { $metadata: {}, Command: { CommandId } };
    }
    const output = outputs['CommandId' in input ? Number(input.CommandId) : -1];
    const Status = output === undefined ? 'Pending' : 'Success';
    return { $metadata: {}, Status, StatusDetails: Status, StandardOutputContent: output };
  });
}

describe('npm run verify:aws, where AWS is unlike the lab', () => {
  it('tells zeros from random bytes and from data, with the real script', async (t) => {
    const directory = await mkdtemp(join(tmpdir(), 'everswarm-volume-'));
    t.after(() => rm(directory, { recursive: true }));
    const file = join(directory, 'volume');
    const ssm = commanded(({ Parameters }) => {
      const script = String(Parameters?.['commands']).replaceAll(/\/dev\/disk\/\S+_vol0a/g, file);
      return spawnSync('sh', ['-c', script.replace('test -b', 'test -f')], { encoding: 'utf8' }).stdout;
    });
    for (const [bytes, expected] of [
      [Buffer.alloc(SAMPLE), /^new-volume true: zeros/],
      [randomBytes(SAMPLE), /^new-volume true: random/],
      [Buffer.alloc(SAMPLE, 0xff), /^new-volume false: neither/],
    ] as const) {
      await writeFile(file, bytes);
      const findings = new Findings();
      await checkBlank({ clients: { ssm }, clock: hastyClock() }, { InstanceId: 'i-1', VolumeId: 'vol-0a' }, findings);
      assert.match(rowsOf(findings), expected);
    }
  });

  it('reports one machine without the settings for IPVS', async () => {
    const { operator } = await createOperateWorld();
    const values = ['0\n'];
    const ssm = commanded(() => values.pop() ?? '1\n');
    const findings = new Findings();
    await checkIpvs({ operator, clients: { ssm }, clock: hastyClock() }, findings);
    assert.match(rowsOf(findings), /^ipvs-settings false: `expire_nodest_conn` is 0 on 1, 1 on \d of \d machines$/);
  });

  it('says in which order a crashed machine holds up a healthy one', async () => {
    const ssm = commanded(({ InstanceIds = [] }) => (InstanceIds[0] === 'i-healthy' ? '' : undefined));
    const findings = new Findings();
    await askAboutSharing({ clients: { ssm }, clock: hastyClock(), healthy: 'i-healthy' }, 'i-crashed', findings);
    const answer = /^Named first, the healthy one answers after [\d.]+ s\. Named second, it is Pending after 15 s$/;
    assert.match(String(findings.answers.get('shared-command')), answer);
  });

  it('reports a refused rule, and still tries the other one', async () => {
    const { operator } = await createOperateWorld();
    const balancer = fakeBalancer((_, input) => {
      const hosts = 'Conditions' in input ? input.Conditions?.[0]?.HostHeaderConfig?.Values : undefined;
      if (hosts !== undefined && hosts.length > 3) throw awsError('ValidationError');
      return { $metadata: {}, TargetGroups: [{ TargetGroupArn: 'arn' }] };
    });
    const findings = new Findings();
    await checkRules({ operator, clients: { balancer, ssm: commanded(() => '') }, ingress: INGRESS }, findings);
    assert.match(rowsOf(findings), /^rule-hosts false: ValidationError/);
    assert.equal(findings.answers.get('rule-protocols'), 'yes');
  });

  it('counts only a complete backup of a schedule with its tags, and fails only a run that has waited', async () => {
    const check = async (awaitsBackup: boolean, more: Partial<Snapshot>) => {
      const Snapshots = [snapshot('snap-1', '10.42.0.10', 0, more)];
      const ec2 = fakeEc2(() => ({ $metadata: {}, Volumes: [{ VolumeId: 'vol-10.42.0.10' }], Snapshots }));
      const hasty = hastyClock();
      const clock = { ...hasty, sleep: () => hasty.sleep(3_600_000) };
      const [names, findings] = [namesOf('verify-1a2b3c') ?? assert.fail(), new Findings()];
      await checkScheduledBackup({ names, clients: { ec2 }, clock, findings, tell() {}, awaitsBackup });
      return findings.skipped.get('scheduled-backup') ?? rowsOf(findings);
    };
    assert.equal(await check(false, {}), 'scheduled-backup true: 1 of 1 volumes have one');
    assert.match(await check(false, { State: 'pending' }), /^0 of 1 .* add --backup$/);
    for (const Key of ['everswarm:logical-id', 'aws:dlm:lifecycle-policy-id']) {
      assert.match(await check(true, { Tags: [{ Key, Value: 'only' }] }), /^scheduled-backup false: 0 of 1/);
    }
  });

  it('reports a policy for backups that has an error, or that misses a volume', async (t) => {
    let State = 'ERROR';
    const server = createServer(({ url, headers }, response) => {
      const isRight = url === '/policies/policy-1' && headers.authorization?.includes('/eu-west-1/dlm/aws4_request');
      const PolicyDetails = { TargetTags: [{ Key: 'backup', Value: 'demo' }] };
      response.writeHead(isRight ? 200 : 404).end(JSON.stringify({ Policy: { State, PolicyDetails } }));
    }).listen(0, '127.0.0.1');
    t.after(() => server.close().closeAllConnections());
    await once(server, 'listening');
    const endpoint = `http://127.0.0.1:${Object(server.address()).port}`;
    const credentials = { accessKeyId: 'test', secretAccessKey: 'test' };
    const ssm = new SSMClient({ region: 'eu-west-1', endpoint, credentials });
    const check = async (volumes: number, id = 'policy-1') => {
      const Volumes = Array.from({ length: volumes }, (_, index) => ({ VolumeId: `vol-${index}` }));
      const ec2 = fakeEc2(() => ({ $metadata: {}, Volumes }));
      const findings = new Findings();
      await checkBackupPolicy({ clients: { ec2, ssm }, clock: hastyClock() }, id, findings);
      return rowsOf(findings);
    };
    assert.equal(await check(3), 'backup-policy false: ERROR, for 3 of 3 volumes');
    State = 'ENABLED';
    assert.equal(await check(2), 'backup-policy false: ENABLED, for 2 of 3 volumes');
    assert.match(await check(3, 'policy-2'), /^backup-policy false: GetLifecyclePolicy answers 404/);
  });
});
