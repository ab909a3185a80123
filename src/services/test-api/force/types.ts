/** The arguments and results of the calls that force a broker event. This file has only types. */

/** A member of a group of any type. */
export interface GroupMember {
  readonly memberId: string;
  readonly clientId: string;
  /** The `group.instance.id` of a static member; null for any other. */
  readonly groupInstanceId: string | null;
}

/** Selects the member that matches all the given fields. If the group has only one member, you can omit them all. */
export interface MemberChoice {
  readonly clientId?: string;
  readonly memberId?: string;
  readonly groupInstanceId?: string;
}

/** How much time the call pretends has passed. The default is 0. */
export interface PassedTime {
  readonly afterMs?: number;
  /** Like `afterMs`, but as a duration string, such as `8d` or `1h30m`. */
  readonly after?: string;
}

/** The result of `rebalance`. */
export interface Rebalance {
  readonly members: GroupMember[];
}

/** The result of `compact` and `applyRetention`. */
export interface Cleanup {
  /** Warnings about an ambiguous `after`, such as `6M`, which means minutes. Absent when there are no warnings. */
  readonly warnings?: readonly string[] | undefined;
  /** The number of removed records. It includes aborted records, but not transaction markers. */
  readonly removedRecords: number;
  readonly partitions: { partition: number; removedRecords: number; logStartOffset: number }[];
}

/** The result of `expireTransaction`. */
export interface ExpiredTransaction {
  /** The partitions that got an abort marker. */
  readonly partitions: { topic: string; partition: number }[];
}

/** The result of `expireLocks`. */
export interface ExpiredLocks {
  /** The number of records whose lock has expired. */
  readonly records: number;
  readonly partitions: { topic: string; partition: number; records: number }[];
}

/** The result of `moveLeader`. */
export interface LeaderMove {
  readonly leader: number;
  readonly previousLeader: number;
  /** The replicas in their new order, the leader first. */
  readonly replicas: number[];
}

/** The result of `moveCoordinator` and `moveTransactionCoordinator`: node ids. */
export interface CoordinatorMove {
  readonly coordinator: number;
  readonly previousCoordinator: number;
}

/**
 * Calls that force an event that a timer or a failure normally triggers. Each resolves when the effect is visible on
 * every broker.
 */
export interface ForceCalls {
  /**
   * Starts a rebalance. The members learn of it with their next heartbeat; `waitForGroup` waits for its end. Members of the new
   * protocols revoke all partitions or tasks, and get them again.
   */
  rebalance(groupId: string): Promise<Rebalance>;
  /** Removes a member as if its session had timed out. Its client finds its partitions lost, and joins again. */
  expireMember(groupId: string, choice?: MemberChoice): Promise<GroupMember>;
  /** Compacts all replicas of a topic. Tombstones are removed when the simulated time reaches `delete.retention.ms`. */
  compact(topic: string, options?: PassedTime): Promise<Cleanup>;
  /** Deletes the records that `retention.ms` and `retention.bytes` do not keep, as if the time had passed. */
  applyRetention(topic: string, options?: PassedTime): Promise<Cleanup>;
  /** Aborts the open transaction as if `transaction.timeout.ms` had passed. The commit of its producer fails. */
  expireTransaction(transactionalId: string): Promise<ExpiredTransaction>;
  /** Expires the record locks of a share group as if they had timed out, so that the records are delivered again. */
  expireLocks(groupId: string): Promise<ExpiredLocks>;
  /** Makes a node the leader and the preferred replica of a partition. The default is the next replica that is in sync. */
  moveLeader(topic: string, partition: number, node?: number): Promise<LeaderMove>;
  /**
   * Makes a node the coordinator of a group. The default is the next in-sync replica of the group's
   * `__consumer_offsets` partition.
   */
  moveCoordinator(groupId: string, node?: number): Promise<CoordinatorMove>;
  /** Makes a node the coordinator of a transactional id. */
  moveTransactionCoordinator(transactionalId: string, node?: number): Promise<CoordinatorMove>;
}
