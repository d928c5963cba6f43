import { DISK_IS_HERE, diskLabel } from '../../../../lib/cluster/disks/labels.ts';
import { type Disk, formatDisk, NO_DATA } from '../disk.ts';
import { createAliveCheck, type Machine } from '../machine.ts';
import { answers } from '../swarm/client.ts';
import type { Engine } from '../swarm/engine.ts';
import { SwarmError } from '../swarm/errors.ts';
import { without } from '../swarm/log.ts';
import { updateNode } from '../swarm/membership.ts';
import { localData, mountsOf, reserve, setAside } from '../swarm/mounts.ts';
import { done, EXIT, failed, failureOf, isOutcome, type Outcome, type Script, workingManager } from './document.ts';

/** Milliseconds that the document waits for a device, an engine or an unmount. */
const PATIENCE = 8_000;
/** Milliseconds that it waits for its own lock. */
const LOCK_WAIT = 5_000;

/** One run of the document. */
interface Run extends Script {
  /** Waits until the condition holds, while the document has time. False also if the machine died meanwhile. */
  soon(holds: () => boolean): Promise<boolean>;
}

/** Works on one item. @returns its word, with the reason */
type Step = (run: Run, fields: readonly string[]) => Promise<string>;

const STEPS: Readonly<Record<string, Step>> = { reserve: reserveName, link, unlink, copy };

/** `disks`. It has a lock of its own, because slow disks must not keep a repair waiting. */
export async function disks(script: Script): Promise<Outcome> {
  const { world, machine, parameter } = script;
  const alive = createAliveCheck(machine);
  const until = (end: number, holds: () => boolean) =>
    world.until(() => !alive() || holds(), Math.max(0, end - world.clock.monotonic()));
  const began = world.clock.monotonic();
  script.unlock();
  while (alive() && machine.isDiskLocked) {
    const isFree = await until(began + LOCK_WAIT, () => !machine.isDiskLocked);
    if (!isFree) return failed(EXIT.busy, 'another command works on the disks of this machine; try again soon');
  }
  if (!alive() || Number(parameter('fence')) < machine.fence)
    return failed(EXIT.staleFence, 'a newer controller acted');
  machine.isDiskLocked = true;
  try {
    const soon = async (holds: () => boolean) => (await until(began + PATIENCE, holds)) && alive() && holds();
    return await runStep({ ...script, soon });
  } finally {
    if (alive()) machine.isDiskLocked = false;
    world.settle();
  }
}

async function runStep(run: Run): Promise<Outcome> {
  const name = run.parameter('step');
  const items = run
    .parameter('items')
    .split(',')
    .map((item) => item.split(':'));
  if (name === 'grow') {
    if (run.machine.engine !== undefined) run.machine.engine.disk.isGrowable = false;
    return done('grown');
  }
  if (name === 'label') return await label(run, items);
  const step = STEPS[name];
  if (step === undefined) return failed(EXIT.other, `there is no step "${name}"`);
  if (name === 'reserve' && (await workingEngine(run)) === undefined) {
    return failed(EXIT.bootNotFinished, 'the engine does not answer; try again soon');
  }
  const lines = await Promise.all(items.map(async (fields) => `${fields[0]} ${await step(run, fields)}\n`));
  return done(name, lines.join(''));
}

async function workingEngine({ machine, soon }: Run): Promise<Engine | undefined> {
  return (await soon(() => machine.engine !== undefined && answers(machine.engine))) ? machine.engine : undefined;
}

const NO_ENGINE = 'busy the engine does not answer yet';
const IN_USE = 'busy a running container uses it';
const LOCAL = 'local this machine has a local volume with this name';

function isUsed({ engine }: Machine, volume: string): boolean {
  return mountsOf(engine).some((one) => one.volume === volume);
}

async function reserveName(run: Run, [volume = '', how]: readonly string[]): Promise<string> {
  const disk = run.machine.engine?.disk;
  if (disk === undefined) return NO_ENGINE;
  const isLocal = localData(disk, volume) !== undefined;
  if (how === 'keep') return reserve(disk, volume) ? 'ok' : LOCAL;
  if (isLocal !== (how === 'aside')) {
    if (how === 'aside') reserve(disk, volume);
    return 'ok';
  }
  if (isUsed(run.machine, volume)) return IN_USE;
  if (how === 'aside') setAside(disk, volume);
  else disk.dockerVolumes = without(disk.dockerVolumes, volume);
  return 'ok';
}

async function deviceOf({ machine, soon }: Run, diskId: string): Promise<Disk | undefined> {
  return (await soon(() => machine.attached.has(diskId))) ? machine.attached.get(diskId) : undefined;
}

