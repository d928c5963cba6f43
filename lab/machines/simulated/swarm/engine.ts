import type { Clock } from '../../../../lib/base/clock.ts';
import type { Timer } from '../../../sim/timers.ts';
import type { Disk } from '../disk.ts';
import type { Mounted } from './mounts.ts';

/** `LocalNodeState` of `docker info`. */
export type LocalState = 'inactive' | 'pending' | 'active' | 'error' | 'locked';

/** A Docker Engine. `disk` holds what outlives its process. */
export interface Engine {
  readonly instanceId: string;
  readonly address: string;
  /** The machine's hostname when the process started. */
  hostname: string;
  /** As the engine last read them. It can reload them while it runs. */
  labels: Readonly<Record<string, string>>;
  disk: Disk;
  process: 'down' | 'up' | 'crash-loop';
  /** It was stopped cleanly, or never started in this boot. */
  stopped: boolean;
  /** The process takes part in the Swarm, but its API does not answer. */
  hung: boolean;
  /** Number of the process, unique across all engines. 0 before the first start. */
  run: number;
  /** Whether the API accepts requests. A manager opens it once there is a leader, or after 20 s. */
  apiOpen: boolean;
  local: LocalState;
  /** It started as a worker while the Swarm had no leader, so no manager has accepted or refused its node yet. */
  awaitsLeader: boolean;
  error: string | undefined;
  /** Defined while the engine takes part in Raft. */
  voter: Voter | undefined;
  /** A join that continues in the background, because its target did not answer. */
  background: { readonly target: string; readonly token: string } | undefined;
  /** Ids of the tasks whose containers run here. They keep running without a quorum. */
  readonly containers: Set<string>;
  /** The volumes of containers, by task id. Only those in `containers` count. */
  readonly mounts: Map<string, readonly Mounted[]>;
  /** The disk to which the machine's link for this volume leads. */
  readonly linkedDisk: (volume: string) => Disk | undefined;
  /** Milliseconds by which the machine's clock is ahead. */
  clockSkew: number;
}

export interface Voter {
  role: 'follower' | 'leader';
  /** The leader that this engine follows. The engine itself if it leads, `undefined` if it knows no leader. */
  leader: Engine | undefined;
  leaderless: { readonly since: number; readonly how: 'lost' | 'started' | 'handover' };
  election: Timer | undefined;
  /** True if a leader with a quorum has gone on without this member, because the network separates them. */
  isCutOff?: boolean;
  leaderState: LeaderState | undefined;
}

/** A leader's memory. It is lost when the leader steps down. */
export interface LeaderState {
  quorumLostAt: number | undefined;
  stepDown: Timer | undefined;
  /** By Raft id: when a silent member starts to show as unreachable. */
  readonly unreachableFrom: Map<string, number>;
  /** By Raft id: the index of the newest entry that the member has acknowledged. */
  readonly progress: Map<string, number>;
  /** Changes that `plan` has scheduled, by key. */
  readonly pending: Map<string, { readonly aim: string; readonly timer: Timer }>;
}

export function createEngine(
  machine: Pick<Engine, 'instanceId' | 'address' | 'hostname' | 'labels' | 'linkedDisk'>,
  disk: Disk,
): Engine {
  return {
    ...machine,
    disk,
    process: 'down',
    stopped: true,
    hung: false,
    run: 0,
    apiOpen: false,
    local: 'inactive',
    awaitsLeader: false,
    error: undefined,
    voter: undefined,
    background: undefined,
    containers: new Set(),
    mounts: new Map(),
    clockSkew: 0,
  };
}

export function createLeaderState(): LeaderState {
  return {
    quorumLostAt: undefined,
    stepDown: undefined,
    unreachableFrom: new Map(),
    progress: new Map(),
    pending: new Map(),
  };
}

/** An engine that takes part in Raft, with the Raft state of its disk. */
export interface Participant {
  readonly engine: Engine;
  readonly voter: Voter;
  readonly raft: NonNullable<NonNullable<Disk['swarm']>['raft']>;
}

/** The engine with its Raft state. `undefined` if it does not take part in Raft. */
export function participant(engine: Engine): Participant | undefined {
  const raft = engine.disk.swarm?.raft;
  if (engine.voter === undefined || raft === undefined || engine.process !== 'up') return undefined;
  return { engine, voter: engine.voter, raft };
}

export function clearLeaderState(voter: Voter): void {
  voter.leaderState?.stepDown?.cancel();
  for (const { timer } of voter.leaderState?.pending.values() ?? []) timer.cancel();
  voter.leaderState = undefined;
}

/** The part of the world that Raft's participants need. */
export interface RaftContext {
  readonly voting: Set<Engine>;
  readonly clock: Pick<Clock, 'now'>;
}

/** Lets the engine take part in Raft. */
export function startVoting({ voting, clock }: RaftContext, engine: Engine): Voter {
  const voter: Voter = {
    role: 'follower',
    leader: undefined,
    leaderless: { since: clock.now(), how: 'started' },
    election: undefined,
    leaderState: undefined,
  };
  engine.voter = voter;
  voting.add(engine);
  return voter;
}

/** Takes the engine out of Raft, because its process ended or it is no longer a member. */
export function stopVoting({ voting }: RaftContext, engine: Engine): void {
  if (engine.voter === undefined) return;
  voting.delete(engine);
  engine.voter.election?.cancel();
  clearLeaderState(engine.voter);
  engine.voter = undefined;
}
