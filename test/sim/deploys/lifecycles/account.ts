/** An AWS account over the lives of several clusters. It has what outlives `cdk destroy`, and the second Region. */

import assert from 'node:assert/strict';
import type { Snapshot } from '@aws-sdk/client-ec2';
import type { SecretStore, SecretsRecord, SecretVersions } from '../../../../lib/aws/stack-secrets.ts';
import { readDiskWish } from '../../../../lib/cluster/disks/labels.ts';
import type { EbsVolumeSeen } from '../../../../lib/cluster/seen/observation.ts';
import { createCliWorld } from '../../../lib/cli/world.ts';
import { diskSeen, wishing } from '../../../lib/controller/plan/disks/with-disk.ts';
import { zoneOfIp } from '../../../support/cluster.ts';
import { declareCopies } from '../../../support/copy-to.ts';
import { fakeEc2 } from '../../../support/fake-aws.ts';
import type { Store } from '../model/container.ts';
import { HOMES } from '../model/engines.ts';
import { World } from '../world.ts';

/** `destroy` keeps the disks. After `move`, the new Region has only backups. After `loss`, only the other Region has. */
export type ClusterEnd = 'destroy' | 'move' | 'loss';

const [HOME = ''] = HOMES.keys();

function secretVersions(texts: Map<string, Map<number, string>>): SecretVersions {
  return {
    async read(stack, version) {
      const versions = texts.get(stack) ?? new Map<number, string>();
      return versions.get(version ?? Math.max(...versions.keys()));
    },
    async write(stack, version, text) {
      const versions = texts.get(stack) ?? new Map<number, string>();
      if ((versions.get(version) ?? text) !== text) return false;
      texts.set(stack, versions.set(version, text));
      return true;
    },
  };
}

export class Account {
  world: World;
  /** The data of the volumes of which only a backup is left. */
  readonly #backups = new Map<string, { readonly store: Store; readonly snapshotId: string }>();
  #copies: Snapshot[] = [];
  #secretRecords = new Map<string, SecretsRecord>();
  #secrets = new Map<string, Map<number, string>>();
  readonly #copiedSecrets = new Map<string, Map<number, string>>();
  #diskCount = 0;

  private constructor(world: World) {
    this.world = world;
  }

  static async open(): Promise<Account> {
    return new Account(await createWorld());
  }

  get secrets(): SecretStore {
    return {
      ...secretVersions(this.#secrets),
      copiesIn: () => secretVersions(this.#copiedSecrets),
      record: async (stack) => this.#secretRecords.get(stack),
      putRecord: async (stack, record) => void this.#secretRecords.set(stack, record),
      stacks: async () => [...this.#secretRecords.keys()],
    };
  }

  /** Leaves only the copies of the stored secrets in the second Region. */
  loseSecrets(): void {
    this.#secrets = new Map();
  }

  readonly ec2In = () => fakeEc2(() => ({ $metadata: {}, Snapshots: this.#copies }));

  /** Ends the cluster with its Swarm and its table, and creates one with the same name. */
  async replaceCluster(end: ClusterEnd): Promise<void> {
    const { swarm, aws, disks } = this.world;
    this.world = await createWorld();
    this.#secretRecords = new Map();
    if (end === 'move') this.#secrets = structuredClone(this.#copiedSecrets);
    const backups = [...disks.snapshots];
    for (const { id, store } of swarm.engines.disks.values()) {
      const { disk, snapshotId } = aws.cluster.volumes.find((one) => one.id === id) ?? assert.fail(id);
      if (end === 'destroy') this.#addDisk(store, { disk, snapshotId });
      else backups.unshift(this.#backUp(store, disk?.lastUse));
    }
    if (end === 'loss') this.#copies = [...backups, ...this.#copies];
    else this.world.disks.snapshots.push(...backups);
    if (end === 'move') this.world.disks.snapshots.push(...this.#copies.splice(0));
    this.world.swarm.on('write', ({ spec }) => this.#attachWanted(spec.Labels ?? {}));
  }

  /** Does what `everswarm volumes restore` and the controller do. The model's controller restores only used volumes. */
  async restore(volume: string): Promise<void> {
    const { store, snapshotId } = this.#backups.get(volume) ?? assert.fail(`no backup of ${volume}`);
    const diskId = this.#addDisk(store, { snapshotId });
    const { aws } = this.world;
    const record = { volume, sizeGiB: 10, home: HOME, diskId, since: 1, state: 'used' } as const;
    await aws.write((lease) => aws.store.put(lease, 'disks', record));
    const isOwn = ({ Tags }: Snapshot) => Tags?.some(({ Value }) => Value === volume);
    this.world.disks.snapshots.push(...this.#copies.filter(isOwn));
  }

  /** Data Lifecycle Manager gives a backup the tags of its disk. */
  #backUp(store: Store, lastUse: string | undefined): Snapshot {
    const SnapshotId = `snap-9${++this.#diskCount}`;
    this.#backups.set(store.name, { store, snapshotId: SnapshotId });
    const tags = Object.entries({ 'everswarm:volume': store.name, 'everswarm:last-use': lastUse });
    const Tags = tags.flatMap(([Key, Value]) => (Value === undefined ? [] : [{ Key, Value }]));
    const StartTime = new Date(this.world.swarm.now() - 3_600_000 + this.#diskCount);
    return { SnapshotId, State: 'completed', StartTime, Tags };
  }

  #addDisk(store: Store, seen: Partial<EbsVolumeSeen>): string {
    const id = `vol-9${`${++this.#diskCount}`.padStart(7, '0')}`;
    const disk = { volume: store.name, sizeGiB: 10 };
    this.world.disks.add(diskSeen(id, { disk, ...seen, id, zone: zoneOfIp(HOME) }), store);
    return id;
  }

  /** The controller attaches a disk that it finds to the home for which a service asks. */
  #attachWanted(labels: Readonly<Record<string, string>>): void {
    const { disks } = this.world.swarm.engines;
    for (const { volume, home } of Object.entries(labels).flatMap(([key, value]) => readDiskWish(key, value) ?? [])) {
      const disk = disks.get(volume);
      if (disk !== undefined) disks.set(volume, { ...disk, machine: HOMES.get(home) ?? assert.fail(home) });
    }
  }
}

async function createWorld(): Promise<World> {
  const aws = await createCliWorld(wishing());
  await declareCopies(aws.store);
  return new World(aws, {});
}
