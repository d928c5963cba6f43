import type { AmiFlaw } from '../../lab/machines/fleet.ts';
import { readBootConfig } from '../../lab/machines/simulated/boot-config.ts';
import type { SimulatedFleet } from '../../lab/machines/simulated/fleet.ts';
import { answers } from '../../lab/machines/simulated/swarm/client.ts';
import type { Engine, Participant } from '../../lab/machines/simulated/swarm/engine.ts';
import type { NodeRecord, SwarmState } from '../../lab/machines/simulated/swarm/log.ts';
import { following, leaders } from '../../lab/machines/simulated/swarm/raft.ts';
import { machineFaultOf } from '../../lab/machines/simulated/swarm/start-faults.ts';
import { userDataText } from '../../lab/region/ec2/directory.ts';
import type { Instance } from '../../lab/region/ec2/model.ts';
import type { RegionInternals } from '../../lab/region/region.ts';
import { TAG } from '../../lib/base/names.ts';
import { configHash } from '../../lib/spec/groups/config-hash.ts';
import { isFreeOfWorkloads } from '../../lib/spec/groups/groups.ts';
import { computeRolloutAllowance } from '../../lib/spec/groups/update-policy.ts';
import type { ClusterSpec, CommittedSpec, GroupSpec, PinnedImage } from '../../lib/spec/spec.ts';
import { machineFlaws, swarmFlaws } from './flaws.ts';
import { isManager, isMember } from './victims.ts';

/** The spec in force, and the images that were committed with it. */
export type Declared = Pick<CommittedSpec, 'spec' | 'images' | 'confirmed'>;

/** The true state of the world, which no one in it can observe directly. The invariants check it. */
export class Truth {
  readonly #inside: RegionInternals;
  readonly #fleet: SimulatedFleet;
  readonly #declared: () => Declared;
  readonly #liars: ReadonlySet<string>;
  /** The machine that was last known as each node, by node id. */
  readonly #machines = new Map<string, string>();
  readonly #hashes = new WeakMap<GroupSpec, { readonly image: PinnedImage; readonly hash: string }>();
  /** A cache of leaders and voters, valid while nothing changes. */
  #known: { leaders?: Participant[]; voters?: ReadonlySet<string>; readonly works: Map<Instance, boolean> } | undefined;
  /** Machines that a person ordered to replace. They count as outdated. */
  readonly ordered = new Set<string>();

  constructor(parts: {
    readonly inside: RegionInternals;
    readonly fleet: SimulatedFleet;
    readonly declared: () => Declared;
    /** Machines with a foreign root user. Their health does not count. */
    readonly liars: ReadonlySet<string>;
  }) {
    this.#inside = parts.inside;
    this.#fleet = parts.fleet;
    this.#declared = parts.declared;
    this.#liars = parts.liars;
  }

  lies(instanceId: string): boolean {
    return this.#liars.has(instanceId);
  }

  /** Must run after each change in the Swarm. Records which machine is which node, because hostnames can be forged. */
  recordNodes(): void {
    for (const { instanceId, disk } of this.#fleet.world.engines.values()) {
      if (disk.swarm !== undefined) this.#machines.set(disk.swarm.nodeId, instanceId);
    }
  }

  /** Runs `look`, which must change nothing, and computes leaders and voters only once for it. */
  withCache<T>(look: () => T): T {
    if (this.#known !== undefined) return look();
    this.#known = { works: new Map() };
    try {
      return look();
    } finally {
      this.#known = undefined;
    }
  }

  get spec(): ClusterSpec {
    return this.#declared().spec;
  }

  /** Instances with the cluster's tag and a boot script. Others only try a key. */
  instances(): Instance[] {
    const { cluster } = this.spec;
    return this.#inside.ec2.instances.filter(
      ({ tags, userData }) => tags.get(TAG.cluster) === cluster && userData !== '',
    );
  }

  live(): Instance[] {
    return this.instances().filter(({ state }) => state === 'pending' || state === 'running');
  }

  /** Live machines of a group with a size. */
  sizedGroup(group: string): Instance[] {
    return this.live().filter(({ tags }) => tags.get(TAG.group) === group && !tags.has(TAG.logicalId));
  }

