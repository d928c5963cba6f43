import assert from 'node:assert/strict';
import { mkdtempDisposable } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { it } from 'node:test';
import { withoutOwnNetwork, withoutPrograms } from '../../support/computer.ts';
import { python } from './resources/python.ts';

/** Docker's folder of namespaces. Each network has a task on another machine, and only that of `shop` answers. */
const CREATE_NAMESPACES = `
create_network() {
  touch "$1" "$2"
  unshare --net="$1" sh -ec 'ip link add vxlan0 type veth; ip neighbour add 10.0.0.9 lladdr 02:0:0:0:0:9 dev vxlan0'
  unshare --net="$2" ip link set lo up
}
for id in aaaaaaaaa bbbbbbbbb; do create_network 2-$id lb_$id; done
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
networks = {"shop": "a" * 25, "blog": "b" * 25, "jobs": "c" * 25, "mesh": "d" * 25}
listed = [{"Name": name, "Id": id, "Ingress": name == "mesh"} for name, id in networks.items()]
reach.SECONDS = 1
reach.read_engine = lambda *_, **__: listed
reach.print_packed = lambda _, lines, __: print(json.dumps(lines))
reach.main()`;

const skip = withoutOwnNetwork() || withoutPrograms('nsenter');

async function report(...commands: readonly string[]) {
  await using folder = await mkdtempDisposable(join(tmpdir(), 'everswarm-reach-'));
  return await python(REPORT, [commands.join('\n'), folder.path]);
}

for (const [what, files] of Object.entries({
  'a network that has just left the machine': '1-ccccccccc lb_ccccccccc',
  'a network that has left the machine and returned': '1-aaaaaaaaa 3-aaaaaaaaa',
}))
  it(`an AMI's trial reports the networks that work and those that don't, despite ${what}`, { skip }, async () => {
    assert.deepEqual(await report(`touch ${files}`, CREATE_NAMESPACES), ['blog cut', 'shop ok']);
  });

it("an AMI's trial leaves out a network of which Docker has only unmounted the load balancer", { skip }, async () => {
  const leave = 'create_network 1-ccccccccc lb_ccccccccc; umount --no-mtab --lazy lb_ccccccccc';
  assert.deepEqual(await report(CREATE_NAMESPACES, leave), ['blog cut', 'shop ok']);
});

it("an AMI's trial reports a network as cut if its connections start and then find no route", { skip }, async () => {
  // Nobody answers ARP on this link, so the connection starts, and fails after three short retries.
  const addDeadLink = `nsenter --net=lb_bbbbbbbbb sh -ec '
    ip link add eth0 up type veth peer name eth1
    ip link set eth1 up
    ip address add 10.0.0.2/24 dev eth0
    ip ntable change name arp_cache dev eth0 retrans 50'`;
  assert.deepEqual(await report(CREATE_NAMESPACES, addDeadLink), ['blog cut', 'shop ok']);
});

it("an AMI's trial reports the routing mesh as `ingress`, whatever its network is named", { skip }, async () => {
  const createMesh = `
    create_network 1-ddddddddd ingress_sbox
    nsenter --net=ingress_sbox ip address add 10.0.0.9/32 dev lo`;
  assert.deepEqual(await report(CREATE_NAMESPACES, createMesh), ['blog cut', 'ingress ok', 'shop ok']);
});
