/**
 * Finds the consumers of a group. A Fetch names no group, so a connection is matched to a member by client id, host and
 * age.
 */

import type { Life, SeenReading } from '../../broker/operations.ts';
import { groupBy } from '../../client/admin/by-topic.ts';
import { CONNECTING_MS } from '../account/further-topics.ts';
import { maxOf } from './offset-history.ts';
import type { GroupEvidence, PartitionEvidence } from './types.ts';

/** A group without members counts as active while its offsets advance this often. */
const OUTSIDE_COMMITS_MS = 15_000;

interface Client {
  readonly clientId: string;
  readonly host: string;
}

/** A member, or a client that has chosen its partitions with `assign()`. */
export interface Consumer extends Client {
  readonly memberId: string | null;
  readonly life: Life | undefined;
  readonly partitions: readonly PartitionEvidence[];
}

export function isSameClient(one: Client, other: Client): boolean {
  return one.clientId === other.clientId && one.host === other.host;
}

/** The newest session of each member id. */
export function livesById(lives: readonly Life[] = []): Map<string, Life> {
  return new Map(lives.map((life) => [life.memberId, life]));
}

/** False for the fetches of an older application, which may have the same client id as the member. */
export function isOpenedBy(life: Life | undefined, { firstMs }: SeenReading): boolean {
  return firstMs >= (life?.connectedMs ?? 0) - CONNECTING_MS;
}

/** The fetch histories that may be a member's. */
export function readingsOf(client: Client, life: Life | undefined, readings: readonly SeenReading[]): SeenReading[] {
  return readings.filter((reading) => isSameClient(reading, client) && isOpenedBy(life, reading));
}

/**
 * The fetch histories of open connections that may be a consumer's. There are several when applications with one client
 * id started together.
 */
export function openReadings(consumer: Consumer, { readings }: PartitionEvidence): SeenReading[] {
  const open = readingsOf(consumer, consumer.life, readings).filter(({ closedMs }) => closedMs === null);
  // The connection to an earlier leader stays open.
  const newest = open.find(({ lastMs }) => lastMs === maxOf(open, (other) => other.lastMs));
  return open.filter(({ nodeId }) => nodeId === newest?.nodeId);
}

export function consumersOf(evidence: GroupEvidence): Consumer[] {
  const { members, partitions, account } = evidence;
  if (members.length === 0) return unjoinedConsumer(evidence);
  const lives = livesById(account?.lives);
  const owned = groupBy(partitions, ({ memberId }) => memberId);
  return members.map(({ memberId, clientId, host }) => {
    return { memberId, clientId, host, life: lives.get(memberId), partitions: owned.get(memberId) ?? [] };
  });
}

/**
 * A client that commits without joining reads for the group while it fetches from the committed offset. A tool that sets offsets
 * fetches nothing. Offsets in transactions come from the producer, whose client id may be another.
 */
function unjoinedConsumer({ partitions, account, nowMs }: GroupEvidence): Consumer[] {
  if (account === null) return [];
  const emptyMs = maxOf(account.lives, ({ end }) => end?.timeMs ?? 0);
  const committed = partitions.filter((partition) => partition.committed !== null);
  const [reading] = committed.flatMap(({ readings, moves, next }) => {
    const isMoving = moves.filter(([timeMs]) => timeMs > Math.max(emptyMs, nowMs - OUTSIDE_COMMITS_MS)).length >= 2;
    const lastMs = moves.at(-1)?.[0] ?? 0;
    return readings.filter((reading) => {
      const isCommitter = account.committer !== null && isSameClient(reading, account.committer);
      const hasBegunThere = reading.firstOffset === next && reading.firstMs >= lastMs;
      const hasCommitted =
        reading.firstMs <= lastMs && reading.firstOffset <= (next ?? 0) && (next ?? 0) <= reading.sentOffset;
      return reading.closedMs === null && (isCommitter ? hasBegunThere || hasCommitted : isMoving && hasCommitted);
    });
  });
  if (reading === undefined) return [];
  const own = committed.filter(({ readings }) => readings.some((other) => isSameClient(other, reading)));
  return [{ memberId: null, clientId: reading.clientId, host: reading.host, life: undefined, partitions: own }];
}