  /** Must the machine be replaced although it works? */
  isOutdated({ id, tags, scheduled }: Instance): boolean {
    if (this.ordered.has(id) || scheduled.length > 0 || this.cannotFreeVolume(id)) return true;
    if (this.#startsNoTasks(id)) return true;
    // A worker with broken services is drained and replaced like an outdated one.
    if (!tags.has(TAG.logicalId) && this.#hasBrokenServices(id)) return true;
    const desired = this.desiredHash(tags.get(TAG.group) ?? '');
    return desired !== undefined && desired !== tags.get(TAG.configHash);
  }

  desiredHash(group: string): string | undefined {
    const { spec, images } = this.#declared();
    const own = Object.hasOwn(spec.groups, group) ? spec.groups[group] : undefined;
    const image = Object.hasOwn(images, group) ? images[group] : undefined;
    if (own === undefined || image === undefined) return undefined;
    const known = this.#hashes.get(own);
    if (known?.image === image) return known.hash;
    const hash = configHash(own, image, group);
    this.#hashes.set(own, { image, hash });
    return hash;
  }

  /** Should the machine's volume be detached although it has it mounted? Only a new machine can use the volume. */
  cannotFreeVolume(instanceId: string): boolean {
    const held = this.#inside.ec2.held.get(instanceId) ?? [];
    return [...held].some(({ attachment }) => attachment?.status === 'busy' || attachment?.status === 'detaching');
  }

  /** How many machines may be unavailable, and how many may be surplus, during a rollout of the group. */
  allowance(group: string): { readonly unavailable: number; readonly surge: number } {
    const own = this.spec.groups[group];
    return own === undefined ? { unavailable: 0, surge: 0 } : computeRolloutAllowance(own.update, this.size(group));
  }

  instance(id: string): Instance | undefined {
    return this.#inside.ec2.instances.get(id);
  }

  /** The managers' declared logical IDs. */
  managerIds(): readonly string[] {
    return Object.values(this.spec.groups).flatMap(({ flavor, allocation }) =>
      flavor === 'swarm-manager' && allocation.kind === 'logicalIds' ? allocation.logicalIds : [],
    );
  }

  /** All declared logical IDs. */
  declaredIds(): readonly string[] {
    return Object.values(this.spec.groups).flatMap(({ allocation }) =>
      allocation.kind === 'logicalIds' ? allocation.logicalIds : [],
    );
  }

  /** Logical IDs with a live machine, declared or not. */
  takenIds(): ReadonlySet<string> {
    return new Set(this.live().flatMap(({ tags }) => tags.get(TAG.logicalId) ?? []));
  }

  /** Does a declared logical ID have no machine? */
  isMachineMissing(): boolean {
    const taken = this.takenIds();
    return this.declaredIds().some((logicalId) => !taken.has(logicalId));
  }

  size(group: string): number {
    const allocation = Object.hasOwn(this.spec.groups, group) ? this.spec.groups[group]?.allocation : undefined;
    return allocation?.kind === 'size' ? allocation.size : 0;
  }

  leader(): Participant | undefined {
    return this.leaders()[0];
  }

  leaders(): Participant[] {
    if (this.#known === undefined) return leaders(this.#fleet.world);
    this.#known.leaders ??= leaders(this.#fleet.world);
    return this.#known.leaders;
  }

  state(): SwarmState | undefined {
    return this.leader()?.raft.head.state;
  }

  /** The addresses of the Raft group's members according to the leader. `undefined` without a leader. */
  memberAddresses(): ReadonlySet<string> | undefined {
    const members = this.state()?.members;
    return members === undefined ? undefined : new Set([...members.values()].map(({ address }) => address));
  }

  engine(instanceId: string): Engine | undefined {
    return this.#fleet.machines.get(instanceId)?.engine;
  }

  /** Was the machine launched for a volume that is gone, or that a newer one has replaced? Then it can never work. */
  canNeverWork({ id, userData, tags }: Instance): boolean {
    const { volumeId } = readBootConfig(userDataText({ userData }));
    if (volumeId === undefined) return false;
    const { volumes } = this.#inside.ec2;
    const own = volumes.get(volumeId);
    if (own === undefined) return true;
    if (own.attachment?.instanceId === id || !own.tags.has(TAG.mark)) return false;
    const logicalId = tags.get(TAG.logicalId);
    return [...volumes].some((other) => other.tags.get(TAG.logicalId) === logicalId && !other.tags.has(TAG.mark));
  }

  /** Does the machine's engine have Raft state? */
  hasState(instanceId: string): boolean {
    return this.engine(instanceId)?.disk.swarm?.raft !== undefined;
  }

  /** Does the engine answer its API? */
  answers(instanceId: string): boolean {
    const engine = this.engine(instanceId);
    return engine !== undefined && answers(engine);
  }

  /** Has the command expired on the machine's own clock? @param expires seconds since the epoch */
  isTooLate(instanceId: string, expires: number): boolean {
    const skew = this.#fleet.machines.get(instanceId)?.clockSkew ?? 0;
    return Math.floor((this.#fleet.world.clock.now() + skew) / 1000) > expires;
  }

  /** Would the script refuse to restart the engine? It does if the engine answers and was restarted a minute ago. */
  refusesRestart(instanceId: string): boolean {
    const at = this.#fleet.machines.get(instanceId)?.restartedAt;
    return at !== undefined && this.#fleet.world.clock.now() - at < 60_000 && this.answers(instanceId);
  }

  /** Would the machine's scripts refuse this command? They do if it was started before, or has an older fence. */
  refusesCommand(instanceId: string, { fence, order }: { readonly fence: number; readonly order: string }): boolean {
    const machine = this.#fleet.machines.get(instanceId);
    return machine !== undefined && (fence < machine.fence || machine.startedCommands.has(order));
  }

  /** Does the machine take part in Raft under a leader with a majority? */
  votes(instanceId: string): boolean {
    if (this.#known === undefined) return this.#voters().has(instanceId);
    this.#known.voters ??= this.#voters();
    return this.#known.voters.has(instanceId);
  }

  #voters(): ReadonlySet<string> {
    const leader = this.leader();
    return new Set(
      leader === undefined ? [] : following(this.#fleet.world, leader).map(({ engine }) => engine.instanceId),
    );
  }

  /** The machine that is this node now. */
  holderOf(nodeId: string): string | undefined {
    return [...this.#fleet.world.engines.values()].find(({ disk }) => disk.swarm?.nodeId === nodeId)?.instanceId;
  }

  /** The instance on which a node is, or was. */
  machineOf(node: NodeRecord): string {
    return this.#machines.get(node.id) ?? node.hostname;
  }

  /** What is wrong with the machine's AMI, if anything. */
  amiFlawOf({ imageId }: Instance): AmiFlaw | undefined {
    return this.#inside.ec2.images.get(imageId)?.flaw;
  }

  /** Is the machine a manager that must run no workloads? */
  isKeptFree({ tags }: Instance): boolean {
    const group = this.spec.groups[tags.get(TAG.group) ?? ''];
    return group !== undefined && isFreeOfWorkloads(this.spec, group);
  }

  /**
   * Does the machine work? It needs power, an active engine and a ready node. A manager also needs an API that answers,
   * and a vote.
   */
  works(instance: Instance): boolean {
    const known = this.#known?.works.get(instance) ?? this.#works(instance);
    this.#known?.works.set(instance, known);
    return known;
  }

  #works(instance: Instance): boolean {
    if (instance.state !== 'running' || instance.machine !== 'on') return false;
    const engine = this.engine(instance.id);
    if (engine === undefined || engine.process !== 'up') return false;
    if (isMember(instance)) return answers(engine) && !this.#hasBrokenServices(instance.id);
    if (engine.local !== 'active') return false;
    const manager = isManager(instance);
    // A worker with a ready node works even if its API doesn't answer, because its tasks run.
    if (manager && !answers(engine)) return false;
    const leader = this.leader();
    const node = leader?.raft.head.state.nodes.get(engine.disk.swarm?.nodeId ?? '');
    if (node === undefined || node.state !== 'ready' || node.hostname !== engine.hostname) return false;
    return !manager || this.votes(instance.id);
  }

  /** A fault that no trial can show allows no repair. */
  #startsNoTasks(instanceId: string): boolean {
    const engine = this.engine(instanceId);
    const cause = engine && machineFaultOf(this.#fleet.world, engine);
    return cause !== undefined && cause !== 'hidden';
  }

  #hasBrokenServices(instanceId: string): boolean {
    return this.#fleet.machines.get(instanceId)?.brokenServices !== undefined;
  }

  /** All differences from the spec. Empty when the cluster is whole. */
  flaws(): string[] {
    return this.withCache(() => [...machineFlaws(this), ...swarmFlaws(this)]);
  }
}
