import { EMPTY_BUFFER } from '../../../common/base/bytes.ts';
import { inHashMapOrder } from '../../../common/base/java/hash.ts';
import type { JoinGroupResponseInput } from '../../../common/protocol/messages/11-join-group.ts';
import type { SyncGroupResponseInput } from '../../../common/protocol/messages/14-sync-group.ts';
import { TimerSlot } from '../../coordinator-common/timer-slot.ts';
import type { CoordinatorReply } from '../../coordinator-common/types.ts';

/** An assignment strategy that a member supports, with its metadata. Members list them in order of preference. */
export interface MemberProtocol {
  readonly name: string;
  readonly metadata: Buffer;
}

export interface ClassicGroupMemberOptions {
  readonly memberId: string;
  /** Null for a dynamic member (KIP-345). */
  readonly groupInstanceId: string | null;
  readonly clientId: string;
  readonly clientHost: string;
  readonly rebalanceTimeoutMs: number;
  readonly sessionTimeoutMs: number;
  readonly protocolType: string;
  readonly supportedProtocols: readonly MemberProtocol[];
  readonly assignment?: Buffer;
}

/** A member of a classic group. */
export class ClassicGroupMember {
  readonly memberId: string;
  readonly groupInstanceId: string | null;
  readonly clientId: string;
  readonly clientHost: string;
  readonly protocolType: string;
  rebalanceTimeoutMs: number;
  sessionTimeoutMs: number;
  supportedProtocols: readonly MemberProtocol[];
  /** The assignment from the group leader for the current generation; empty before it arrives. */
  assignment: Buffer;
  /** True until the member gets the response to its first JoinGroup. It does not know its id yet and sends no heartbeats. */
  isNew = false;
  /** The reply to a JoinGroup that waits for the rebalance. Only ClassicGroup sets it, because it counts these replies. */
  awaitingJoin: CoordinatorReply<JoinGroupResponseInput> | null = null;
  /** The reply to a SyncGroup that waits for the leader's assignment. */
  awaitingSync: CoordinatorReply<SyncGroupResponseInput> | null = null;
  readonly heartbeatTimer = new TimerSlot();

  constructor(options: ClassicGroupMemberOptions) {
    this.memberId = options.memberId;
    this.groupInstanceId = options.groupInstanceId;
    this.clientId = options.clientId;
    this.clientHost = options.clientHost;
    this.protocolType = options.protocolType;
    this.rebalanceTimeoutMs = options.rebalanceTimeoutMs;
    this.sessionTimeoutMs = options.sessionTimeoutMs;
    this.supportedProtocols = options.supportedProtocols;
    this.assignment = options.assignment ?? EMPTY_BUFFER;
  }

  get isStatic(): boolean {
    return this.groupInstanceId !== null;
  }

  /** True when no heartbeat is needed, because the member waits for a rebalance and is not new. */
  get hasSatisfiedHeartbeat(): boolean {
    return !this.isNew && (this.awaitingJoin !== null || this.awaitingSync !== null);
  }

  /** The member's data for a protocol; empty when the member does not support the protocol. */
  metadata(protocolName: string): Buffer {
    return this.supportedProtocols.find((protocol) => protocol.name === protocolName)?.metadata ?? EMPTY_BUFFER;
  }

  /** True when the member already has exactly these protocols with the same data. */
  matches(protocols: readonly MemberProtocol[]): boolean {
    const current = this.supportedProtocols;
    return (
      current.length === protocols.length &&
      current.every((protocol, i) => {
        const other = protocols[i];
        return other !== undefined && protocol.name === other.name && protocol.metadata.equals(other.metadata);
      })
    );
  }

  /** The member's most preferred protocol among those that all members support. */
  vote(candidates: ReadonlySet<string>): string | undefined {
    return this.supportedProtocols.find((protocol) => candidates.has(protocol.name))?.name;
  }
}

/** Copies the protocols of a JoinGroup out of the request's frame. If a name occurs twice, the first one is used. */
export function copyProtocols(protocols: readonly MemberProtocol[]): MemberProtocol[] {
  const copies = new Map<string, MemberProtocol>();
  for (const { name, metadata } of protocols) {
    if (!copies.has(name)) copies.set(name, { name, metadata: Buffer.from(metadata) });
  }
  return [...copies.values()];
}

/**
 * Selects the group's protocol by vote. Each member votes for its preferred one among `candidates`, the protocols that
 * all members support. Returns null when there are no votes. Ties are broken by the iteration order of Java's HashMap,
 * as in Kafka.
 */
export function selectProtocol(members: Iterable<ClassicGroupMember>, candidates: ReadonlySet<string>): string | null {
  const votes = new Map<string, number>();
  for (const member of members) {
    const preferred = member.vote(candidates);
    if (preferred !== undefined) votes.set(preferred, (votes.get(preferred) ?? 0) + 1);
  }
  let winner: string | null = null;
  let highestCount = 0;
  for (const name of inHashMapOrder([...votes.keys()], (name) => name)) {
    const count = votes.get(name) ?? 0;
    if (count > highestCount) {
      highestCount = count;
      winner = name;
    }
  }
  return winner;
}
