import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { renderBoot } from '../../lib/aws/boot/boot.ts';
import { documentScript } from '../../lib/aws/ssm/documents/documents.ts';
import { SECOND } from '../../lib/base/time.ts';
import { parseProbeReport } from '../../lib/controller/observe/reports/probe-report.ts';
import { FakeRegion } from '../lab/machines/fake-region.ts';
import { unfitHost } from '../lab/machines/unfit-host.ts';
import { committed } from '../support/cluster.ts';
import { createSmallSwarm, MANAGER, type SmallSwarm, WORKER } from './small-swarm.ts';

const INSTANCE_IDS = { [MANAGER]: 'i-0000000a', [WORKER]: 'i-0000000b' };
type Address = keyof typeof INSTANCE_IDS;

/** The lab's Systems Manager, as a rule for the machine's own firewall. */
const TO_SYSTEMS_MANAGER = 'OUTPUT -d 169.254.169.254 -p tcp --dport 4566';
const AGENT_PROCESS = 'systemctl show --value --property MainPID amazon-ssm-agent';
const LIST_RESTARTS = 'journalctl -b -q -o cat -u everswarm-agent-watchdog | grep ^restarting || true';
const LIST_FOLDERS = 'ls /var/lib/amazon/ssm/*/document/orchestration';
/** Longer than the watchdog waits before a restart, with two of its checks. */
const PAST_A_RESTART = 265 * SECOND;

// The tests wait for the watchdog's real timers, so each machine has its own test, and both run at once.
describe('the watchdog of the SSM agent', { skip: await unfitHost(), concurrency: true, timeout: 900_000 }, () => {
  const region = new FakeRegion();
  let swarm: SmallSwarm;
  before(async () => {
    const boot = renderBoot({ committed: committed(), group: 'workers' });
    swarm = await createSmallSwarm(`watchdog-${process.pid}`, region, boot);
    for (const address of [MANAGER, WORKER]) await swarm.succeed(address, documentScript('demo', 'probe'));
  });
  after(() => swarm?.[Symbol.asyncDispose]());

  /** Runs a script beside the agent, so that the script is no sign of life. */
  async function inspect(address: Address, script: string): Promise<string> {
    const { code, stdout, stderr } = await swarm.fleet.exec(INSTANCE_IDS[address], ['bash', '-c', script]);
    assert.equal(code, 0, `${script}\n${stderr}`);
    return stdout.trim();
  }

  async function measureAnswer(address: Address): Promise<string> {
    const began = performance.now();
    assert.equal((await region.command(address, 'true', 600)).status, 'Success');
    return `answered after ${Math.round((performance.now() - began) / SECOND)} s`;
  }

  it('starts at a boot, spares a quiet agent, and waits for the end of a network outage', async (test) => {
    await swarm.fleet.reboot(INSTANCE_IDS[WORKER]);
    await sleep(PAST_A_RESTART + 15 * SECOND);
    assert.equal(await inspect(WORKER, 'systemctl is-active everswarm-agent-watchdog'), 'active');
    assert.equal(await inspect(WORKER, LIST_RESTARTS), '');
    const report = parseProbeReport(await inspect(WORKER, documentScript('demo', 'probe')));
    assert.deepEqual(Object(report).probe?.watchdog, { state: 'connected', restarts: 0 });
    const watchdog = '$(systemctl show --value --property MainPID everswarm-agent-watchdog)';
    test.diagnostic(await inspect(WORKER, `grep -E '^(VmRSS|RssAnon)' /proc/${watchdog}/status`));

    await inspect(WORKER, `iptables -I ${TO_SYSTEMS_MANAGER} -j DROP`);
    await sleep(PAST_A_RESTART + 20 * SECOND);
    assert.equal(await inspect(WORKER, LIST_RESTARTS), '');
    await inspect(WORKER, `iptables -D ${TO_SYSTEMS_MANAGER} -j DROP`);
    test.diagnostic(await measureAnswer(WORKER));
    test.diagnostic(await inspect(WORKER, 'journalctl -b -q -u amazon-ssm-agent -u everswarm-agent-watchdog'));
  });

  it('spares a running command and its folder, and then wakes an agent that sleeps', async (test) => {
    const agent = await inspect(MANAGER, AGENT_PROCESS);
    const script = `touch /run/began; until [ -e /run/finish ]; do sleep 1; done; ${AGENT_PROCESS}`;
    const command = region.command(MANAGER, script, 600);
    await inspect(MANAGER, 'until [ -e /run/began ]; do sleep 0.1; done');
    await inspect(MANAGER, `iptables -I ${TO_SYSTEMS_MANAGER} -j REJECT`);
    const folders = await inspect(MANAGER, LIST_FOLDERS);
    await sleep(PAST_A_RESTART + 55 * SECOND);
    const remainingFolders = await inspect(MANAGER, LIST_FOLDERS);
    test.diagnostic(`folders before: ${folders.split('\n')}; after: ${remainingFolders.split('\n')}`);
    await inspect(MANAGER, `iptables -D ${TO_SYSTEMS_MANAGER} -j REJECT && touch /run/finish`);
    const { commandId, stdout } = await command;
    assert.equal(stdout.trim(), agent);
    assert.notEqual(folders, commandId);
    assert.equal(remainingFolders, commandId);

    // An agent whose first contact fails sleeps for five minutes.
    await inspect(MANAGER, `iptables -I ${TO_SYSTEMS_MANAGER} -j REJECT && systemctl restart amazon-ssm-agent`);
    await sleep(10 * SECOND);
    await inspect(MANAGER, `iptables -D ${TO_SYSTEMS_MANAGER} -j REJECT`);
    const earlier = await inspect(MANAGER, LIST_RESTARTS);
    test.diagnostic(await measureAnswer(MANAGER));
    const newRestarts = (await inspect(MANAGER, LIST_RESTARTS)).slice(earlier.length).trim();
    assert.match(newRestarts, /^restarting amazon-ssm-agent\.service, [^\n]*$/);
    test.diagnostic(await inspect(MANAGER, 'journalctl -b -q -u amazon-ssm-agent -u everswarm-agent-watchdog'));
  });
});
