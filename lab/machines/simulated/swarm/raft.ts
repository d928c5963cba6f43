import {
  clearLeaderState,
  createLeaderState,
  type Engine,
  type Participant,
  participant,
  stopVoting,
  type Voter,
} from './engine.ts';
import { changeNode, isAhead, type LogEntry, type Member, majority, nextEntry, type SwarmState } from './log.ts';
import { areConnected, engineAt, type World } from './world.ts';

export function participants(world: World): Participant[] {
  const all: Participant[] = [];
  for (const engine of world.engines.inOrder(world.voting)) {
    const one = participant(engine);
    if (one !== undefined) all.push(one);
  }
  return all;
}

/**
 * The engine that acts as this member. It runs at the member's address, has the member's Raft id, and is connected with
 * `from`. A copy of the member's disk at another address does not count. Neither does a new member at the same address.
 */
export function engineOfMember(world: World, from: Engine, member: Member): Participant | undefined {
  const engine = engineAt(world, member.address);
  const one = engine && participant(engine);
  if (one === undefined || one.raft.raftId !== member.raftId) return undefined;
  return areConnected(world, from, one.engine) ? one : undefined;
}

/** The members that follow this leader, and the leader itself. */
export function following(world: World, leader: Participant): Participant[] {
  const all: Participant[] = [];
  for (const member of leader.raft.head.state.members.values()) {
    const one = engineOfMember(world, leader.engine, member);
    if (one === undefined) continue;
    if (one.engine === leader.engine || mayFollow(one, leader)) all.push(one);
  }
  return all;
}

function mayFollow(one: Participant, leader: Participant): boolean {
  if (one.voter.role === 'leader' || one.raft.term > leader.raft.term) return false;
  return !one.raft.head.state.removed.has(leader.raft.raftId);
}

export function hasQuorum(world: World, leader: Participant): boolean {
  return following(world, leader).length >= majority(leader.raft.head.state);
}

/** All leaders with a quorum. A Swarm has at most one, unless `--force-new-cluster` has split it. */
export function leaders(world: World): Participant[] {
  return participants(world).filter((one) => one.voter.role === 'leader' && hasQuorum(world, one));
}

/** The leader that this engine follows, or the engine itself, if that one still leads. */
export function leaderOf(engine: Engine): Participant | undefined {
  const known = engine.voter?.leader;
  const leader = known && participant(known);
  return leader?.voter.role === 'leader' ? leader : undefined;
}

/**
 * Appends an entry and replicates it at once, which commits it.
 * The caller checks the quorum before this and calls `settle` after it.
 */
export function append(
  world: World,
  leader: Participant,
  what: string,
  change: (state: SwarmState) => SwarmState,
): LogEntry {
  const previous = leader.raft.head;
  leader.raft.head = nextEntry(previous, leader.raft.term, what, change(previous.state));
  leader.raft.changedAt = world.clock.now();
  replicate(world, leader);
  return leader.raft.head;
}

function replicate(world: World, leader: Participant): void {
  const progress = leader.voter.leaderState?.progress;
  for (const { engine, raft } of following(world, leader)) {
    if (engine.process !== 'up') continue;
    if (raft.head.index < (progress?.get(raft.raftId) ?? 0) && diesOfStaleLog(world)) {
      engine.process = 'crash-loop';
      engine.error = 'tocommit is out of range';
      stopVoting(world, engine);
      world.settle();
      continue;
    }
    if (raft.head !== leader.raft.head) raft.changedAt = world.clock.now();
    raft.head = leader.raft.head;
    raft.term = leader.raft.term;
    progress?.set(raft.raftId, raft.head.index);
    if (engine.disk.swarm !== undefined) engine.disk.swarm.lockKey = raft.head.state.lockKey;
  }
}

/**
 * Whether an engine crashes when it returns with an older log. 20.10 panics as long as the leader remembers that the
 * member was further. 26.1.5 takes the leader's log without an error.
 */
function diesOfStaleLog(world: World): boolean {
  return world.timings.engineVersion === '20.10.24';
}

/** Updates leaders, followers and elections after a change. */
export function settleRaft(world: World): void {
  for (const one of participants(world)) if (one.voter.role === 'leader') yieldToNewer(world, one);
  for (const leader of leaders(world)) yieldToReturning(world, leader);
  for (const one of participants(world)) if (one.voter.role === 'leader') settleLeader(world, one);
  for (const one of participants(world)) if (one.voter.role === 'follower') settleFollower(world, one);
  for (const one of participants(world)) settleCandidate(world, one);
}

function yieldToNewer(world: World, old: Participant): void {
  const newer = participants(world).some(
    (one) =>
      one.voter.role === 'leader' &&
      one.raft.term > old.raft.term &&
      one.raft.head.state.members.has(old.raft.raftId) &&
      !old.raft.head.state.removed.has(one.raft.raftId) &&
      areConnected(world, one.engine, old.engine),
  );
  if (newer) stepDown(world, old.voter);
}

/**
 * A member that is cut off keeps calling elections, which raises its term. Swarm doesn't use Raft's pre-vote, so the
 * leader steps down when that member returns, and the managers elect again (measured in 10 of 10 cuts).
 */
