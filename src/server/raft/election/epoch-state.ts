import type { OffsetAndEpoch, RaftEndpoint, ReplicaKey } from '../raft-types.ts';
import type { LeaderProgress } from '../replication/leader-progress.ts';
import type { EpochElection } from './epoch-election.ts';

interface CommonState {
  readonly epoch: number;
  readonly leaderId: number | undefined;
  readonly leaderEndpoints: readonly RaftEndpoint[];
  /** The node that this node voted for in `epoch`; a Candidate votes for itself. */
  readonly votedKey: ReplicaKey | undefined;
  /** Records below this offset are committed; undefined while it is unknown. */
  highWatermark: number | undefined;
}

/** A node without a leader to follow. With a votedKey it waits for the result of the election ("Voted"). */
export interface UnattachedState extends CommonState {
  readonly name: 'Unattached';
  /** The monotonic time at which it starts an election; Infinity for an observer. */
  readonly electionDeadlineMs: number;
}

/** A node that checks if it could win an election. The epoch does not change (pre-vote, KIP-996). */
export interface ProspectiveState extends CommonState {
  readonly name: 'Prospective';
  readonly election: EpochElection;
  readonly electionDeadlineMs: number;
}

export interface CandidateState extends CommonState {
  readonly name: 'Candidate';
  readonly election: EpochElection;
  readonly electionDeadlineMs: number;
}

/** A snapshot that is being downloaded from the leader. */
export interface SnapshotDownload {
  readonly id: OffsetAndEpoch;
  readonly chunks: Buffer[];
  sizeBytes: number;
}

export interface FollowerState extends CommonState {
  readonly name: 'Follower';
  readonly leaderId: number;
  fetchDeadlineMs: number;
  /** The time of the next check that the voters record has this node's current data. */
  updateVoterDeadlineMs: number;
  hasFetchedFromLeader: boolean;
  /** True when the leader knows this voter's endpoints. With kraft.version 0 they are not in the log. */
  hasUpdatedLeader: boolean;
  download: SnapshotDownload | undefined;
}

export interface LeaderState extends CommonState {
  readonly name: 'Leader';
  readonly leaderId: number;
  readonly epochStartOffset: number;
  readonly progress: LeaderProgress;
  isResignRequested: boolean;
}

/** A leader that has resigned, or was restarted. The other voters elect a new one. */
export interface ResignedState extends CommonState {
  readonly name: 'Resigned';
  readonly leaderId: number;
  readonly electionDeadlineMs: number;
  readonly preferredSuccessors: readonly ReplicaKey[];
  readonly unacknowledgedVoterIds: Set<number>;
}

export type EpochState =
  UnattachedState | ProspectiveState | CandidateState | FollowerState | LeaderState | ResignedState;
export type StateName = EpochState['name'];

/** The required change of the epoch in a transition. */
export type EpochRule = 'same' | 'next' | 'higher' | 'sameOrHigher';

/**
 * All allowed transitions. An observer can only be Unattached or Follower. The exception is a leader that removed itself from
 * the voters: it is Leader or Resigned until another node takes over.
 */
export const TRANSITIONS: Readonly<Record<StateName, Readonly<Partial<Record<StateName, EpochRule>>>>> = {
  Unattached: { Unattached: 'sameOrHigher', Prospective: 'same', Follower: 'sameOrHigher' },
  Prospective: { Unattached: 'sameOrHigher', Prospective: 'same', Candidate: 'next', Follower: 'sameOrHigher' },
  Candidate: { Unattached: 'higher', Prospective: 'same', Leader: 'same', Follower: 'sameOrHigher' },
  Follower: { Unattached: 'higher', Prospective: 'same', Follower: 'sameOrHigher' },
  Leader: { Unattached: 'higher', Follower: 'higher', Resigned: 'same' },
  Resigned: { Unattached: 'higher', Prospective: 'same', Follower: 'higher' },
};

/** States that only a voter can enter. */
const VOTER_STATES: ReadonlySet<StateName> = new Set(['Prospective', 'Candidate', 'Leader']);

function satisfiesEpochRule(rule: EpochRule, from: number, to: number): boolean {
  if (rule === 'same') return to === from;
  if (rule === 'next') return to === from + 1;
  return rule === 'higher' ? to > from : to >= from;
}

function describe(state: EpochState): string {
  return `${state.name}(epoch ${state.epoch}, leader ${state.leaderId ?? 'unknown'}, voted ${state.votedKey?.id ?? 'for nobody'})`;
}

/** The reason why a transition is not allowed; undefined when it is allowed. */
export function invalidTransition(from: EpochState, to: EpochState, isVoter: boolean): string | undefined {
  const transition = `${describe(from)} to ${describe(to)}`;
  const rule = TRANSITIONS[from.name][to.name];
  if (rule === undefined) return `there is no transition from ${transition}`;
  if (!satisfiesEpochRule(rule, from.epoch, to.epoch)) return `the epoch must be ${rule} from ${transition}`;
  if (VOTER_STATES.has(to.name) && !isVoter) return `an observer cannot go from ${transition}`;
  if (from.epoch !== to.epoch) return undefined;
  // A node has one vote per epoch. Only a new leader drops it, because a leader does not vote.
  const changesVote = from.votedKey !== undefined && to.votedKey?.id !== from.votedKey.id;
  if (changesVote && to.name !== 'Leader') return `a vote cannot be taken back from ${transition}`;
  const changesLeader = from.leaderId !== undefined && to.leaderId !== undefined && from.leaderId !== to.leaderId;
  if (changesLeader) return `an epoch has one leader, not two: from ${transition}`;
  return undefined;
}

/** True when a node in this state grants the vote (KIP-595, KIP-996). */
export function canGrantVote(
  state: EpochState,
  candidate: ReplicaKey,
  isLogUpToDate: boolean,
  isPreVote: boolean,
): boolean {
  switch (state.name) {
    case 'Leader':
      return false;
    case 'Candidate':
    case 'Resigned':
      return isPreVote && isLogUpToDate;
    case 'Follower':
      return isPreVote && isLogUpToDate && !state.hasFetchedFromLeader;
    case 'Unattached':
    case 'Prospective': {
      if (isPreVote) return isLogUpToDate;
      const { votedKey } = state;
      if (votedKey !== undefined) {
        return (
          votedKey.id === candidate.id &&
          (votedKey.directoryId === undefined || votedKey.directoryId === candidate.directoryId)
        );
      }
      return state.leaderId === undefined && isLogUpToDate;
    }
  }
}
