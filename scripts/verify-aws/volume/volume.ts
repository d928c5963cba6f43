import { errorMessage } from '../../../lib/aws/errors.ts';
import { wake } from '../../../lib/operate/change/proposal.ts';
import { fateOf, giveDiskOrders } from '../../../lib/operate/disks/disk-orders.ts';
import { readDiskSituation } from '../../../lib/operate/disks/disk-situation.ts';
import { OperateError } from '../../../lib/operate/errors.ts';
import { loadMemory } from '../../../lib/operate/situation.ts';
import { checkRights, deleteDisks } from '../../../lib/services/disks/orders/delete-disks.ts';
import { proposeDeletion } from '../../../lib/services/disks/orders/propose-deletion.ts';
import type { CheckName, Findings } from '../findings.ts';
import { type Asking, runningMachines, runScript } from '../service/machines.ts';
import { TooSlowError, until, untilTrue } from '../until.ts';
import { VOLUME, WITH_VOLUME } from './script.ts';

const SIZE_GIB = { first: 1, grown: 2 };
/** Seconds for each step. */
const PATIENCE = 600;

/** A volume with data. */
export interface Written {
  /** The logical ID of a manager. */
  readonly home: string;
  /** The machine that the home had then. */
  readonly instanceId: string;
  readonly note: number;
}

/** Starts a service with a volume, and writes to its disk. @returns `undefined` if that fails */
export async function startVolume(asking: Asking, findings: Findings): Promise<Written | undefined> {
  const [manager] = await runningMachines(asking.operator, 'managers');
  if (manager === undefined) return undefined;
  const written = { home: manager.privateIp, instanceId: manager.id, note: asking.clock.now() };
  const holds = await row('volume-disk', asking, findings, async () => {
    await succeed(asking, manager.id, WITH_VOLUME.create(written.home, SIZE_GIB.first));
    await wake(asking.operator);
    await untilMounted(asking, written.home, SIZE_GIB.first);
    await succeed(asking, manager.id, WITH_VOLUME.write(written.note));
    return 'mounted';
  });
  return holds ? written : undefined;
}

/** Reads the data on the home's next machine. Then it grows the volume, and deletes it. */
export async function finishVolume(asking: Asking, written: Written, findings: Findings): Promise<void> {
  const { home, note } = written;
  await row('volume-kept', asking, findings, async () => {
    const id = await untilMounted(asking, home, SIZE_GIB.first);
    if (id === written.instanceId) throw new VolumeError('its home still has the same machine');
    const found = await succeed(asking, id, WITH_VOLUME.read);
    if (found !== String(note)) throw new VolumeError('it has other data');
    return 'read on a new machine';
  });
  await row('volume-grown', asking, findings, async () => {
    await succeed(asking, await machineAt(asking, home), WITH_VOLUME.grow(home, SIZE_GIB.grown));
    await wake(asking.operator);
    await untilMounted(asking, home, SIZE_GIB.grown);
    return `${SIZE_GIB.grown} GiB`;
  });
  await row('volume-deleted', asking, findings, async () => {
    await succeed(asking, await machineAt(asking, home), WITH_VOLUME.remove);
    await deleteVolume(asking);
    return 'deleted';
  });
}

class VolumeError extends Error {
  readonly code = 'Volume';
  override readonly name = 'VolumeError';
}

/** Fills in a check with what the step returns, or with why it failed. @returns whether it holds */
async function row(name: CheckName, asking: Asking, findings: Findings, step: () => Promise<string>): Promise<boolean> {
  const began = asking.clock.monotonic();
  await findings.experiment(`the check ${name}`, async () => {
    try {
      const found = await step();
      findings.check(name, true, `${found} after ${((asking.clock.monotonic() - began) / 1000).toFixed(0)} s`);
    } catch (error) {
      if (![VolumeError, TooSlowError, OperateError].some((kind) => error instanceof kind)) throw error;
      const obstacle = (await loadMemory(asking.operator)).records.disks?.get(VOLUME)?.obstacle?.reason;
      findings.check(name, false, [errorMessage(error), obstacle].filter(Boolean).join('; '));
    }
  });
  return findings.checks.get(name)?.holds === true;
}

async function succeed(asking: Asking, id: string, commands: readonly string[]): Promise<string> {
  const { output, refusal } = await runScript(asking, id, commands);
  if (refusal !== undefined) throw new VolumeError(`"${commands[0]}" failed: ${refusal}`);
  return output;
}

async function machineAt({ operator, clock }: Asking, home: string): Promise<string> {
  const look = async () => (await runningMachines(operator)).find(({ privateIp }) => privateIp === home)?.id;
  return (await until(clock, { what: `${home} has a machine`, seconds: PATIENCE }, look)).found;
}

/** @returns the machine on which a task has a file system of this size */
async function untilMounted(asking: Asking, home: string, sizeGiB: number): Promise<string> {
  const id = await machineAt(asking, home);
  const wait = { what: `a task on ${id} has a disk of ${sizeGiB} GiB`, seconds: PATIENCE };
  await untilTrue(asking.clock, wait, async () => {
    const answer = (await asking.operator.probe([id])).get(id);
    const links = answer?.kind === 'answered' ? (answer.probe.disks ?? []) : [];
    return links.some((link) => link.volume === VOLUME && link.sizeGiB === sizeGiB && link.use !== undefined);
  });
  return id;
}

/** The steps of `everswarm volumes delete`. */
async function deleteVolume({ operator, clock }: Asking): Promise<void> {
  const deletion = proposeDeletion(await readDiskSituation(operator), { volume: VOLUME, own: new Map() });
  if (deletion === undefined) throw new VolumeError('it has no disk');
  await checkRights(operator, deletion);
  const orders = await giveDiskOrders(operator, [{ what: 'release', volume: VOLUME }]);
  await untilTrue(clock, { what: 'the controller has given up the disk', seconds: PATIENCE }, async () => {
    const { records } = await loadMemory(operator);
    return orders.every((order) => fateOf(records, order) === 'done');
  });
  const giveUpAt = clock.monotonic() + PATIENCE * 1000;
  const pause = async (milliseconds: number) => {
    await clock.sleep(milliseconds);
    return clock.monotonic() < giveUpAt;
  };
  const snapshots = await deleteDisks(operator, deletion, { tell: () => {}, pause });
  if (snapshots === undefined) throw new TooSlowError('its last snapshot is complete', PATIENCE);
}
