/** Gathers the evidence about groups: what every Kafka tells, the accounts of ottla's brokers, and otherwise its own earlier looks. */

import type { BrokerAccount, CoordinatedGroup, Life, Mark, SeenReading } from '../../broker/operations.ts';
import { groupBy } from '../../client/admin/by-topic.ts';
import { comparePartitions, type KafkaClient, partitionName, type TopicPartition } from '../../client/index.ts';
import { ifAnswered, succeeded } from '../../client/results.ts';
import { type AccountSource, partitionsHad, readAccounts, wholeTopicsOf } from '../accounts.ts';
import { countRecords, offsetCount } from '../backlog.ts';
import type { GroupFacts, GroupPartitionFacts } from '../groups.ts';
import { withLags } from '../lag.ts';
import { recordTimes } from '../record-times.ts';
import { readLogOffsets, readTopics } from '../topics.ts';
import type { OpenTransaction } from '../transactions.ts';
import type { Terminal } from '../words.ts';
import { readHolders, readPendingOffsets, sharesCommitted } from './holders.ts';
import { Looks } from './looks.ts';
import { firstArrival, isWaiting, maxOf } from './marks.ts';
import { topicsOf } from './phrases.ts';
import { isOpenedBy, livesById } from './readers.ts';
import { withRefusals } from './refused.ts';
import type { GroupEvidence, PartitionEvidence, Verdict } from './types.ts';
import { verdictOf } from './verdict.ts';

/** One look reads the timestamps of this many records. */
const MAX_TIMESTAMPS = 50;
const MAX_KNOWN_TIMESTAMPS = 5000;
/** A member that has not fetched a partition for this long is taken to begin with its oldest record. */
const NEVER_FETCHED_MS = 10_000;
/** A broker remembers the fetches of a connection from this many partitions. */
const MAX_READINGS = 1000;

export interface LookOptions {
  /** The time limit of each question. */
  readonly timeoutMs?: number;
  /** The brokers that are not asked, because they do not answer. */
  readonly silent?: ReadonlySet<number>;
}

const nameOf = ({ topic, partition }: TopicPartition): string => partitionName(topic, partition);

export class GroupObserver {
  readonly #source: AccountSource;
  readonly #terminal: Terminal;
  readonly #looks: Looks;
  readonly #timestamps = new Map<string, number>();

  /** @param earlier an observer whose looks this one continues */
  constructor(source: AccountSource, terminal: Terminal, earlier?: GroupObserver) {
    this.#looks = earlier === undefined ? new Looks() : earlier.#looks;
    this.#source = source;
    this.#terminal = terminal;
  }

