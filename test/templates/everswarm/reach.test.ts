import assert from 'node:assert/strict';
import { mkdtempDisposable } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { it } from 'node:test';
import { withoutOwnNetwork, withoutPrograms } from '../../support/computer.ts';
import { python } from './resources/python.ts';

/** Docker's folder of namespaces. Each network has a task on another machine, and only that of `shop` answers. */
const CREATE_NAMESPACES = `
for id in aaaaaaaaa bbbbbbbbb; do
  touch 2-$id lb_$id
  unshare --net=2-$id sh -ec 'ip link add vxlan0 type veth; ip neighbour add 10.0.0.9 lladdr 02:0:0:0:0:9 dev vxlan0'
  unshare --net=lb_$id ip link set lo up
done
nsenter --net=lb_aaaaaaaaa ip address add 10.0.0.9/32 dev lo`;

/** The test's process is the machine. Its mounts and networks end with it. */
const REPORT = `
import os, pathlib, subprocess
from everswarm.network import reach
from everswarm.network.namespaces import CLONE_NEWNET, LIBC
CLONE_NEWNS, CLONE_NEWUSER = 0x20000, 0x10000000
owners = {"setgroups": "deny", "uid_map": f"0 {os.getuid()} 1", "gid_map": f"0 {os.getgid()} 1"}
assert LIBC.unshare(CLONE_NEWUSER | CLONE_NEWNS | CLONE_NEWNET) == 0
for name, text in owners.items():
    pathlib.Path("/proc/self", name).write_text(text)
subprocess.run(["sh", "-ec", sys.argv[1]], cwd=sys.argv[2], check=True)
networks = {"shop": "a" * 25, "blog": "b" * 25, "jobs": "c" * 25}
reach.read_engine = lambda *_, **__: [{"Name": name, "Id": id} for name, id in networks.items()]
reach.print_packed = lambda _, lines, __: print(json.dumps(lines))
reach.main()`;

const skip = withoutOwnNetwork() || withoutPrograms('nsenter');

for (const [what, files] of Object.entries({
  'a network that has just left the machine': '1-ccccccccc lb_ccccccccc',
  'a network that has left the machine and returned': '1-aaaaaaaaa 3-aaaaaaaaa',
}))
  it(`an AMI's trial reports the networks that work and those that don't, despite ${what}`, { skip }, async () => {
    await using folder = await mkdtempDisposable(join(tmpdir(), 'everswarm-reach-'));
    const lines = await python(REPORT, [`touch ${files}\n${CREATE_NAMESPACES}`, folder.path]);
    assert.deepEqual(lines, ['blog cut', 'shop ok']);
  });
