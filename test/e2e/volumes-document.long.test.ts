import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import { MACHINE_PATHS } from '../../lib/aws/boot/machine-paths.ts';
import { DISK_LINKS } from '../../lib/base/names.ts';
import { renderTemplate } from '../../lib/base/templates.ts';
import { unfitHost } from '../lab/machines/unfit-host.ts';
import { variants } from '../support/variants.ts';
import { MANAGER, type SmallSwarm, sharedSwarm, WORKER } from './small-swarm.ts';
import { DiskMachine, deviceOf } from './volumes-machine.ts';

const REFUSED = /no such file or directory.*refused$/s;
const FACTS = '/var/lib/everswarm/disk-facts';

for (const docker of ['recent', ...variants('oldest', 'newest')] as const)
  describe(`the document disks with the ${docker} Docker release`, { skip: await unfitHost() }, () => {
    let swarm: SmallSwarm;
    let manager: DiskMachine;
    let worker: DiskMachine;

    before(async () => {
      swarm = await sharedSwarm(docker);
      manager = new DiskMachine(swarm, 'i-0000000a');
      worker = new DiskMachine(swarm, 'i-0000000b');
    });

    after(async () => {
      const forget = `docker volume ls --quiet --filter dangling=true | xargs --no-run-if-empty docker volume rm
        rm -rf ${DISK_LINKS} ${FACTS} /run/everswarm/fence`;
      await Promise.all([manager.run(forget), worker.run(forget)]);
    });

    /** Runs a command while a program of the worker is replaced by a script. */
    async function withProgram<T>(name: string, script: string, command: () => Promise<T>): Promise<T> {
      const path = `/usr/local/sbin/${name}`;
      await worker.run(`printf '#!/bin/bash\\n%s\\n' '${script}' > ${path} && chmod +x ${path}`);
      try {
        return await command();
      } finally {
        await worker.run(`rm ${path}`);
      }
    }

    it('reserves a name, so that a container fails without the disk, also after pruning', async () => {
      await worker.inContainer('old', 'echo mine > /data/file');
      assert.match(await worker.step('reserve', 'new:keep', 'old:keep'), /^new ok\nold local /);
      assert.equal(await worker.step('reserve', 'old:free'), 'old ok');
      assert.equal(await worker.inContainer('old', 'cat /data/file'), 'mine');
      await worker.run('docker volume prune --force --all 2> /dev/null || docker volume prune --force');
      assert.match(await worker.inContainer('new', 'true'), REFUSED);
      assert.equal(await worker.step('reserve', 'new:free'), 'new ok');
      assert.equal(await worker.inContainer('new', 'echo local'), 'local');
    });

    it('sets a local volume aside only when no container needs it, and never over an earlier one', async () => {
      await worker.inContainer('side.before-disk', 'echo earlier > /data/file');
      await worker.inContainer('side', 'echo later > /data/file');
      await worker.run('docker run -d --name own --network none -v side:/data busybox sleep 1000');
      assert.equal(await worker.step('reserve', 'side:aside'), 'side busy the container own uses it');
      await worker.run('docker kill own && docker wait own');
      assert.match(await worker.step('reserve', 'side:aside'), /^side failed the stopped container own holds it/);
      await worker.run('docker rm own && docker create --label com.docker.swarm.task.id=t1 -v side:/data busybox');
      assert.equal(await worker.step('reserve', 'side:aside', 'side:aside'), 'side ok\nside ok');
      assert.match(await worker.inContainer('side', 'true'), REFUSED);
      assert.equal(await worker.inContainer('side.before-disk', 'cat /data/file'), 'earlier');
      assert.equal(await worker.inContainer('side.before-disk-2', 'cat /data/file'), 'later');
    });

    it('only mounts a disk that has failed, and never repairs it', async () => {
      const disk = await worker.newDisk();
      const damage = async (how: string) => {
        assert.equal(await worker.finish('unlink', `hurt:${disk}`), 'hurt ok');
        await worker.run(`debugfs -w -R '${how}' ${deviceOf(disk)}`);
        return await worker.finish('link', `hurt:${disk}:failed`);
      };
      await worker.finish('link', `hurt:${disk}:blank`);
      assert.equal(await damage('set_super_value state 3'), 'hurt ok');
      assert.match(await worker.run(`dumpe2fs -h ${deviceOf(disk)}`), /with errors/);
      assert.match(await damage('clri <2>'), /^hurt failed .* can't be mounted/);
      assert.match(await worker.inContainer('hurt', 'true'), REFUSED);
    });

    it('formats a disk once, and hands it to another machine only after its unmount', async () => {
      const [disk, other] = [await worker.newDisk(), await worker.newDisk()];
      await worker.step('link', `db:${disk}:blank`, `other:${other}:blank`);
      assert.equal(await worker.finish('link', `other:${other}:blank`), 'other ok');
      assert.equal(await worker.finish('link', `db:${disk}:blank`), 'db ok');
      assert.equal(await worker.run(`readlink ${DISK_LINKS}/db; cat ${FACTS}/db`), `${deviceOf(disk)}\n${disk} 1`);
      assert.equal(await worker.inContainer('db', 'ls -A /data; echo kept | tee /data/file'), 'kept');
      assert.match(await worker.step('link', `db:${other}:used`), /^db failed it is linked to another disk/);
      assert.equal(await worker.step('unlink', `db:${other}`), 'db ok');

      await worker.run('docker run -d --rm --name user --network none -v db:/data busybox sleep 1000');
      await swarm.fleet.createSnapshot('snap-0d15c', disk);
      assert.match(await worker.step('unlink', `db:${disk}`), /^db busy .* still mounted/);
      assert.equal(await swarm.fleet.detach(worker.id, disk), false);
      await worker.run('docker kill user');
      assert.equal(await worker.step('unlink', `db:${disk}`), 'db ok');
      assert.match(await worker.inContainer('db', 'true'), REFUSED);
      assert.equal(await swarm.fleet.detach(worker.id, disk), true);

      await swarm.fleet.attach(manager.id, disk);
      await swarm.fleet.growVolume(disk, 2);
      assert.equal(await manager.finish('link', `db:${disk}:blank`), 'db ok');
      assert.equal(await manager.inContainer('db', 'ls -A /data; cat /data/file'), 'file\nkept');
      assert.equal(await manager.run(`cat ${FACTS}/db`), `${disk} 2`);
      assert.equal(await worker.finish('link', `db:${await worker.newDisk('snap-0d15c')}:used`), 'db ok');
      assert.equal(await worker.inContainer('db', 'cat /data/file'), 'kept');
    });

    it('formats no disk that was used, is damaged, or has a foreign file system', async () => {
      const [used, damaged, foreign] = [await worker.newDisk(), await worker.newDisk(), await worker.newDisk()];
      await worker.run(`mkfs.ext4 -q ${deviceOf(foreign)} && mkfs.ext4 -q -L everswarm ${deviceOf(damaged)} &&
        dd if=/dev/zero of=${deviceOf(damaged)} bs=4096 count=1 conv=fsync status=none`);
      const starts = `for one in ${[used, damaged, foreign].map(deviceOf).join(' ')}; do head -c 1M $one | cksum; done`;
      const before = await worker.run(starts);
      assert.match(await worker.finish('link', `no:${used}:used`), /^no failed .* was in use, but has no file system/);
      assert.match(await worker.finish('link', `no:${damaged}:blank`), /^no failed .* holds data, but no known/);
      assert.match(await worker.finish('link', `no:${foreign}:blank`), /^no failed .* without the label everswarm/);
      assert.equal(await worker.run(starts), before);
    });

    it('takes a device only if its serial number is that of the disk', async () => {
      const [disk, other] = [await worker.newDisk(), await manager.newDisk()];
      const link = async (machine: DiskMachine, id: string, serial: string) => {
        const kernel = await machine.run(`readlink -f /sys/dev/block/$(mountpoint -x ${deviceOf(id)})`);
        await machine.run(`mount -t tmpfs nvme ${kernel} && mkdir ${kernel}/device &&
          printf '%-20s\\n' ${serial.replace('-', '')} > ${kernel}/device/serial`);
        const answer = await machine.finish('link', `serial:${id}:blank`);
        await machine.run(`umount ${kernel}`);
        return answer.split(' ')[1];
      };
      assert.deepEqual(await Promise.all([link(worker, disk, disk), link(manager, other, disk)]), ['ok', 'absent']);
    });

    it('repeats a first format that was cut off, also on the next machine', async () => {
      const disk = await worker.newDisk();
      // mkfs writes the superblock last.
      const cutOff = '/usr/sbin/mkfs.ext4 "$@"; dd if=/dev/zero of="$_" bs=4096 count=1 conv=fsync; exit 1';
      const first = await withProgram('mkfs.ext4', cutOff, () => worker.finish('link', `cut:${disk}:blank`));
      assert.match(first, /^cut failed/);
      await swarm.fleet.detach(worker.id, disk);
      await swarm.fleet.attach(manager.id, disk);
      assert.equal(await manager.finish('link', `cut:${disk}:blank`), 'cut ok');
    });

    it('copies a local volume exactly, again after it changed, and never over a disk in use', async () => {
      const disk = await worker.newDisk();
      const data = '/var/lib/docker/volumes/copy/_data';
      const list = `cd ${data} && find . -type f -printf '%p %U:%G %m %T@ %n %s\\n' -o -printf '%p %U %m %l\\n' | sort &&
        python3 -c 'import os; print(os.getxattr("file", "user.note"))' && cat file`;
      await worker.run(`docker volume create copy && cd ${data} && echo first > file && ln file hard && ln -s file soft &&
        truncate -s 5G sparse && chown 7:8 . file && chmod 4750 file && chmod 700 . &&
        python3 -c 'import os; os.setxattr("file", "user.note", b"kept")'`);
      const cutOff = await withProgram('cp', 'exit 1', () => worker.finish('copy', `copy:${disk}`));
      assert.match(cutOff, /^copy failed it can't be copied/);
      assert.match(await worker.finish('link', `copy:${disk}:blank`), /^copy failed .* only a part of a copy/);
      assert.equal(await worker.finish('copy', `copy:${disk}`), 'copy ok');
      await worker.inContainer('copy', 'echo again > /data/file');
      assert.equal(await worker.finish('copy', `copy:${disk}`), 'copy ok');
      const original = await worker.run(list);

      assert.match(await worker.finish('link', `copy:${disk}:used`), /^copy local/);
      assert.match(await worker.finish('copy', `copy:${disk}`), /^copy failed .* has been in use/);
      assert.equal(await worker.step('reserve', 'copy:aside'), 'copy ok');
      assert.equal(await worker.finish('link', `copy:${disk}:used`), 'copy ok');
      await worker.run('docker run -d --rm --name reader --network none -v copy:/data busybox sleep 1000');
      assert.equal(await worker.run(`${list}; docker kill reader > /dev/null`), original);
    });

    it("continues a long copy without the machine's lock, until unlink ends it", async () => {
      const disk = await worker.newDisk();
      await worker.run('docker volume create slow');
      await withProgram('cp', 'exec sleep 1000', async () => {
        assert.match(await worker.step('copy', `slow:${disk}`), /^slow busy it is being copied/);
        await worker.run('flock --nonblock /run/everswarm/lock true');
        assert.equal(await worker.step('unlink', `slow:${disk}`), 'slow ok');
      });
      assert.equal(await swarm.fleet.detach(worker.id, disk), true);
    });

    it('sets and removes the labels of nodes', async () => {
      const node = await worker.run("docker info --format '{{.Swarm.NodeID}}'");
      const labels = () => manager.run(`docker node inspect --format '{{json .Spec.Labels}}' ${node}`);
      assert.equal(
        await manager.step('label', `${node}:a.1:on`, `${node}:b2:off`, 'gone:c3:off'),
        'a.1 ok\nb2 ok\nc3 ok',
      );
      assert.equal(await labels(), '{"everswarm.disk.a.1":"here"}');
      assert.equal(await manager.step('label', `${node}:a.1:off`, 'gone:c3:on'), 'a.1 ok\nc3 failed node gone is gone');
      assert.equal(await labels(), '{}');
    });

    it('starts a task whose service was updated while it waited for the label', async () => {
      const node = await worker.run("docker info --format '{{.Swarm.NodeID}}'");
      const until = (state: string) => `until docker service ps late | grep -q '${state}'; do sleep 0.2; done`;
      await manager.run(`docker service create --detach --name late --label everswarm.disk.late=first --init \\
        --constraint node.labels.everswarm.disk.late==here busybox sleep 1000 && ${until('no suitable node')} &&
        docker service update --detach --label-add everswarm.disk.late=second late`);
      // Each change of a node makes the scheduler look at the task again.
      await manager.step('label', `${node}:other:on`);
      await manager.step('label', `${node}:other:off`);
      assert.equal(await manager.step('label', `${node}:late:on`), 'late ok');
      assert.doesNotMatch(await manager.run('docker service ps --filter desired-state=running late'), /no suitable/);
      await manager.run(`${until('Running [0-9Ll]')} && docker service rm late`);
    });

    it('takes over a name that the boot script has reserved without an engine', async () => {
      await worker.inContainer('restored', 'echo old > /data/file');
      const reserve = renderTemplate('partials/restored-names.sh.hbs', { paths: MACHINE_PATHS, reserved: 'restored' });
      await worker.run(`systemctl stop docker.socket docker.service
        docker_directory=${MACHINE_PATHS.docker} state_directory=${MACHINE_PATHS.state}
        begin() { :; }
        ${reserve}
        systemctl start docker.service`);
      assert.match(await worker.inContainer('restored', 'true'), REFUSED);
      assert.equal(await worker.inContainer('restored.before-disk', 'cat /data/file'), 'old');
      assert.equal(await worker.step('reserve', 'restored:keep'), 'restored ok');
      assert.match(await worker.run('docker volume inspect restored'), /"device": /);
    });

    it('keeps names, links and data through a reboot, a new engine and the end of the Swarm', async () => {
      const disk = await worker.newDisk();
      assert.equal(await worker.finish('link', `lasting:${disk}:blank`), 'lasting ok');
      await worker.inContainer('lasting', 'echo kept > /data/file');
      const token = await manager.run('docker swarm join-token --quiet worker');
      const node = await worker.run("docker info --format '{{.Swarm.NodeID}}' && docker swarm leave > /dev/null");
      await swarm.fleet.reboot(worker.id);
      await swarm.succeed(WORKER, 'true');
      await worker.run('until grep -qsx done /run/everswarm/boot; do sleep 0.1; done');
      await worker.run(`docker swarm join --token ${token} ${MANAGER}:2377`);
      await manager.run(`docker node rm --force ${node}`);
      assert.equal(await worker.inContainer('lasting', 'cat /data/file'), 'kept');
    });
  });
