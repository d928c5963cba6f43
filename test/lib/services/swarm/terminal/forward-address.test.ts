import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { describe, it } from 'node:test';
import { fileURLToPath } from 'node:url';
import { withoutOwnNetwork, withoutPrograms } from '../../../../support/computer.ts';

const FOLDER = fileURLToPath(new URL('../../../../../templates', import.meta.url));

/** Listens as Go and Node.js do, in a network whose loopback has no IPv6. */
const CONTAINER = `
import os, socket, subprocess
from everswarm.terminal import forward
subprocess.run(["ip", "link", "set", "lo", "up"], check=True)
subprocess.run(["ip", "-6", "address", "flush", "dev", "lo"], check=True)
server = socket.create_server(("::", 8025), family=socket.AF_INET6, dualstack_ipv6=True)
server.settimeout(5)
stream = forward.connect_to(os.getpid(), 8025)
print(server.accept()[1][0])
`;

describe('the address to which a machine forwards', { skip: withoutPrograms('python3') || withoutOwnNetwork() }, () => {
  it('is that of IPv4 if a program listens on ::, and its container has no ::1', () => {
    const words = ['--map-root-user', '--net', 'python3', '-B', '-c', CONTAINER];
    assert.equal(execFileSync('unshare', words, { cwd: FOLDER, encoding: 'utf8' }), '::ffff:127.0.0.1\n');
  });
});
