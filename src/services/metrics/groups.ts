import { nameText } from '../../admin/inspect/format.ts';
import { byTopic } from '../../client/admin/by-topic.ts';
import { listShareGroupOffsets } from '../../client/admin/groups/share-groups.ts';
import { listOffsetsAt, OffsetSpec } from '../../client/admin/topics/offsets.ts';
import type { KafkaClient } from '../../client/index.ts';
import { withTimeout } from '../../common/base/async/deadline.ts';
import type { TimeSlicer } from '../../common/base/async/time-slicer.ts';
import type { Clock } from '../../common/base/clock.ts';
import type { Logger } from '../../common/base/logger.ts';
import { partitionName, type TopicPartition } from '../../common/base/topic-partition.ts';
import type { BrokerView, CommittedOffsets } from '../../server/broker/broker-view.ts';
import { type Exposition, escapeLabel, labelsOf } from './exposition.ts';

/** How long a scrape waits for remote end offsets and share group offsets before it uses the cached ones. */
const LOOKUP_TIMEOUT_MS = 500;
/** A share group whose state cannot be read must not hold up the next lookup for long. */
const SHARE_TIMEOUT_MS = 5000;
/** The number of offsets between checks whether to yield to the event loop. */
const OFFSETS_PER_YIELD_CHECK = 64;

export interface MetricsContext {
  readonly clock: Clock;
  readonly logger: Logger;
  /** A client of the cluster, for the offsets that only other brokers know. */
  admin(): Promise<KafkaClient>;
  onClose(run: () => void): void;
}

interface GroupTopicOffsets extends CommittedOffsets {
  /** A share group has start offsets, and a `lag` of its own, because records are acknowledged in any order. */
  readonly offsets: readonly { readonly partition: number; readonly offset: number; readonly lag?: number }[];
}

/** The offsets and lag of the groups that this broker coordinates, with kafka_exporter's metric names. */
export class GroupMetrics {
  readonly #context: MetricsContext;
  readonly #broker: BrokerView;
  /** The end offsets of partitions without a replica on this broker, by topic and partition. */
  #remoteEndOffsets: ReadonlyMap<string, number> = new Map();
  #endOffsetLookup: Promise<void> | undefined;
  /** The offsets of share groups by group id, as last read from the share coordinators. */
  readonly #shareOffsets = new Map<string, GroupTopicOffsets[]>();
  #shareLookup: Promise<unknown> | undefined;

  constructor(context: MetricsContext, broker: BrokerView) {
    this.#context = context;
    this.#broker = broker;
  }

