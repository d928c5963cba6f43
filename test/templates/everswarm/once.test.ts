import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { python } from './resources/python.ts';

const PROGRAM = `
from everswarm.terminal.once import spec_for_once
request = {"user": "", "directory": "", "command": ["true"], "env": [], "tty": False, "input": False}
print(json.dumps(spec_for_once(json.loads(sys.argv[1]), request)["TaskTemplate"]["ContainerSpec"]))`;

function containerForOnce(ContainerSpec: object) {
  const TaskTemplate = { ContainerSpec, Networks: [{ Target: 'shop_default', Aliases: ['db'] }] };
  return python(PROGRAM, [JSON.stringify({ Name: 'shop_db', TaskTemplate })]);
}

describe('the task of `everswarm run`', () => {
  it("has no host name that would lead the service's name to the task itself", async () => {
    for (const [Hostname, expected] of Object.entries({ db: '', 'db.task': '', other: 'other' })) {
      assert.equal((await containerForOnce({ Hostname })).Hostname, expected);
    }
  });

  it('keeps only the label that opts out of keepalive', async () => {
    const optOut = { 'everswarm.keepalive': 'false' };
    assert.deepEqual((await containerForOnce({ Labels: { ...optOut, 'traefik.enable': 'true' } })).Labels, optOut);
  });
});
