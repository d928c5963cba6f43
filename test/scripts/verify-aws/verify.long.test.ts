import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { mkdtemp, readFile, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { text } from 'node:stream/consumers';
import { after, before, describe, it } from 'node:test';
import { fileURLToPath } from 'node:url';
import { CloudFormationClient, DescribeStacksCommand } from '@aws-sdk/client-cloudformation';
import { DescribeLogGroupsCommand } from '@aws-sdk/client-cloudwatch-logs';
import { DescribeInstancesCommand, DescribeSnapshotsCommand, DescribeVolumesCommand } from '@aws-sdk/client-ec2';
import {
  DescribeLoadBalancersCommand,
  DescribeTargetGroupsCommand,
  ElasticLoadBalancingV2Client,
} from '@aws-sdk/client-elastic-load-balancing-v2';
import { ListBucketsCommand, S3Client } from '@aws-sdk/client-s3';
import { LAB_CREDENTIALS } from '../../../lab/cli/credentials.ts';
import { exportedVariables } from '../../../lab/cli/environment.ts';
import { createClients, destroyClients } from '../../../lab/cloudformation/clients.ts';
import { LAB_REGION, type Lab, startLab } from '../../../lab/lab.ts';

const ROOT = fileURLToPath(new URL('../../..', import.meta.url));

// Simulated machines have no Docker. `npm run bench -- verify` makes a whole run.
describe('npm run verify:aws', () => {
  let lab: Lab;
  let directory: string;
  let report: string;

  before(async () => {
    directory = await mkdtemp(join(tmpdir(), 'everswarm-verify-'));
    report = join(directory, 'report.md');
    lab = await startLab({
      name: `verify-${process.pid}`,
      fleet: 'simulated',
      stateDirectory: join(directory, 'state'),
      progress: () => {},
      // Long enough to be measured.
      settings: {
        pendingMilliseconds: 1_000,
        agentLostMilliseconds: 3_000,
        cleanStopMilliseconds: 4_000,
        terminateHow: 'clean',
      },
    });
  });
  after(async () => {
    await lab.stop();
    await rm(directory, { recursive: true, force: true });
  });

  /** Runs the command. @param interruptAt the AWS call at which it gets one Ctrl-C, because the third ends it */
  async function verify(interruptAt?: string): Promise<{ readonly code: number; readonly output: string }> {
    const child = spawn(process.execPath, ['scripts/verify-aws/main.ts', '--yes', '--backup', '--report', report], {
      cwd: ROOT,
      env: { ...process.env, ...exportedVariables(lab.endpoint), EVERSWARM_DOCKER: 'false' },
    });
    const ended = new Promise<number>((settle) => child.once('close', (code) => settle(code ?? -1)));
    const ignore = lab.region.calls.listen(({ action }) => {
      if (action !== interruptAt) return;
      ignore();
      child.kill('SIGINT');
    });
    const readOutput = async () => {
      const lines: string[] = [];
      for await (const line of createInterface(child.stdout)) {
        lines.push(line);
        // The full hour comes early.
        if (line.includes("for AWS's scheduled backups")) await lab.services.lifecycle.runNow();
      }
      return lines.join('\n');
    };
    const [output, errors, code] = await Promise.all([readOutput(), text(child.stderr), ended]);
    ignore();
    return { code, output: output + errors };
  }

  /** Everything in the account that costs money, and target groups, which stay without their load balancer. */
  async function leftovers(): Promise<readonly unknown[]> {
    const options = { region: LAB_REGION.region, endpoint: lab.endpoint, credentials: LAB_CREDENTIALS };
    const clients = createClients(options);
    const balancer = new ElasticLoadBalancingV2Client(options);
    const alive = [{ Name: 'instance-state-name', Values: ['pending', 'running', 'shutting-down', 'stopped'] }];
    const found = await Promise.all([
      new CloudFormationClient(options).send(new DescribeStacksCommand()).then(({ Stacks }) => Stacks),
      new S3Client(options).send(new ListBucketsCommand()).then(({ Buckets }) => Buckets),
      clients.ec2.send(new DescribeInstancesCommand({ Filters: alive })).then(({ Reservations }) => Reservations),
      clients.ec2.send(new DescribeVolumesCommand()).then(({ Volumes }) => Volumes),
      clients.ec2.send(new DescribeSnapshotsCommand({ OwnerIds: ['self'] })).then(({ Snapshots }) => Snapshots),
      balancer.send(new DescribeLoadBalancersCommand()).then(({ LoadBalancers }) => LoadBalancers),
      balancer.send(new DescribeTargetGroupsCommand()).then(({ TargetGroups }) => TargetGroups),
      clients.logs.send(new DescribeLogGroupsCommand()).then(({ logGroups }) => logGroups),
    ]);
    destroyClients(clients);
    return found.flatMap((one: readonly unknown[] = []) => one);
  }

  it('continues after a failed `deploy`, and removes everything', async () => {
    const { code, output } = await verify();
    const markdown = await readFile(report, 'utf8');
    const different = markdown.split('\n').filter((line) => /\*\*different\*\*|^\*\*|^- /.test(line));
    assert.deepEqual(
      different.map((line) => line.split('`')[1]),
      ['first-deploy'],
      `${output}\n${markdown}`,
    );
    assert.match(markdown, /`denied-command` \| as assumed/);
    assert.match(markdown, /`scheduled-backup` \| as assumed.*3 of 3 volumes/);
    assert.match(markdown, /`leftovers` \| as assumed.*secret: 1/);
    assert.doesNotMatch(markdown, /^\| from .*unknown/m);
    assert.equal(code, 1);
    assert.match(markdown, /`last-snapshot`.* of 3 have them/);
    assert.doesNotMatch(markdown, new RegExp(LAB_REGION.account));
    assert.deepEqual(await leftovers(), []);
  });

  it('removes everything after Ctrl-C, also while CloudFormation still creates the cluster', async () => {
    const { code, output } = await verify('RunInstances');
    assert.equal(code, 1, output);
    assert.match(await readFile(report, 'utf8'), /The run failed:\*\* interrupted/);
    assert.deepEqual(await leftovers(), []);
  });
});
