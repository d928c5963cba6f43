/** The lab's root disks ignore `fsync`, which hides races that a real disk has. */

import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { readLayout } from '../../lab/machines/real/cgroups.ts';
import { detachLoops, openLoop } from '../../lab/machines/real/loops.ts';
import { cgroupName, machineNamespace } from '../../lab/machines/real/names.ts';
import { findInit } from '../../lab/machines/real/processes.ts';
import type { DeployedCluster } from './deployed-cluster.ts';

const run = promisify(execFile);
/** The folder of `tasks.db`, in which a machine records each state of a task before it reports that state. */
const TASKS = '/var/lib/docker/swarm/worker';
const WRITES_PER_SECOND = 15;

/** Moves a machine's record of tasks to a new, throttled disk. The disk and its limit disappear with the machine. */
export async function slowDownTaskRecords({ lab, stage }: DeployedCluster, instanceId: string): Promise<void> {
  async function onMachine(script: string): Promise<void> {
    const ran = await stage.engines.run(instanceId, ['sh', '-ec', script]);
    assert.equal(ran.code, 0, ran.stderr);
  }
  const file = join(lab.stateDirectory, 'slow.img');
  await run('mkfs.ext4', ['-q', file, '64M']);
  const { major, minor } = await openLoop(file);
  try {
    await onMachine(`systemctl stop docker.socket docker; cp -a ${TASKS} /root`);
    const init = await findInit(machineNamespace(lab.name, instanceId));
    const mount = `mknod /dev/slow b ${major} ${minor}; mount -n /dev/slow ${TASKS}; cp -a /root/worker/. ${TASKS}`;
    await run('nsenter', ['--target', `${init}`, '--mount', 'sh', '-ec', mount]);
  } finally {
    await detachLoops(file);
  }
  await onMachine('systemctl start docker');

  const layout = await readLayout();
  const [root, setting, limit] =
    layout.version === 2
      ? [layout.path, 'io.max', `wiops=${WRITES_PER_SECOND}`]
      : ['/sys/fs/cgroup/blkio', 'blkio.throttle.write_iops_device', `${WRITES_PER_SECOND}`];
  await writeFile(join(root, cgroupName(lab.name), instanceId, setting), `${major}:${minor} ${limit}`);
}
