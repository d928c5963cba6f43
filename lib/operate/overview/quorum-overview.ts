import { counted, spellNumber } from '../../base/text/words.ts';
import {
  describeMissingVotes,
  hasLostQuorum,
  MAX_ELECTION_TIME,
  mayElectLeader,
} from '../../cluster/diagnosis/machine-states.ts';
import { measureQuorumStrength } from '../../cluster/swarm/strength.ts';
import type { ClusterSituation } from '../situation.ts';

/** The state of the quorum, and how many more managers may fail. */
export interface QuorumOverview {
  /**
   * The state of the quorum:
   * - `absent`: `swarm.yaml` declares no Swarm.
   * - `electing`: there is no leader, but enough managers run to elect one, and the cluster was healthy a minute ago.
   * - `none`: there is no Swarm yet.
   * - `split`: the machines are in different Swarms.
   * - `unknown`: too few managers were asked, or have answered.
   */
  readonly state: 'quorum' | 'absent' | 'electing' | 'lost' | 'none' | 'split' | 'unknown';
  /** How many managers work, and how many vote. Both are 0 if that is unknown. */
  readonly working: number;
  readonly voters: number;
  /** How many more managers may fail before the quorum is lost; `undefined` without a quorum. */
  readonly margin: number | undefined;
  /** The fixed IP address (logical ID) of the Swarm's leader, or its node ID if it has no such address. */
  readonly leader: string | undefined;
  /** The quorum in words, such as `3 of 3 managers, one may fail`. */
  readonly words: string;
}

const NO_COUNTS = { working: 0, voters: 0, margin: undefined, leader: undefined };

export function describeQuorum(situation: ClusterSituation): QuorumOverview {
  const { swarm: view, records, quorum } = situation.cluster;
  if (quorum.kind === 'unknown') {
    const words = `no answer from ${counted(quorum.silent, 'manager')}, so the quorum is unknown`;
    return { ...NO_COUNTS, state: 'unknown', words };
  }
  switch (view.kind) {
    case 'notAsked':
      if (hasLostQuorum(situation.cluster)) return describeMissingLeader(situation);
      return { ...NO_COUNTS, state: 'unknown', words: 'the managers were not asked' };
    case 'none':
      // No manager reports a Swarm's ID, but Docker also omits that ID while the Swarm has no leader. So if the
      // controller has recorded that it created a Swarm (`genesis`), the Swarm exists and only lacks its leader.
      if (records.genesis?.clusterId !== undefined) return describeMissingLeader(situation);
      return { ...NO_COUNTS, state: 'none', words: 'no Swarm yet: no manager has joined one' };
    case 'split':
      return {
        ...NO_COUNTS,
        state: 'split',
        words: `the machines are in different Swarms: ${view.clusterIds.join(', ')}`,
      };
    case 'noQuorum':
      return describeMissingLeader(situation);
    case 'quorum': {
      if (view.leader === undefined) return { ...NO_COUNTS, state: 'absent', words: 'no Swarm' };
      const { working, voters, margin: left } = measureQuorumStrength(situation.cluster, view);
      const margin = Math.max(0, left);
      const leader = view.leader.logicalId ?? view.leader.id;
      const words = `${working} of ${voters} ${voters === 1 ? 'manager' : 'managers'}, ${spellNumber(margin)} may fail`;
      return { state: 'quorum', working, voters, margin, leader, words };
    }
  }
}

/** Tells an election from a lost quorum, so that operators don't start a recovery during an election. */
function describeMissingLeader({ cluster, status }: ClusterSituation): QuorumOverview {
  const wasWhole = status !== undefined && cluster.now - (status.notWholeSince ?? cluster.now) < MAX_ELECTION_TIME;
  if (wasWhole && mayElectLeader(cluster)) {
    return { ...NO_COUNTS, state: 'electing', words: 'the managers are electing a leader, which takes up to 20 s' };
  }
  return { ...NO_COUNTS, state: 'lost', words: `no quorum: ${describeMissingVotes(cluster)}` };
}
