import assert from 'node:assert/strict';
import { execFileSync, spawnSync } from 'node:child_process';
import { mkdtempDisposableSync, readdirSync, readFileSync, statSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { it } from 'node:test';

const NAMESPACE = ['--map-root-user', '--mount'];
const lacksNamespaces = spawnSync('unshare', [...NAMESPACE, 'true']).status !== 0;

/** The container is a shell with a tmpfs of its own. It writes one more file when the engine waits for its end. */
const STORY = `
import json, os, subprocess, sys
from everswarm.session.copy_out import CopyOut

top = sys.argv[1]
folder = f"{top}/uploads"
os.mkdir(folder)
os.mkfifo(f"{top}/stop")
script = """mount -t tmpfs -o mode=770 none uploads; mkdir uploads/settings; mount -t tmpfs none uploads/settings
echo early > uploads/early; echo other > uploads/settings/file; echo; read -r _ < stop; echo late > uploads/late"""
task = subprocess.Popen(["unshare", "--mount", "sh", "-c", script], cwd=top, stdout=subprocess.PIPE)
task.stdout.readline()
mounts = [{"Type": "tmpfs", "Destination": folder}, {"Type": "bind", "Destination": f"{folder}/settings"}]
inspected = json.dumps([{"State": {"Pid": task.pid, "Paused": True}, "Mounts": mounts}])
with open(f"{top}/docker", "w") as file:
    file.write(f"""#!/bin/sh
case $1 in
  info) echo {top} ;;
  container) echo '{inspected}' ;;
  volume) mkdir -p {top}/volumes/$3/_data ;;
  wait) echo > {top}/stop; while [ -e /proc/{task.pid}/root ]; do sleep 0.01; done ;;
  unpause) ;;
  *) exit 1 ;;
esac""")
os.chmod(f"{top}/docker", 0o755)
os.mkdir(f"{top}/volumes")
job = CopyOut(f"{top}/docker", "task", {"kept": folder}, sys.argv[2] == "true")
job.work()
print(open(job.note).read())
`;

function checkCopy(onlyAfterEnd: boolean): void {
  using folder = mkdtempDisposableSync(join(tmpdir(), 'everswarm-copy-'));
  const options = { cwd: join(import.meta.dirname, '../../../templates'), encoding: 'utf8' } as const;
  const note = execFileSync(
    'unshare',
    [...NAMESPACE, 'python3', '-B', '-c', STORY, folder.path, `${onlyAfterEnd}`],
    options,
  );
  assert.deepEqual(JSON.parse(note), { state: 'done', why: '' });
  const data = join(folder.path, 'volumes/kept/_data');
  assert.deepEqual(readdirSync(data), ['early', 'late']);
  assert.deepEqual([readFileSync(join(data, 'late'), 'utf8'), statSync(data).mode & 0o777], ['late\n', 0o770]);
}

it('copies the files that a task writes into memory while it shuts down', { skip: lacksNamespaces }, () =>
  checkCopy(false),
);

it('copies the files after their task has ended, for a rollback', { skip: lacksNamespaces }, () => checkCopy(true));

const SECOND_SAVE = `
import os, sys
from everswarm.session.copy_out import CopyOut, copy_out
top = sys.argv[1]
def docker(_, *words):
    if words[0] == "info":
        return top
    print(*words[2:])
    os.makedirs(f"{top}/volumes/{words[2]}/_data", exist_ok=True)
    return words[2]
CopyOut.docker, CopyOut.start, CopyOut.state = docker, lambda job: job.create("kept"), lambda _: None
os.makedirs(f"{top}/volumes/kept/_data/earlier")
copy_out({"container": "task", "folders": {}, "start": True, "guardsEarlierCopy": True}, "docker")
`;

it('lets a refresh wait for the files of an earlier save, which has got no disk', () => {
  using folder = mkdtempDisposableSync(join(tmpdir(), 'everswarm-copy-'));
  const options = { cwd: join(import.meta.dirname, '../../../templates'), encoding: 'utf8' } as const;
  const created = execFileSync('python3', ['-B', '-c', SECOND_SAVE, folder.path], options);
  const aside = /^(kept\.before-disk-\d+) --label everswarm\.saved$/m.exec(created)?.[1] ?? assert.fail(created);
  assert.deepEqual(readdirSync(join(folder.path, 'volumes', aside, '_data')), ['earlier']);
});
