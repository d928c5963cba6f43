import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import type { SendCommandRequest } from '@aws-sdk/client-ssm';
import { errorMessage } from '../../../lib/aws/errors.ts';
import { runningMachines } from '../../../scripts/verify-aws/service/machines.ts';
import { checkOverlay } from '../../../scripts/verify-aws/service/overlay.ts';
import { createOperateWorld } from '../../lib/operate/world.ts';
import { fakeSsm } from '../../support/fake-aws.ts';

/** Whether something passes between two machines, given by their order. */
type Passes = (from: number, to: number) => boolean;
const always: Passes = () => true;
const { operator } = await createOperateWorld();
const machines = await runningMachines(operator);

/** @param lateSeconds how much later than the previous machine each machine tests the ports */
function check(request: Passes, vxlan: Passes, lateSeconds = 0): Promise<string> {
  const tasks = (own: number) => machines.filter((_, other) => request(own, other)).map(({ id }) => id);
  const ports = (own: number) => [
    own * lateSeconds,
    ...machines.flatMap(({ privateIp }) => [`UDP 7946 from ${privateIp}`, `TCP 7946 to ${privateIp}`]),
    ...machines.filter((_, other) => vxlan(other, own)).map(({ privateIp }) => `UDP 4789 from ${privateIp}`),
  ];
  const ssm = fakeSsm((_, input) => {
    if (!('InstanceId' in input && 'CommandId' in input)) {
      return { $metadata: {}, Command: { CommandId: (input as SendCommandRequest).Parameters?.['commands']?.[0] } };
    }
    const own = machines.findIndex(({ id }) => id === input.InstanceId);
    const lines = input.CommandId?.startsWith('python3') ? ports(own) : tasks(own);
    return { $metadata: {}, Status: 'Success', StandardOutputContent: lines.join('\n') };
  });
  let now = 0;
  const sleep = async (milliseconds: number) => {
    now += milliseconds;
  };
  const clock = { now: () => now, monotonic: () => now, sleep };
  return checkOverlay({ operator, clock, clients: { ssm } }).catch(errorMessage);
}

describe("the overlay network's row of npm run verify:aws", () => {
  const onlyLocal: Passes = (from, to) => from === to;

  it('holds if all machines reach each other', async () => {
    assert.match(await check(always, always), /^each of \d machines reaches/);
  });

  it('names the port and the direction if only two machines are cut off from each other', async () => {
    const passes: Passes = (from, to) => from !== 0 || to !== 1;
    const row = await check(passes, passes);
    assert.ok(row.includes(`4789 (VXLAN) is closed from ${machines[0]?.privateIp} to ${machines[1]?.privateIp};`), row);
  });

  it('tells a closed port from another cause', async () => {
    assert.match(
      await check(onlyLocal, onlyLocal),
      /4789 \(VXLAN\) is closed between any two.*7946 \(gossip\) is open/,
    );
    assert.match(await check(onlyLocal, always), /no request was answered between any two.*4789 \(VXLAN\) is open/);
  });

  it("calls no port closed if the machines didn't listen at the same time", async () => {
    assert.match(await check(onlyLocal, onlyLocal, 15), /The test of the ports failed: .*same time$/);
  });
});
