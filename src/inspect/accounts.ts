/**
 * Reads the diagnostics that ottla brokers keep (member sessions, commits, fetches), and derives from them which
 * consumers have a position.
 */
import type { AccountQuestion, BrokerAccount } from '../broker/operations.ts';
import type { GroupFacts, GroupPartitionFacts } from './groups.ts';
import { isSameClient, livesById, readingsOf } from './status/consumers.ts';

/** Queries all reachable ottla brokers, skipping those that do not respond. Other Kafka brokers have no diagnostics. */
export type AccountSource = (question: AccountQuestion) => Promise<readonly BrokerAccount[]>;

export const NO_ACCOUNTS: AccountSource = async () => [];

/** Fetches of members that share a client id and are assigned a partition within this time cannot be told apart. */
const RIVALS_MS = 3000;

/** Merges the diagnostics of all brokers. The field names are a wire format; BrokerDiagnostics documents them. */
export async function readAccounts(source: AccountSource, question: Partial<AccountQuestion>): Promise<BrokerAccount> {
  const all = await source({ groupIds: [], topics: [], growingTopics: [], ...question });
  return {
    groups: all.flatMap(({ groups }) => groups),
    readings: all.flatMap(({ readings }) => readings),
    // A broker of an earlier release reports none of these three.
    missedSubscriptions: all.flatMap(({ missedSubscriptions }) => missedSubscriptions ?? []),
    shareRuns: all.flatMap(({ shareRuns }) => shareRuns ?? []),
    deliveries: all.flatMap(({ deliveries }) => deliveries ?? []),
    owners: all.flatMap(({ owners }) => owners ?? []),
    ends: all.flatMap(({ ends }) => ends),
    shares: all.flatMap(({ shares }) => shares),
    newcomers: all.flatMap(({ newcomers }) => newcomers),
    hindered: all.flatMap(({ hindered }) => hindered),
    refusals: all.flatMap(({ refusals = [] }) => refusals),
  };
}

/** An assigned partition in which the next record may still be skipped. */
export interface MissingPosition extends GroupPartitionFacts {
  /** When it was assigned to its member; undefined when no broker reports that. */
  readonly assignedMs: number | undefined;
  /** Until when an injected fault keeps the member from resolving its position; 0 for none. */
  readonly hinderedMs: number;
}

/** The assigned partitions without a position: nothing is committed there, and the member has not fetched since it got them. */
export function missingPositions(group: GroupFacts, account: BrokerAccount): MissingPosition[] {
  const { groupId, groupType } = group;
  const lives = livesById(account.groups.find((coordinated) => coordinated.groupId === groupId)?.lives);
  return group.partitions.flatMap((entry) => {
    const { topic, partition, committed, member } = entry;
    if (committed !== null || member === undefined) return [];
    const isHere = (place: { topic: string; partition: number }): boolean =>
      place.topic === topic && place.partition === partition;
    if (groupType === 'share' && account.shares.some((share) => share.groupId === groupId && isHere(share))) return [];
    const client = { clientId: member.clientId, host: member.host.replace(/^\//, '') };
    const life = lives.get(member.memberId);
    const hinderedMs = account.hindered.find((hindrance) => isSameClient(hindrance, client))?.untilMs ?? 0;
    const missing = { ...entry, assignedMs: life?.assignedMs, hinderedMs };
    if (life === undefined || groupType === 'share') return missing;
    const rivals = account.newcomers.filter(
      ({ memberId, clientId, assignedMs, partitions }) =>
        memberId !== life.memberId &&
        clientId === life.clientId &&
        assignedMs > life.connectedMs - RIVALS_MS &&
        !lives.has(memberId) &&
        partitions.some((assigned) => assigned.topic === topic && assigned.partitions.includes(partition)),
    );
    const open = account.readings.filter((reading) => isHere(reading) && reading.closedMs === null);
    const oldest = [life, ...rivals].reduce((first, other) => (other.connectedMs < first.connectedMs ? other : first));
    const hasFetched = readingsOf(client, life, open).some(({ lastMs }) => lastMs >= life.assignedMs);
    return hasFetched && readingsOf(client, oldest, open).length > rivals.length ? [] : missing;
  });
}
