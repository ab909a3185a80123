/** Observes groups: computes their consumption, gathers the remaining evidence, and derives their statuses. */
import { timeLimitMs } from '../../client/admin/snapshot.ts';
import { type KafkaClient, nameOfPartition } from '../../client/index.ts';
import { ifAnswered } from '../../client/results.ts';
import { type AccountOptions, accountFor } from '../account/account.ts';
import type { AccountSource } from '../accounts.ts';
import type { GroupFacts } from '../groups.ts';
import { RecordCounter } from '../record-counter.ts';
import { recordTimes } from '../record-times.ts';
import type { CommandPrefix } from '../words.ts';
import { evidenceOf } from './evidence.ts';
import { isFinished, statusOf } from './group-status.ts';
import { firstArrival, isWaiting } from './offset-history.ts';
import { withTransactions } from './open-transactions.ts';
import { withRejections } from './rejections.ts';
import { EarlierSamples } from './samples.ts';
import type { GroupEvidence, PartitionEvidence, Status } from './types.ts';

/** The maximum number of record timestamps looked up per observation. */
const MAX_TIMESTAMPS = 50;
const MAX_KNOWN_TIMESTAMPS = 5000;
const QUESTION_MS = 2000;

export interface Observation<G> {
  /** The groups in input order, with the consumption of each partition. */
  readonly groups: G[];
  /** Groups of other protocols, such as Connect's, have no evidence and no status. */
  readonly evidence: GroupEvidence[];
  readonly statuses: Map<string, Status>;
}

interface Memory {
  /** An observer whose samples this one continues. */
  readonly earlier?: GroupObserver | undefined;
  /** The counter of records, if other views share it. */
  readonly counter?: RecordCounter;
}

function readsTopics({ groupType, protocolType }: GroupFacts): boolean {
  return groupType !== 'classic' || protocolType === 'consumer' || protocolType === '';
}

const keyOf = (entry: PartitionEvidence): string =>
  `${nameOfPartition(entry)} ${entry.next} ${entry.moves.at(-1)?.[0]}`;

export class GroupObserver {
  readonly counter: RecordCounter;
  /** True when the timeout may have cut short the last lookup of record ages and open transactions. */
  wasLate = false;
  readonly #source: AccountSource;
  readonly #prefix: CommandPrefix;
  readonly #samples: EarlierSamples;
  readonly #timestamps = new Map<string, number>();

  constructor(source: AccountSource, prefix: CommandPrefix, { earlier, counter }: Memory = {}) {
    this.counter = counter ?? earlier?.counter ?? new RecordCounter();
    this.#samples = earlier === undefined ? new EarlierSamples() : earlier.#samples;
    this.#source = source;
    this.#prefix = prefix;
  }

  /** The groups with their consumption, for callers that need no status. */
  async account<G extends GroupFacts>(
    client: KafkaClient,
    groups: readonly G[],
    options?: AccountOptions,
  ): Promise<G[]> {
    return (await this.#accountFor(client, groups, options)).groups;
  }

  async observe<G extends GroupFacts>(
    client: KafkaClient,
    found: readonly G[],
    options: AccountOptions = {},
  ): Promise<Observation<G>> {
    const { timeoutMs = timeLimitMs(client, QUESTION_MS) } = options;
    const { clock } = client.environment;
    // Taken first: the group offsets were read earlier, and a status must not count the time of the requests below.
    const nowMs = clock.nowMs();
    const { groups, seen } = await this.#accountFor(client, found, { ...options, isForStatus: true });
    const sampled = evidenceOf(groups.filter(readsTopics), seen, nowMs)
      .map((group) => withRejections(group, seen))
      .map((group) => (group.account === null ? this.#samples.add(group) : group));
    const startMs = clock.monotonicMs();
    const [times, held = sampled] = await Promise.all([
      ifAnswered(this.#timestampsOf(client, sampled, timeoutMs)),
      ifAnswered(withTransactions(client, sampled, { timeoutMs })),
    ]);
    this.wasLate = client.network.throttle.isActive || clock.monotonicMs() - startMs >= timeoutMs;
    const evidence = held.map((group) => ({
      ...group,
      partitions: group.partitions.map((entry) => ({ ...entry, nextRecordMs: times?.get(keyOf(entry)) ?? null })),
    }));
    const finishedIds = new Set(evidence.filter(isFinished).map(({ groupId }) => groupId));
    const statuses = new Map(
      evidence.map((group) => [
        group.groupId,
        statusOf(isFinished(group) ? { ...group, partitions: [] } : group, this.#prefix),
      ]),
    );
    const shown = groups.map((group) => (finishedIds.has(group.groupId) ? { ...group, partitions: [] } : group));
    return { groups: shown, evidence, statuses };
  }

  #accountFor<G extends GroupFacts>(client: KafkaClient, groups: readonly G[], options: AccountOptions | undefined) {
    const sources = { source: this.#source, counter: this.counter };
    return accountFor(client, groups, sources, {
      ...options,
      timeoutMs: options?.timeoutMs ?? timeLimitMs(client, QUESTION_MS),
    });
  }

  /** Finds the timestamp of each next record that is older than the history of its partition. */
  async #timestampsOf(
    client: KafkaClient,
    groups: readonly GroupEvidence[],
    timeoutMs: number,
  ): Promise<ReadonlyMap<string, number>> {
    const known = this.#timestamps;
    if (known.size > MAX_KNOWN_TIMESTAMPS) known.clear();
    const old = groups.flatMap(({ partitions, nowMs }) =>
      partitions.filter(isWaiting).filter((entry) => firstArrival(entry, nowMs).fromMs === 0),
    );
    const unknown = old.filter((entry) => !known.has(keyOf(entry))).slice(0, MAX_TIMESTAMPS);
    // Markers may lie before the first record.
    const places = unknown.map((entry) => ({ ...entry, offset: entry.log.endOffset - entry.lag }));
    const times = await recordTimes(client, places, timeoutMs);
    for (const [at, entry] of unknown.entries()) if (times[at] !== undefined) known.set(keyOf(entry), times[at]);
    return known;
  }
}
