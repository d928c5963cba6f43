import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { withoutSocketIterators } from '../../../support/computer.ts';
import { python } from '../resources/python.ts';

/** The test's process is the machine, in a network namespace of its own. Each task has a further one. */
const SET_UP = `
import atexit, os, pathlib, socket, subprocess, tempfile, time
from everswarm.connections import bpf, keepalive
from everswarm.network.namespaces import CLONE_NEWNET, LIBC, socket_in
assert LIBC.unshare(CLONE_NEWNET) == 0
folder = tempfile.TemporaryDirectory()
watcher = keepalive.Keepalive(folder.name)

class Task:
    def __init__(self, labels={}, sysctls={}, network="--net"):
        process = subprocess.Popen(["unshare", network, "sh", "-c", "ip link set lo up; echo; cat"], stdin=-1, stdout=-1)
        process.stdout.readline()
        atexit.register(process.kill)
        self.namespace, self.proc = f"/proc/{process.pid}/ns/net", pathlib.Path(folder.name, str(process.pid))
        self.proc.mkdir()
        (self.proc / "ns").symlink_to(f"/proc/{process.pid}/ns")
        (self.proc / "cgroup").write_text(f"0::/docker/id{process.pid}")
        self.container = {
            "Id": f"id{process.pid}", "State": {"Pid": process.pid},
            "Config": {"Labels": labels}, "HostConfig": {"Sysctls": sysctls},
        }
        for name, value in sysctls.items():
            self.run(f"echo {value} > /proc/sys/{name.replace('.', '/')}")
        self.client, self.server = self.connect()

    def run(self, script):
        return subprocess.check_output(["nsenter", "--net=" + self.namespace, "sh", "-c", script], text=True)

    def connect(self):
        listener, client = (socket_in(self.namespace, socket.SOCK_STREAM) for _ in range(2))
        listener.bind(("127.0.0.1", 0))
        listener.listen()
        client.connect(listener.getsockname())
        return client, listener.accept()[0]

    def settings(self, end=None):
        end = end or self.client
        return {
            "isOn": end.getsockopt(socket.SOL_SOCKET, socket.SO_KEEPALIVE) == 1,
            "idle": end.getsockopt(socket.SOL_TCP, socket.TCP_KEEPIDLE),
            "interval": end.getsockopt(socket.SOL_TCP, socket.TCP_KEEPINTVL),
            "retries": int(self.run("cat /proc/sys/net/ipv4/tcp_retries2")),
        }

def visit(*tasks):
    return watcher.run_round([task.container for task in tasks])

def answer(*values):
    print(json.dumps(values))
`;

const play = (code: string) => python(SET_UP + code, []);
const OURS = { isOn: true, idle: 30, interval: 12, retries: 8 };
const LINUX = { isOn: false, idle: 7200, interval: 75, retries: 15 };

describe("the keepalive of tasks' connections", { skip: withoutSocketIterators() }, () => {
  it('is on at both ends, for earlier and later connections, and after the app has turned it off', async () => {
    const found = await play(`
task = Task()
visit(task)
first = task.settings(task.server)
later = task.connect()
task.client.setsockopt(socket.SOL_SOCKET, socket.SO_KEEPALIVE, 0)
answer(visit(task), first, *map(task.settings, [task.client, *later]))`);
    assert.deepEqual(found, ['', OURS, OURS, OURS, OURS]);
  });

  it('ends a connection whose other end has vanished, and keeps a quiet one', async () => {
    const found = await play(`
quick = {f"net.ipv4.tcp_keepalive_{name}": "1" for name in ("time", "intvl", "probes")}
lost, quiet = Task(sysctls=quick), Task(sysctls=quick)
lost.run("ip link set lo down")
for _ in range(600):
    visit(quiet, lost)
    if error := lost.client.getsockopt(socket.SOL_SOCKET, socket.SO_ERROR):
        break
    time.sleep(0.1)
quiet.client.send(b"alive")
answer(error != 0, quiet.server.recv(5).decode())`);
    assert.deepEqual(found, [true, 'alive']);
  });

  it("shortens a timer that began with Linux's two hours", async () => {
    const [before, after] = await play(`
task = Task()
task.client.setsockopt(socket.SOL_SOCKET, socket.SO_KEEPALIVE, 1)
before = task.run("ss -Htno")
visit(task)
answer(before, task.run("ss -Htno"))`);
    assert.match(before, /keepalive,1\d\dmin/);
    assert.doesNotMatch(after, /min/);
  });

  it('keeps the timers that the app or its sysctls have chosen', async () => {
    const found = await play(`
app, file = Task(), Task(sysctls={"net.ipv4.tcp_keepalive_time": "7200", "net/ipv4/tcp_retries2": "12"})
app.client.setsockopt(socket.SOL_TCP, socket.TCP_KEEPIDLE, 300)
visit(app, file)
answer(app.settings(), file.settings())`);
    assert.deepEqual(found, [
      { ...OURS, idle: 300 },
      { ...OURS, idle: 7200, retries: 12 },
    ]);
  });

  it("spares the machine's network, a service that opts out, and the heir of a task's process ID", async () => {
    const found = await play(`
spared = [Task(network="--uts"), Task(labels={"everswarm.keepalive": "false"}), Task(), Task()]
(spared[2].proc / "cgroup").write_text("0::/another")
(spared[3].proc / "ns").unlink()
answer(visit(Task(), *spared), *(task.settings() for task in spared))`);
    assert.deepEqual(found, ['', LINUX, LINUX, LINUX, LINUX]);
  });

  it('still sets the timers if the kernel refuses the program, and records the failure until it is over', async () => {
    const found = await play(`
tasks, file = [Task(), Task()], pathlib.Path(folder.name, "keepalive-failure")
calls, bpf.SYSTEM_CALLS = bpf.SYSTEM_CALLS, {os.uname().machine: 9999}
keepalive.record_failure(folder.name, visit(*tasks))
refused = file.read_text(), tasks[1].settings()
bpf.SYSTEM_CALLS = calls
keepalive.record_failure(folder.name, visit(*tasks))
answer(*refused, file.exists(), tasks[1].settings())`);
    const reason = 'the kernel refuses the BPF program: Function not implemented';
    assert.deepEqual(found, [reason, { ...OURS, isOn: false }, false, OURS]);
  });
});
