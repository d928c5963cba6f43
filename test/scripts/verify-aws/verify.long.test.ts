import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { mkdtemp, readFile, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { text } from 'node:stream/consumers';
import { afterEach, beforeEach, describe, it } from 'node:test';
import { fileURLToPath } from 'node:url';
import { PLANTED_FAULTS } from '../../../lab/bench/verify/faults.ts';
import { findLeftovers } from '../../../lab/bench/verify/leftovers.ts';
import { exportedVariables } from '../../../lab/cli/environment.ts';
import { LAB_REGION, type Lab, startLab } from '../../../lab/lab.ts';
import { publishImage } from '../../../lab/region/ec2/images.ts';

const ROOT = fileURLToPath(new URL('../../..', import.meta.url));

// Simulated machines have no Docker. `npm run bench -- verify` makes a whole run.
describe('npm run verify:aws', () => {
  let lab: Lab;
  let directory: string;
  let report: string;

  beforeEach(async () => {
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
        // A deployment waits for a broken cluster until a minute before this limit.
        longestInvocationMilliseconds: 150_000,
        terminateHow: 'clean',
      },
    });
  });
  afterEach(async () => {
    await lab.stop();
    await rm(directory, { recursive: true, force: true });
  });

  /** Runs the command. @param interruptAt the AWS call at which it gets one Ctrl-C, because the third ends it */
  async function verify(interruptAt?: string) {
    let earlyReport = '';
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
        if (line.includes('removing the trial machines')) earlyReport = await readFile(report, 'utf8').catch(String);
        // The full hour comes early.
        if (line.includes("for AWS's scheduled backups")) await lab.services.lifecycle.runNow();
      }
      return lines.join('\n');
    };
    const [output, errors, code] = await Promise.all([readOutput(), text(child.stderr), ended]);
    ignore();
    return { code, output: output + errors, earlyReport };
  }

  it('continues after a failed `deploy`, and removes everything', async () => {
    const { code, output } = await verify();
    const markdown = await readFile(report, 'utf8');
    const different = markdown.split('\n').filter((line) => /\*\*different\*\*|^\*\*|^- [^`]/.test(line));
    assert.deepEqual(
      different.map((line) => line.split('`')[1]),
      ['plain-deploy', 'first-deploy'],
      `${output}\n${markdown}`,
    );
    assert.match(markdown, /`denied-command` \| as assumed/);
    assert.match(markdown, /`scheduled-backup` \| as assumed.*3 of 3 volumes/);
    assert.match(markdown, /`leftovers` \| as assumed.*secret: 1/);
    assert.doesNotMatch(markdown, /^\| from .*unknown/m);
    assert.equal(code, 1);
    assert.match(markdown, /`last-snapshot`.* of 3 have them/);
    assert.doesNotMatch(markdown, new RegExp(LAB_REGION.account));
    assert.deepEqual(await findLeftovers(lab), []);
  });

  it('explains a failed boot before the removal, and still runs the trial machines', async () => {
    const { ec2 } = lab.region.internals;
    for (const parameter of [...ec2.publicParameters.keys()]) publishImage(ec2, parameter, 'breaks-docker');
    const { code, output, earlyReport } = await verify();
    assert.equal(code, 1, output);
    assert.match(earlyReport, /The run failed:\*\* the deployment failed/);
    assert.match(earlyReport, /^everswarm-boot: .*unable to configure the Docker daemon/m);
    assert.match(earlyReport, /^AMI ami-\w+: \w/m);
    assert.match(earlyReport, /Z action launch /);
    assert.match(earlyReport, /`document-hash` \| as assumed/);
    // The trial machines measure every delay but this one, which comes from the repair of a working cluster.
    assert.doesNotMatch(earlyReport, /^\| from (?!TerminateInstances with SkipOsShutdown).*unknown/m);
    assert.doesNotMatch(earlyReport, new RegExp(LAB_REGION.account));
    assert.doesNotMatch(await readFile(report, 'utf8'), /Not everything was removed/);
    assert.deepEqual(await findLeftovers(lab), []);
  });

  it('blames no check for a controller that never completes a pass, and still tries the rules', async () => {
    PLANTED_FAULTS['controller-denied']?.plant(lab);
    const { earlyReport } = await verify();
    assert.match(earlyReport, /The run failed:.*not authorized to perform: ec2:DescribeInstances/);
    assert.doesNotMatch(earlyReport, /\*\*different\*\*/);
    assert.match(earlyReport, /`rule-hosts` \| as assumed/);
    assert.deepEqual(await findLeftovers(lab), []);
  });

  it("removes everything after Ctrl-C during the deployment, also if the report can't be written", async () => {
    report = join(directory, 'missing', 'report.md');
    const { code, output } = await verify('RunInstances');
    assert.equal(code, 1, output);
    assert.match(output, /The run failed:\*\* interrupted/);
    assert.deepEqual(await findLeftovers(lab), []);
  });
});
