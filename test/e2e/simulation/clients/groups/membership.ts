import { Coordinator } from '../coordinator.ts';
import type { SimulatedClient } from '../simulated-client.ts';
import type { GroupTopics, TopicPartition } from './topics.ts';

/** The errors with which a group rejects the commit of a member. Nothing is written then. */
export const FENCING_ERRORS: ReadonlySet<string> = new Set([
  'UNKNOWN_MEMBER_ID',
  'ILLEGAL_GENERATION',
  'STALE_MEMBER_EPOCH',
  'FENCED_INSTANCE_ID',
  'REBALANCE_IN_PROGRESS',
  'GROUP_ID_NOT_FOUND',
]);

/** No request of a simulated member deserves one of these errors. */
const WRONG_ERRORS: ReadonlySet<string> = new Set(['INVALID_REQUEST', 'UNSUPPORTED_VERSION', 'UNKNOWN_SERVER_ERROR']);

export interface Subscription {
  /** The topics to consume. With a regex, those that it matches. */
  readonly topics: readonly string[];
  /** A classic member matches topics itself, and ignores it. */
  readonly regex?: string;
}

/** The settings of an application, which outlive its processes. */
export interface Application {
  readonly groupId: string;
  readonly name: string;
  readonly instanceId: string | null;
  readonly topics: GroupTopics;
  subscription: Subscription;
  /** Counts the changes of `subscription`. */
  revision: number;
  /** The sum of `revision` and the number of partitions, at the last classic rebalance in which it took part. */
  rebalancedAt: number;
}

/** One process's membership of a group, in either protocol. */
export abstract class Membership {
  readonly application: Application;
  readonly client: SimulatedClient;
  readonly coordinator: Coordinator;
  memberId = '';
  /** The member epoch or generation of its assignment; 0 while it has none. */
  epoch = 0;
  /** The partitions that it consumes. */
  readonly owned = new Set<TopicPartition>();
  /** The next offset to consume, for the owned partitions whose committed offset it has fetched. */
  readonly positions = new Map<TopicPartition, number>();
  /** Set after an error that ends a real consumer. */
  isRejected = false;
  abstract readonly isClassic: boolean;

  constructor(application: Application, client: SimulatedClient) {
    this.application = application;
    this.client = client;
    this.coordinator = new Coordinator(client, 'group', application.groupId);
  }

  /** Sends a heartbeat or takes part in a rebalance. */
  abstract poll(): Promise<void>;

  abstract leave(): Promise<void>;

  /** The fields that identify the member in a commit. */
  get groupMetadata() {
    const { memberId, epoch, application } = this;
    return { memberId, generationIdOrMemberEpoch: epoch, groupInstanceId: application.instanceId };
  }

  /** Revokes all partitions except `kept`. Returns true if there were any. */
  protected revoke(kept: ReadonlySet<TopicPartition> = new Set()): boolean {
    const revoked = [...this.owned].filter((partition) => !kept.has(partition));
    for (const partition of revoked) {
      this.owned.delete(partition);
      this.positions.delete(partition);
    }
    return revoked.length > 0;
  }

  protected loseAssignment(): void {
    this.revoke();
    this.epoch = 0;
  }

  protected traceError(what: string, errorName: string): void {
    if (WRONG_ERRORS.has(errorName)) throw new Error(`${what} of ${this} was rejected with ${errorName}`);
    this.client.cluster.trace(`${this} ${what}: ${errorName}`);
  }

  toString(): string {
    return `${this.application.name} (${this.isClassic ? 'classic' : 'consumer'} ${this.memberId}, epoch ${this.epoch})`;
  }
}