  /** The verdicts on groups by their ids. Groups of other protocols, such as Connect's, get none. */
  async verdicts(
    client: KafkaClient,
    groups: readonly GroupFacts[],
    options?: LookOptions,
  ): Promise<Map<string, Verdict>> {
    const all = await this.evidence(client, groups, options);
    return new Map(all.map((evidence) => [evidence.groupId, verdictOf(evidence, this.#terminal)]));
  }

  /** @param all have their lags */
  async evidence(
    client: KafkaClient,
    all: readonly GroupFacts[],
    { timeoutMs = 2000, silent }: LookOptions = {},
  ): Promise<GroupEvidence[]> {
    const groups = all.filter(
      ({ groupType, protocolType }) => groupType !== 'classic' || ['consumer', ''].includes(protocolType),
    );
    if (groups.length === 0) return [];
    const options = { timeoutMs };
    // The offsets of the groups were read before. A verdict must not count the time that the questions take.
    const nowMs = client.environment.clock.nowMs();
    const coordinated = await readAccounts(this.#source, {
      groupIds: groups.map(({ groupId }) => groupId),
      wantsRefusals: true,
    });
    const had = await withAllPartitions(client, groups, coordinated, timeoutMs, silent);
    const partitions = had.flatMap((group) => group.partitions);
    const hasRecords = ({ log, lag }: GroupPartitionFacts): boolean =>
      (lag ?? (log ? log.endOffset - log.startOffset : 0)) > 0;
    const growing = had.flatMap((group) => (group.partitions.some(hasRecords) ? group.partitions : []));
    const question = { topics: topicsOf(partitions), growingTopics: topicsOf(growing) };
    const led = coordinated.groups.length === 0 ? coordinated : await readAccounts(this.#source, question);
    const seen = {
      readings: groupBy(led.readings, nameOf),
      ends: new Map(led.ends.map((it) => [nameOf(it), it.marks])),
    };
    const accounts = new Map(coordinated.groups.map((account) => [account.groupId, account]));
    const found = had.map((group) => {
      const evidence = withRefusals(evidenceOf(group, accounts.get(group.groupId), seen, nowMs), coordinated);
      const hasShareMoved = coordinated.shares.some((it) => it.groupId === group.groupId && it.hasMoved);
      return evidence.account === null ? this.#looks.add(evidence) : { ...evidence, hasShareMoved };
    });
    const counted = await withCounts(client, found);
    const timed = (await ifAnswered(this.#withTimestamps(client, counted, timeoutMs))) ?? counted;
    return (await ifAnswered(withTransactions(client, timed, options))) ?? timed;
  }

  async #withTimestamps(
    client: KafkaClient,
    groups: readonly GroupEvidence[],
    timeoutMs: number,
  ): Promise<GroupEvidence[]> {
    const known = this.#timestamps;
    if (known.size > MAX_KNOWN_TIMESTAMPS) known.clear();
    const keyOf = (it: PartitionEvidence): string => `${nameOf(it)} ${it.next} ${it.moves.at(-1)?.[0]}`;
    const old = groups.flatMap(({ partitions, nowMs }) =>
      partitions.filter(isWaiting).filter((it) => firstArrival(it, nowMs).fromMs === 0),
    );
    const unknown = old.filter((it) => !known.has(keyOf(it))).slice(0, MAX_TIMESTAMPS);
    // Markers may lie before the first record.
    const places = unknown.map((it) => ({ ...it, offset: it.log.endOffset - it.lag }));
    const times = await recordTimes(client, places, timeoutMs);
    for (const [at, it] of unknown.entries()) if (times[at] !== undefined) known.set(keyOf(it), times[at]);
    return groups.map((group) => ({
      ...group,
      partitions: group.partitions.map((it) => ({ ...it, nextRecordMs: known.get(keyOf(it)) ?? null })),
    }));
  }
}

/** Adds the partitions that the groups have had without a commit, and the offsets that the caller has not read. */
async function withAllPartitions(
  client: KafkaClient,
  groups: readonly GroupFacts[],
  account: BrokerAccount,
  timeoutMs: number,
  silent: LookOptions['silent'],
): Promise<GroupFacts[]> {
  const whole = groups.map((group) => wholeTopicsOf(group, account));
  const unknown = groups.flatMap(({ partitions }) => partitions.flatMap(({ topic, log }) => (log ? [] : topic)));
  const names = [...new Set([...whole.flat(), ...unknown])];
  const topics =
    (names.length === 0 ? undefined : await ifAnswered(readTopics(client, names, { timeoutMs }))) ?? new Map();
  const had = groups.map((group, i) => ({ ...group, partitions: partitionsHad(group, whole[i] ?? [], topics) }));
  // A partition without a leader would not answer.
  const unread = had
    .flatMap(({ partitions }) => partitions)
    .filter((entry) => {
      const leader = topics.get(entry.topic)?.partitions[entry.partition]?.leader ?? -1;
      return entry.log === undefined && leader >= 0 && !silent?.has(leader);
    });
  if (unread.length === 0) return had;
  const logs = succeeded(await readLogOffsets(client, unread, { timeoutMs }));
  const counted = await withLags(
    client,
    had.map((group) => ({ ...group, partitions: group.partitions.filter(({ log }) => !log) })),
    logs,
  );
  return had.map((group, i) => ({
    ...group,
    partitions: [...group.partitions.filter(({ log }) => log), ...(counted[i]?.partitions ?? [])],
  }));
}

interface Seen {
  readonly readings: ReadonlyMap<string, readonly (SeenReading & TopicPartition)[]>;
  readonly ends: ReadonlyMap<string, readonly Mark[]>;
}

function evidenceOf(
  group: GroupFacts,
  account: CoordinatedGroup | undefined,
  seen: Seen,
  nowMs: number,
): GroupEvidence {
  const { groupId, groupType, state } = group;
  const { lives = [], rebalancesMs = [], committer = null, reconnections = [], commits = [] } = account ?? {};
  const moves = new Map(commits.map((it) => [nameOf(it), it]));
  const present = livesById(lives);
  const clientIds = new Set([...lives, ...group.members].map(({ clientId }) => clientId));
  const partitions = group.partitions.toSorted(comparePartitions).map((entry): PartitionEvidence => {
    const { topic, partition, committed, member, log } = entry;
    const name = nameOf(entry);
    const readings = (account === undefined ? [] : (seen.readings.get(name) ?? []))
      .filter(({ clientId }) => group.members.length === 0 || clientIds.has(clientId))
      .map(({ topic: _, partition: __, ...reading }) => reading);
    const life = present.get(member?.memberId ?? '');
    const hasAllReadings = seen.ends.has(name) && group.partitions.length <= MAX_READINGS && groupType !== 'share';
    const isUnread = hasAllReadings && life !== undefined && nowMs - life.assignedMs >= NEVER_FETCHED_MS;
    const start = committed ?? startOf(life, lives, readings) ?? (isUnread ? log?.startOffset : undefined) ?? null;
    return {
      ...{ topic, partition, committed, readings, nextRecordMs: null, transaction: null },
      memberId: member?.memberId ?? null,
      log: log === undefined ? null : { startOffset: log.startOffset, endOffset: log.endOffset },
      next: start === null ? null : Math.max(start, log?.startOffset ?? 0),
      lag: committed === null ? null : (entry.lag ?? null),
      ...(entry.isLagEstimate && { isLagEstimate: true }),
      moves: moves.get(name)?.moves ?? [],
      isCut: moves.get(name)?.isCut ?? false,
      ends: seen.ends.get(name) ?? [],
    };
  });
  return {
    ...{ nowMs, groupId, groupType, state, partitions, pendingOffsets: [], watchedSinceMs: null, hasShareMoved: false },
    assignor: group.partitionAssignor,
    isDescribed: group.coordinator !== undefined && group.offsetsError === undefined,
    members: group.members.map(({ memberId, clientId, host, groupInstanceId, subscribedTopics: topics }) => {
      return { memberId, clientId, host: host.replace(/^\//, ''), isStatic: groupInstanceId !== null, topics };
    }),
    account: account === undefined ? null : { lives, rebalancesMs, committer, reconnections },
  };
}

/** The offset at which the group has begun in a partition without a commit: that of its member, or else of the last one. */
function startOf(
  present: Life | undefined,
  lives: readonly Life[],
  readings: readonly SeenReading[],
): number | undefined {
  const isOf = (life: Life, reading: SeenReading): boolean =>
    life.clientId === reading.clientId &&
    isOpenedBy(life, reading) &&
    reading.firstMs <= (life.closedMs ?? life.end?.timeMs ?? Number.POSITIVE_INFINITY);
  const hasRead = (life: Life): boolean => readings.some((reading) => isOf(life, reading));
  const life =
    readings.length === 0 ? undefined : present !== undefined && hasRead(present) ? present : lives.findLast(hasRead);
  return (
    life &&
    maxOf(
      readings.filter((reading) => isOf(life, reading)),
      ({ firstOffset }) => firstOffset,
    )
  );
}

/** Sets the lag of the partitions that have a position, but no commit. */
async function withCounts(client: KafkaClient, groups: readonly GroupEvidence[]): Promise<GroupEvidence[]> {
  const backlogOf = ({ topic, partition, committed, next, log }: PartitionEvidence) =>
    committed !== null || next === null || log === null
      ? undefined
      : { topic, partition, offset: next, endOffset: log.endOffset };
  const backlogs = groups.flatMap(({ partitions }) => partitions.flatMap((it) => backlogOf(it) ?? []));
  const countOf = backlogs.some((it) => offsetCount(it) > 0) ? await countRecords(client, backlogs) : undefined;
  const withLag = (partition: PartitionEvidence): PartitionEvidence => {
    const backlog = backlogOf(partition);
    return backlog === undefined ? partition : { ...partition, lag: countOf?.(backlog).count ?? 0 };
  };
  return groups.map((group) => ({ ...group, partitions: group.partitions.map(withLag) }));
}

async function withTransactions(
  client: KafkaClient,
  groups: readonly GroupEvidence[],
  options: { timeoutMs: number },
): Promise<GroupEvidence[]> {
  const hasRecords = ({ log, next, lag }: PartitionEvidence): boolean =>
    log !== null && (lag ?? log.endOffset - (next ?? log.startOffset)) > 0;
  const behind = groups.filter(({ partitions, isDescribed }) => isDescribed && partitions.some(hasRecords));
  const ends = behind.flatMap(({ partitions }) =>
    partitions.filter(hasRecords).map((it) => ({ ...it, endOffset: it.log?.endOffset ?? 0 })),
  );
  const [holders, pending] = await Promise.all([
    readHolders(client, ends, options),
    readPendingOffsets(
      client,
      behind.filter(({ groupType }) => groupType !== 'share'),
      options,
    ),
  ]);
  return Promise.all(
    groups.map(async (group) => {
      const { groupId, groupType } = group;
      const isHeld = group.partitions.some((it) => holders.has(nameOf(it)));
      const waits = isHeld && (groupType !== 'share' || (await sharesCommitted(client, groupId, options)));
      const partitions = group.partitions.map((it) => withHolder(it, waits ? holders.get(nameOf(it)) : undefined));
      return { ...group, partitions, pendingOffsets: pending.get(groupId) ?? [] };
    }),
  );
}

/** A member without a known position cannot get past an open transaction either, wherever it has begun. */
function withHolder(partition: PartitionEvidence, transaction: OpenTransaction | undefined): PartitionEvidence {
  const { next, memberId, log } = partition;
  if (transaction === undefined || log === null) return partition;
  if (next !== null || memberId === null) return { ...partition, transaction };
  return { ...partition, transaction, next: transaction.startOffset, lag: log.endOffset - transaction.startOffset };
}
