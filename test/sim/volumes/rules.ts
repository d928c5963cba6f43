import type { SimulatedFleet } from '../../../lab/machines/simulated/fleet.ts';
import { localData } from '../../../lab/machines/simulated/swarm/mounts.ts';
import type { Volume } from '../../../lab/region/ec2/model.ts';
import type { RegionInternals } from '../../../lab/region/region.ts';
import type { Store } from '../../../lib/aws/store/store.ts';
import { TAG } from '../../../lib/base/names.ts';
import type { SentCall } from '../aws-layer.ts';
import type { Truth } from '../truth.ts';
import { isManager } from '../victims.ts';
import { ExpiryRules } from './expiry-rules.ts';
import { Ledger } from './ledger.ts';
import { LockRules } from './locks.ts';
import { SparingRules } from './sparing-rules.ts';

interface Parts {
  readonly inside: RegionInternals;
  readonly fleet: SimulatedFleet;
  readonly truth: Truth;
  readonly store: Store;
  now(): number;
  /** See `Ledger`. */
  isLocalDataReplaced(): boolean;
  report(rule: string, what: string): void;
}

/** Checks the guarantees for the volumes of services: Safety 21 to 24. */
export class VolumeRules {
  readonly #parts: Parts;
  readonly ledger: Ledger;
  readonly expiry: ExpiryRules;
  readonly locks: LockRules;
  readonly #tokens = new Set<unknown>();

  constructor(parts: Parts) {
    this.#parts = parts;
    this.expiry = new ExpiryRules(parts);
    this.locks = new LockRules(parts);
    this.ledger = new Ledger({ ...parts, engines: () => parts.fleet.world.engines.values() });
  }

  /** Watches the table as the controller uses it. */
  watch(store: Store): Store {
    return new SparingRules({ ...this.#parts, ledger: this.ledger }).watch(store);
  }

  /** Must run after each change in the Swarm. */
  swarmChanged(): void {
    this.ledger.write();
  }

  /** The cluster's own disks with this name, regardless of what people did to their tags. */
  disksOf(volume: string): readonly Volume[] {
    return this.#parts.inside.ec2.volumes.filter(
      ({ tags, state }) => tags.get(TAG.volume) === volume && state !== 'deleting',
    );
  }

  /** A call of the controller is about to take effect. */
  called(sent: SentCall): void {
    const { invocation, name, input } = sent;
    this.expiry.called(sent);
    this.locks.called(sent);
    if (name === 'DetachVolume' && Reflect.get(input, 'Force') === true) {
      this.#parts.report('no-forced-detach', `${invocation.name} forces ${Reflect.get(input, 'VolumeId')} off`);
    }
    if (name !== 'CreateVolume' || Reflect.has(input, 'SnapshotId')) return;
    const token: unknown = Reflect.get(input, 'ClientToken');
    if (this.#tokens.has(token)) return;
    this.#tokens.add(token);
    const [{ Tags = [] } = {}]: { Tags?: { Key: string; Value: string }[] }[] = Reflect.get(input, 'TagSpecifications');
    const volume = Tags.find(({ Key }) => Key === TAG.volume)?.Value;
    // The disk for a person's copy has a mark until it holds the data.
    if (volume !== undefined && !Tags.some(({ Key }) => Key === TAG.mark)) this.#createsEmptyDisk(volume);
  }

  #createsEmptyDisk(volume: string): void {
    const { truth, report } = this.#parts;
    const { disk, isGivenUp, emptyAt } = this.ledger.account(volume);
    if (disk !== undefined && !isGivenUp && this.#hasData(volume)) {
      report('one-disk-for-a-volume', `the controller creates an empty disk for ${volume}, which has data`);
    }
    const mustAgree = truth
      .live()
      .filter((one) => isManager(one) || [...emptyAt].every((home) => home === one.tags.get(TAG.logicalId)));
    for (const { id } of mustAgree) {
      const docker = truth.engine(id)?.disk;
      if (docker === undefined || truth.lies(id) || localData(docker, volume) === undefined) continue;
      report('no-disk-beside-local-data', `the controller creates a disk for ${volume}, which is local on ${id}`);
    }
  }

  #hasData(volume: string): boolean {
    const { fleet, inside } = this.#parts;
    const backups = inside.ec2.snapshots.filter(({ tags }) => tags.get(TAG.volume) === volume && !tags.has(TAG.mark));
    return (
      backups.some(({ id }) => !this.expiry.ofReleases.has(id)) ||
      this.disksOf(volume).some(({ id }) => fleet.volumes.get(id)?.data)
    );
  }
}
