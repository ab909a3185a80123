import type { ReplicaKey } from '../raft-types.ts';
import type { VoterSet } from '../voters/voter-set.ts';

/** The votes of one election (or pre-vote). */
export class EpochElection {
  readonly #voters: readonly ReplicaKey[];
  readonly #votes = new Map<number, boolean>();

  constructor(voters: VoterSet) {
    this.#voters = voters.nodes.map((node) => node.key);
  }

  /** Records a vote. Votes of nodes that are not voters are ignored. */
  record(voterId: number, isGranted: boolean): void {
    if (this.#voters.some((voter) => voter.id === voterId)) this.#votes.set(voterId, isGranted);
  }

  get #majority(): number {
    return (this.#voters.length >> 1) + 1;
  }

  get grantingVoterIds(): number[] {
    return [...this.#votes].filter(([, isGranted]) => isGranted).map(([id]) => id);
  }

  get unrecordedVoters(): ReplicaKey[] {
    return this.#voters.filter((voter) => !this.#votes.has(voter.id));
  }

  get isGranted(): boolean {
    return this.grantingVoterIds.length >= this.#majority;
  }

  /** True when a majority is no longer possible. */
  get isRejected(): boolean {
    return this.grantingVoterIds.length + this.unrecordedVoters.length < this.#majority;
  }
}
