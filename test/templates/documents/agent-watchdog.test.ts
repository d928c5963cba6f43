import assert from 'node:assert/strict';
import { readdir } from 'node:fs/promises';
import { describe, it } from 'node:test';
import { documentScript } from '../../../lib/aws/ssm/documents/documents.ts';
import { parseProbeReport } from '../../../lib/controller/observe/reports/probe-report.ts';
import type { StubMachine } from '../../lib/aws/machine.ts';
import { machine } from '../../lib/aws/swarm-machine.ts';

const UNIT = 'everswarm-agent-watchdog.service';

/** A machine as the boot script leaves it. Its engine is stopped. */
async function bootedMachine(): Promise<StubMachine> {
  const made = await machine('inactive false');
  await made.put('state/mounted', '');
  await made.put('units/multi-user.target.wants/everswarm-boot.service', '');
  await made.stub('systemctl', 'case "$1" in restart) touch active ;; is-active) [ -e active ] ;; esac');
  return made;
}

const probe = (made: StubMachine) => made.run(documentScript('demo', 'probe', made.paths));
const countStarts = async (made: StubMachine) =>
  (await made.calls()).filter((call) => call === `systemctl restart --no-block ${UNIT}`).length;

describe('the watchdog of the SSM agent', () => {
  it('is installed by a probe, also for later boots, and is then left running', async () => {
    await using made = await bootedMachine();
    await probe(made);
    const firstCommand = await made.read('run/last-command');
    await probe(made);
    assert.equal(await countStarts(made), 1);
    assert.match(await made.read(`units/multi-user.target.wants/${UNIT}`), /^ExecStart=.*agent-watchdog\.py/m);
    assert.notEqual(await made.read('run/last-command'), firstCommand);
  });

  it('is replaced if the machine has another version', async () => {
    await using made = await bootedMachine();
    await probe(made);
    await made.put('state/agent-watchdog.py', 'older');
    await probe(made);
    assert.equal(await countStarts(made), 2);
    assert.match(await made.read('state/agent-watchdog.py'), /PACKED/);
  });

  it("is described in the probe's report, also if it has stopped", async () => {
    await using made = await bootedMachine();
    const reported = async () => {
      const parsed = parseProbeReport((await probe(made)).stdout);
      return parsed.ok ? parsed.probe.watchdog : assert.fail(parsed.reason);
    };
    assert.deepEqual(await reported(), { state: 'starting', restarts: 0 });
    await made.put('run/agent-watchdog', 'connected 2');
    assert.deepEqual(await reported(), { state: 'connected', restarts: 2 });
    await made.stub('systemctl', 'exit 3');
    assert.deepEqual(await reported(), { state: 'stopped', restarts: 2 });
    await made.put('run/agent-watchdog', 'garbage');
    assert.equal(await reported(), undefined);
  });

  it("is reported as missing if it can't be installed, and the probe still answers", async () => {
    await using made = await bootedMachine();
    await made.stub('mv', 'echo no space left >&2; exit 1');
    const { code, stdout, stderr } = await probe(made);
    assert.deepEqual([code, stderr, await countStarts(made)], [0, '', 0]);
    assert.match(stdout, /^everswarm-probe 1\n.*\nwatchdog missing 0\n.*\nend\n$/s);
    assert.deepEqual(await readdir(made.paths.state), ['mounted']);
  });
});
