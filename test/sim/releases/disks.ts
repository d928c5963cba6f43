import assert from 'node:assert/strict';
import type { CreateSnapshotCommandInput, Snapshot } from '@aws-sdk/client-ec2';
import { type DiskWish, readWish } from '../../../lib/cluster/disks/labels.ts';
import type { DiskOrder } from '../../../lib/cluster/disks/records.ts';
import type { ServiceSpec } from '../../../lib/services/docker/service-spec.ts';
import { changeDisk, diskSeen } from '../../lib/controller/plan/disks/with-disk.ts';
import type { OperateWorld } from '../../lib/operate/world.ts';
import { zoneOfIp } from '../../support/cluster.ts';

/** What a database has. It imports only if it has nothing. */
export interface Data {
  imported: 'nothing' | 'half' | 'all';
  /** The seeds and migrations that have run on it. */
  readonly work: string[];
}

const RESTORE_MS = 8_000;

/** EC2's disks and snapshots, and the controller's part in them. */
export class Disks {
  readonly snapshots: Snapshot[] = [];
  readonly orders = new Map<string, DiskOrder>();
  /** By the id of a disk or a snapshot. */
  readonly #data = new Map<string, Data>();
  readonly #present = new Map<string, string>();
  readonly #wishes = new Map<string, DiskWish>();

  dataOf(volume: string): Data | undefined {
    return this.#data.get(this.#present.get(volume) ?? '');
  }

  want({ Labels }: ServiceSpec): void {
    const wishes = Object.entries(Labels ?? {}).flatMap(([key, value]) => readWish(key, value) ?? []);
    for (const wish of wishes) this.#wishes.set(wish.volume, wish);
  }

  snapshot({ VolumeId = '', Description, TagSpecifications }: CreateSnapshotCommandInput, now: number): string {
    const SnapshotId = `snap-${`${this.snapshots.length + 1}`.padStart(8, '0')}`;
    const facts = { VolumeId, Description, Tags: TagSpecifications?.[0]?.Tags, VolumeSize: 10 };
    this.snapshots.push({ ...facts, SnapshotId, State: 'completed', StartTime: new Date(now) });
    this.#data.set(SnapshotId, structuredClone(this.#data.get(VolumeId) ?? assert.fail(VolumeId)));
    return SnapshotId;
  }

  /** Makes the wanted disks, and carries out the orders. @param onSwitch called before a volume gets another disk */
  async tick(world: OperateWorld, onSwitch: (order: DiskOrder) => void): Promise<void> {
    const { clock, cluster, store } = world;
    for (const wish of this.#wishes.values()) {
      const { volume, sizeGiB, home } = wish;
      const [order, former] = [this.orders.get(volume), this.#present.get(volume)];
      if (order === undefined ? former !== undefined : clock.now() - order.at < RESTORE_MS) continue;
      if (order !== undefined) onSwitch(order);
      const snapshotId = order?.what === 'restore' ? order.snapshotId : undefined;
      const diskId = `vol-${`${this.#data.size}`.padStart(8, '0')}`;
      this.#data.set(diskId, structuredClone(this.#data.get(snapshotId ?? '') ?? { imported: 'nothing', work: [] }));
      this.#present.set(volume, diskId);
      changeDisk(cluster, former ?? '', { mark: 'stale' });
      const seen = { disk: { volume, sizeGiB }, zone: zoneOfIp(home), createdAt: clock.now(), snapshotId };
      cluster.volumes.push(diskSeen(diskId, seen));
      const record = { volume, sizeGiB, home, diskId, since: 1, state: 'used', doneOrder: order?.at } as const;
      await world.write((lease) => store.put(lease, 'disks', record));
      if (this.orders.delete(volume)) await store.setDiskOrder(volume, undefined);
    }
  }
}
