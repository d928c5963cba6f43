import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { describe, it } from 'node:test';
import { withoutPrograms } from '../../../../support/computer.ts';

const TEMPLATES = new URL('../../../../../templates/', import.meta.url);
/** Runs the machine's program with the engine's answer from the input, and prints what the operator would get. */
const PROGRAM = `
import json, sys, tempfile, types
from everswarm.terminal import examine
container = json.load(sys.stdin)
examine.ask = lambda method, path: container
operator = types.SimpleNamespace(send=lambda kind, facts: print(json.dumps(facts)))
with tempfile.TemporaryDirectory() as directory:
    sys.argv[1:] = [directory + "/docker.sock", directory]
    examine.examine(operator, {"container": "c"})
`;

function wasUnhealthyAfter(failedChecks: number): unknown {
  const State = { Running: false, OOMKilled: false, Health: { Status: 'unhealthy', FailingStreak: failedChecks } };
  const input = JSON.stringify({ Id: 'c', Image: 'i', HostConfig: {}, Config: { Healthcheck: { Retries: 5 } }, State });
  const output = execFileSync('python3', ['-B', '-c', PROGRAM], { cwd: TEMPLATES, input, encoding: 'utf8' });
  return JSON.parse(output).wasUnhealthy;
}

describe('a machine that examines a stopped container', { skip: withoutPrograms('python3') }, () => {
  it('calls the container unhealthy only if its health check has used up its retries', () => {
    assert.deepEqual([4, 5].map(wasUnhealthyAfter), [false, true]);
  });
});