  async write(exposition: Exposition, timeSlicer: TimeSlicer): Promise<void> {
    const broker = this.#broker;
    const members = exposition.gauge('kafka_consumergroup_members', 'Members of a group');
    const groupOffsets: GroupTopicOffsets[] = broker.committedOffsets();
    const shareGroupIds = new Set<string>();
    for (const { groupId, type, memberCount } of broker.groups()) {
      members.add(memberCount, labelsOf({ consumergroup: groupId }));
      if (type === 'share') shareGroupIds.add(groupId);
    }
    await Promise.all([this.#lookUpEndOffsets(groupOffsets), this.#lookUpShareGroups(shareGroupIds)]);
    for (const groupId of shareGroupIds) groupOffsets.push(...(this.#shareOffsets.get(groupId) ?? []));
    const current = exposition.gauge('kafka_consumergroup_current_offset', 'The committed offset');
    const lag = exposition.gauge('kafka_consumergroup_lag', 'Consumer lag');
    const currentSum = exposition.gauge('kafka_consumergroup_current_offset_sum', 'The sum of the committed offsets');
    const lagSum = exposition.gauge('kafka_consumergroup_lag_sum', 'Consumer lag, summed over a topic');
    let written = 0;
    for (const { groupId, topic, offsets: all } of groupOffsets) {
      // A negative commit means that there is no offset.
      const offsets = all.filter(({ offset }) => offset >= 0);
      if (offsets.length === 0 && all.length > 0) continue;
      const prefix = `{consumergroup="${escapeLabel(groupId)}",topic="${topic}"`;
      let offsetTotal = 0;
      let lagTotal = 0;
      for (const { partition, offset, lag: shareLag } of offsets) {
        if (++written % OFFSETS_PER_YIELD_CHECK === 0 && timeSlicer.shouldYield) await timeSlicer.yieldToEventLoop();
        const labels = `${prefix},partition="${partition}"}`;
        const end =
          broker.replica(topic, partition)?.log.highWatermark ??
          this.#remoteEndOffsets.get(partitionName(topic, partition));
        current.add(offset, labels);
        offsetTotal += offset;
        const partitionLag = shareLag ?? (end === undefined ? undefined : Math.max(0, end - offset));
        if (partitionLag !== undefined) lag.add(partitionLag, labels);
        lagTotal += partitionLag ?? Number.NaN;
      }
      currentSum.add(offsetTotal, `${prefix}}`);
      // A sum over some of the partitions would show too little lag.
      if (!Number.isNaN(lagTotal)) lagSum.add(lagTotal, `${prefix}}`);
    }
  }

  // Sends ListOffsets to the leaders of partitions that have no local replica.
  async #lookUpEndOffsets(groupOffsets: readonly GroupTopicOffsets[]): Promise<void> {
    const missing = new Map<string, TopicPartition>();
    for (const { topic, offsets } of groupOffsets) {
      for (const { partition } of offsets) {
        if (this.#broker.replica(topic, partition) === undefined)
          missing.set(partitionName(topic, partition), { topic, partition });
      }
    }
    if (missing.size === 0) return;
    this.#endOffsetLookup ??= this.#fetchEndOffsets([...missing.values()]).finally(() => {
      this.#endOffsetLookup = undefined;
    });
    await this.#awaitWithTimeout(this.#endOffsetLookup);
  }

  async #lookUpShareGroups(groupIds: ReadonlySet<string>): Promise<void> {
    for (const groupId of this.#shareOffsets.keys()) if (!groupIds.has(groupId)) this.#shareOffsets.delete(groupId);
    if (groupIds.size === 0) return;
    this.#shareLookup ??= Promise.all([...groupIds].map((groupId) => this.#fetchShareOffsets(groupId))).finally(() => {
      this.#shareLookup = undefined;
    });
    await this.#awaitWithTimeout(this.#shareLookup);
  }

  async #fetchShareOffsets(groupId: string): Promise<void> {
    try {
      const found = await listShareGroupOffsets(await this.#context.admin(), groupId, {
        timeoutMs: SHARE_TIMEOUT_MS,
      });
      const started = found.flatMap(({ topic, partition, startOffset: offset, lag }) =>
        offset === undefined || lag === undefined ? [] : [{ topic, partition, offset, lag }],
      );
      const groupOffsets = [...byTopic(started)].map(([topic, offsets]) => ({ groupId, topic, offsets }));
      this.#shareOffsets.set(groupId, groupOffsets);
    } catch (error) {
      this.#shareOffsets.delete(groupId);
      this.#context.logger.warn(`the metrics have no lag of share group ${nameText(groupId)}: ${error}`);
    }
  }

  async #awaitWithTimeout(lookup: Promise<unknown>): Promise<void> {
    await withTimeout(this.#context.clock, LOOKUP_TIMEOUT_MS, lookup, true);
  }

  async #fetchEndOffsets(partitions: readonly TopicPartition[]): Promise<void> {
    try {
      const found = await listOffsetsAt(await this.#context.admin(), partitions, OffsetSpec.LATEST);
      const ends = new Map<string, number>();
      for (const [name, result] of found) if (!(result instanceof Error)) ends.set(name, result.offset);
      this.#remoteEndOffsets = ends;
    } catch (error) {
      this.#context.logger.warn(`the metrics have no lag of partitions on other brokers: ${error}`);
    }
  }
}