async function link(run: Run, [volume = '', diskId = '', history]: readonly string[]): Promise<string> {
  const { machine, world } = run;
  const disk = await deviceOf(run, diskId);
  if (disk === undefined) return `absent ${diskId} is not attached`;
  const linked = machine.links.get(volume)?.diskId;
  if (linked !== diskId && linked !== undefined && machine.attached.has(linked)) {
    return `failed it is linked to another disk, ${linked}`;
  }
  await world.clock.sleep(world.draw(world.timings.format));
  if ((await deviceOf(run, diskId)) !== disk) return `absent ${diskId} is not attached`;
  if (disk.format === 'blank') {
    if (history !== 'blank' || linked === diskId) {
      return `failed ${diskId} was in use, but has no file system; it was not formatted. Restore a backup`;
    }
    formatDisk(disk, 'in-use');
  }
  if (disk.label === undefined) return `failed ${diskId} holds ext4 without our label; it was not changed`;
  if (disk.label === 'copying') return `failed ${diskId} holds only a part of a copy`;
  if (linked !== diskId && !isUsed(machine, volume) && disk.fault !== undefined) {
    if (disk.fault.nextMount === 'fails') {
      if (history === 'failed') return `failed ${diskId} can't be mounted: Structure needs cleaning`;
      // The worst that a repair by e2fsck can do.
      disk.data = NO_DATA;
    }
    disk.fault = undefined;
  }
  disk.label = 'in-use';
  const isReserved = () => machine.engine?.disk.dockerVolumes.get(volume)?.kind === 'reserved';
  const canReserve = await run.soon(() => isReserved() || (machine.engine !== undefined && answers(machine.engine)));
  if (!canReserve || machine.engine === undefined) return NO_ENGINE;
  if (!reserve(machine.engine.disk, volume)) return LOCAL;
  machine.links.set(volume, { diskId, sizeGiB: disk.sizeGiB });
  return 'ok';
}

async function unlink({ machine, soon }: Run, [volume = '', diskId = '']: readonly string[]): Promise<string> {
  if (machine.links.get(volume)?.diskId === diskId) machine.links.delete(volume);
  machine.copies.delete(diskId);
  const disk = machine.attached.get(diskId);
  const isReleased = () => disk === undefined || mountsOf(machine.engine).every((one) => one.disk !== disk);
  return (await soon(isReleased)) ? 'ok' : `busy ${diskId} is still mounted`;
}

async function copy(run: Run, [volume = '', diskId = '']: readonly string[]): Promise<string> {
  const { machine, world } = run;
  const engine = await workingEngine(run);
  if (engine === undefined) return NO_ENGINE;
  if (isUsed(machine, volume)) return IN_USE;
  const data = localData(engine.disk, volume);
  if (data === undefined) return 'failed this machine has no local volume with this name';
  const disk = await deviceOf(run, diskId);
  if (disk === undefined) return `absent ${diskId} is not attached`;
  if (disk.format === 'ext4' && disk.label !== 'copying' && disk.label !== 'copied') {
    return `failed ${diskId} has been in use; it was not changed`;
  }
  if (machine.copies.get(diskId)?.data !== data) {
    const job = { data, isDone: false };
    machine.copies.set(diskId, job);
    formatDisk(disk, 'copying');
    const alive = createAliveCheck(machine);
    world.timers.after(world.draw(world.timings.copyVolume), () => {
      if (!alive() || machine.copies.get(diskId) !== job) return;
      Object.assign(disk, { label: 'copied', data });
      job.isDone = true;
      world.settle();
    });
  }
  if (!(await run.soon(() => machine.copies.get(diskId)?.isDone === true)))
    return `busy it is being copied to ${diskId}`;
  const isUnchanged = !isUsed(machine, volume) && localData(engine.disk, volume) === data;
  return isUnchanged ? 'ok' : 'busy a container has used it, so the copy begins again';
}

async function label(run: Run, items: readonly (readonly string[])[]): Promise<Outcome> {
  const engine = workingManager(run);
  if (isOutcome(engine)) return engine;
  const lines: string[] = [];
  for (const [node = '', volume = '', wanted] of items) {
    const key = diskLabel(volume);
    try {
      await updateNode(run.world, engine, node, `${key} ${wanted}`, ({ labels }) => {
        const { [key]: present, ...others } = labels;
        if (wanted === 'on')
          return present === DISK_IS_HERE ? undefined : { labels: { ...others, [key]: DISK_IS_HERE } };
        return present === undefined ? undefined : { labels: others };
      });
      lines.push(`${volume} ok\n`);
    } catch (error) {
      if (!(error instanceof SwarmError) || error.code !== 'NotFound') return failureOf(error);
      lines.push(wanted === 'on' ? `${volume} failed node ${node} is gone\n` : `${volume} ok\n`);
    }
  }
  return done('label', lines.join(''));
}