function yieldToReturning(world: World, leader: Participant): void {
  const members = participants(world).filter(({ raft }) => leader.raft.head.state.members.has(raft.raftId));
  let hasHigherTerm = false;
  for (const { engine, voter } of members) {
    const isConnected = areConnected(world, leader.engine, engine);
    const hasCampaigned =
      voter.leader === undefined && world.clock.now() - voter.leaderless.since >= world.timings.election[0];
    if (isConnected && voter.isCutOff && hasCampaigned) hasHigherTerm = true;
    voter.isCutOff = !isConnected;
  }
  if (hasHigherTerm) stepDown(world, leader.voter);
}

function stepDown(world: World, voter: Voter): void {
  clearLeaderState(voter);
  voter.role = 'follower';
  voter.leader = undefined;
  voter.leaderless = { since: world.clock.now(), how: 'lost' };
}

function settleLeader(world: World, leader: Participant): void {
  const { voter } = leader;
  voter.leaderState ??= createLeaderState();
  const { leaderState: tenure } = voter;
  const followers = following(world, leader);
  const quorum = followers.length >= majority(leader.raft.head.state);
  for (const one of followers) {
    one.voter.leader = leader.engine;
    one.engine.apiOpen ||= quorum;
  }
  noteReachability(world, leader);
  if (quorum) {
    tenure.quorumLostAt = undefined;
    tenure.stepDown?.cancel();
    tenure.stepDown = undefined;
    replicate(world, leader);
  } else if (tenure.quorumLostAt === undefined) {
    tenure.quorumLostAt = world.clock.now();
    tenure.stepDown = world.timers.after(world.timings.staleReads, () => {
      stepDown(world, voter);
      world.settle();
    });
  }
}

/** Like Swarm, shows a member as reachable if any manager answers at its address. */
function noteReachability(world: World, leader: Participant): void {
  const shown = leader.voter.leaderState?.unreachableFrom;
  for (const { raftId, address } of leader.raft.head.state.members.values()) {
    const there = engineAt(world, address);
    if (there?.voter !== undefined && areConnected(world, leader.engine, there)) shown?.delete(raftId);
    else if (!shown?.has(raftId)) shown?.set(raftId, world.clock.now() + world.draw(world.timings.unreachable));
  }
}

function settleFollower(world: World, { engine, voter, raft }: Participant): void {
  const leader = leaderOf(engine);
  const follows =
    leader?.raft.head.state.members.has(raft.raftId) && following(world, leader).some((one) => one.engine === engine);
  if (follows || voter.leader === undefined) return;
  voter.leader = undefined;
  voter.leaderless = { since: world.clock.now(), how: 'lost' };
}

function settleCandidate(world: World, one: Participant): void {
  const { voter } = one;
  if (votesFor(world, one) < majority(one.raft.head.state)) {
    voter.election?.cancel();
    voter.election = undefined;
    return;
  }
  voter.election ??= world.timers.after(timeToElection(world, one), () => {
    voter.election = undefined;
    if (votesFor(world, one) >= majority(one.raft.head.state)) becomeLeader(world, one);
    world.settle();
  });
}

function votesFor(world: World, candidate: Participant): number {
  if (candidate.voter.role === 'leader' || candidate.voter.leader !== undefined) return 0;
  return voters(world, candidate).length;
}

function voters(world: World, candidate: Participant): Participant[] {
  const { members } = candidate.raft.head.state;
  const self = members.get(candidate.raft.raftId);
  // Voters answer to the member's listed address. So a candidate that has moved gets no vote.
  if (self === undefined || engineOfMember(world, candidate.engine, self)?.engine !== candidate.engine) return [];
  const all: Participant[] = [];
  for (const member of members.values()) {
    const one = engineOfMember(world, candidate.engine, member);
    if (one === undefined || one.voter.role === 'leader' || one.voter.leader !== undefined) continue;
    if (one.engine === candidate.engine || !isAhead(one.raft.head, candidate.raft.head)) all.push(one);
  }
  return all;
}

function timeToElection(world: World, candidate: Participant): number {
  const { timings: figures } = world;
  // A group of one elects itself.
  if (candidate.raft.head.state.members.size === 1) return 200;
  if (candidate.voter.leaderless.how === 'handover') return world.draw(figures.handover);
  // Managers that lost their leader recently don't vote yet, not even for an engine that has just started.
  const lost = voters(world, candidate)
    .filter(({ voter }) => voter.leaderless.how === 'lost')
    .map(({ voter }) => world.clock.now() - voter.leaderless.since);
  const gone = Math.min(...lost);
  return gone < figures.election[0] ? world.draw(figures.election) - gone : world.draw(figures.firstElection);
}

/** Starts a new term. The new leader shows ready nodes as `unknown` until they register with it. */
export function becomeLeader(world: World, one: Participant): void {
  const electors = voters(world, one);
  const term = 1 + Math.max(one.raft.term, ...electors.map(({ raft }) => raft.term));
  for (const { voter } of participants(world)) if (voter.leader === undefined) voter.isCutOff = false;
  for (const { raft } of electors) {
    raft.term = term;
    raft.changedAt = world.clock.now();
  }
  one.raft.term = term;
  clearLeaderState(one.voter);
  one.voter.role = 'leader';
  one.voter.leader = one.engine;
  one.voter.leaderState = createLeaderState();
  const self = one.engine.disk.swarm?.nodeId;
  append(world, one, `leader ${self}`, (state) => {
    let next = state;
    for (const node of state.nodes.values()) {
      if (node.id !== self && node.state === 'ready') next = changeNode(next, node.id, { state: 'unknown' });
    }
    return next;
  });
}
