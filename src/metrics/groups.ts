import type { Slices } from '../base/slices.ts';
import type { BrokerServer } from '../broker/broker-server.ts';
import { byTopic } from '../client/admin/by-topic.ts';
import { listShareGroupOffsets } from '../client/admin/groups/share-groups.ts';
import { listOffsets, OffsetSpec } from '../client/admin/topics/offsets.ts';
import type { TopicPartition } from '../client/types.ts';
import { nameText } from '../doctor/words.ts';
import type { Group } from '../groups/group.ts';
import type { PartitionLog } from '../log/partition-log.ts';
import type { PageContext } from '../page/context.ts';
import { type Exposition, escapeLabel, labelsOf } from './exposition.ts';

/** A scrape waits no longer for the offsets of other brokers and of share groups. Then it uses the previous ones. */
const LOOKUP_MS = 500;
/** A share group whose state cannot be read must not hold up the next lookup for long. */
const SHARE_TIMEOUT_MS = 5000;
/** The number of offsets after which the time is checked. */
const OFFSETS_PER_CHECK = 64;

/** The offsets that a group has committed in one topic. */
interface GroupTopic {
  readonly consumergroup: string;
  readonly topic: string;
  /** A share group has start offsets, and a `lag` of its own, because it finishes records in any order. */
  readonly offsets: readonly { readonly partition: number; readonly offset: number; readonly lag?: number }[];
}

/** The progress of the groups that this broker coordinates, with the names of kafka_exporter. */
export class GroupMetrics {
  readonly #context: PageContext;
  readonly #broker: BrokerServer;
  /** The end offsets of partitions without a replica on this broker, by topic and partition. */
  #remoteEnds: ReadonlyMap<string, number> = new Map();
  #lookup: Promise<void> | undefined;
  /** The positions of share groups by group id. The share coordinators have them. */
  readonly #sharePositions = new Map<string, GroupTopic[]>();
  #shareLookup: Promise<unknown> | undefined;

  constructor(context: PageContext, broker: BrokerServer) {
    this.#context = context;
    this.#broker = broker;
  }

  async write(exposition: Exposition, slices: Slices): Promise<void> {
    const { groups, replicaManager } = this.#broker.internals;
    const members = exposition.gauge('kafka_consumergroup_members', 'Members of a group');
    const positions: GroupTopic[] = [];
    const shareGroupIds = new Set<string>();
    for (const shard of groups.runtime.activeStates) {
      for (const group of shard.groups.values()) {
        members.add(memberCount(group), labelsOf({ consumergroup: group.groupId }));
        if (group.type === 'share') shareGroupIds.add(group.groupId);
      }
      for (const consumergroup of shard.offsets.groupIds()) {
        for (const [topic, partitions] of shard.offsets.ofGroup(consumergroup) ?? []) {
          const offsets = [...partitions].flatMap(([partition, { committed }]) =>
            committed === null ? [] : [{ partition, offset: committed.offset }],
          );
          positions.push({ consumergroup, topic, offsets });
        }
      }
    }
    const localLog = (topic: string, partition: number): PartitionLog | undefined =>
      replicaManager.get(topic, partition)?.log;
    await Promise.all([this.#lookUpEnds(positions, localLog), this.#lookUpShareGroups(shareGroupIds)]);
    for (const groupId of shareGroupIds) positions.push(...(this.#sharePositions.get(groupId) ?? []));
    const current = exposition.gauge('kafka_consumergroup_current_offset', 'The committed offset');
    const lag = exposition.gauge('kafka_consumergroup_lag', 'Records after the committed offset');
    const currentSum = exposition.gauge('kafka_consumergroup_current_offset_sum', 'The sum of the committed offsets');
    const lagSum = exposition.gauge('kafka_consumergroup_lag_sum', 'Records after the committed offsets of a topic');
    let written = 0;
    for (const { consumergroup, topic, offsets } of positions) {
      const prefix = `{consumergroup="${escapeLabel(consumergroup)}",topic="${topic}"`;
      let offsetTotal = 0;
      let lagTotal = 0;
      for (const { partition, offset, lag: shareLag } of offsets) {
        if (++written % OFFSETS_PER_CHECK === 0 && slices.isOver) await slices.rest();
        const labels = `${prefix},partition="${partition}"}`;
        const end = localLog(topic, partition)?.highWatermark ?? this.#remoteEnds.get(`${topic}-${partition}`);
        current.add(offset, labels);
        offsetTotal += offset;
        const behind = shareLag ?? (end === undefined ? undefined : Math.max(0, end - offset));
        if (behind !== undefined) lag.add(behind, labels);
        lagTotal += behind ?? Number.NaN;
      }
      currentSum.add(offsetTotal, `${prefix}}`);
      // A sum over some of the partitions would show too little lag.
      if (!Number.isNaN(lagTotal)) lagSum.add(lagTotal, `${prefix}}`);
    }
  }

  // Asks the leaders of partitions that have no replica here.
  async #lookUpEnds(
    positions: readonly GroupTopic[],
    localLog: (topic: string, partition: number) => unknown,
  ): Promise<void> {
    const missing = new Map<string, TopicPartition>();
    for (const { topic, offsets } of positions) {
      for (const { partition } of offsets) {
        if (localLog(topic, partition) === undefined) missing.set(`${topic}-${partition}`, { topic, partition });
      }
    }
    if (missing.size === 0) return;
    this.#lookup ??= this.#askLeaders([...missing.values()]).finally(() => {
      this.#lookup = undefined;
    });
    await this.#waitBriefly(this.#lookup);
  }

  async #lookUpShareGroups(groupIds: ReadonlySet<string>): Promise<void> {
    for (const groupId of this.#sharePositions.keys()) if (!groupIds.has(groupId)) this.#sharePositions.delete(groupId);
    if (groupIds.size === 0) return;
    this.#shareLookup ??= Promise.all([...groupIds].map((groupId) => this.#askShareGroup(groupId))).finally(() => {
      this.#shareLookup = undefined;
    });
    await this.#waitBriefly(this.#shareLookup);
  }

  async #askShareGroup(consumergroup: string): Promise<void> {
    try {
      const found = await listShareGroupOffsets(await this.#context.admin(), consumergroup, {
        timeoutMs: SHARE_TIMEOUT_MS,
      });
      const started = found.flatMap(({ topic, partition, startOffset: offset, lag }) =>
        offset === undefined || lag === undefined ? [] : [{ topic, partition, offset, lag }],
      );
      const positions = [...byTopic(started)].map(([topic, offsets]) => ({ consumergroup, topic, offsets }));
      this.#sharePositions.set(consumergroup, positions);
    } catch (error) {
      this.#sharePositions.delete(consumergroup);
      this.#context.logger.warn(`the metrics have no lag of share group ${nameText(consumergroup)}: ${error}`);
    }
  }

  async #waitBriefly(lookup: Promise<unknown>): Promise<void> {
    const { clock } = this.#context;
    const timeout = new Promise<void>((resolve) => void clock.schedule(LOOKUP_MS, resolve, true));
    await Promise.race([lookup, timeout]);
  }

  async #askLeaders(partitions: readonly TopicPartition[]): Promise<void> {
    const queries = partitions.map((partition) => ({ ...partition, timestamp: OffsetSpec.LATEST }));
    try {
      const found = await listOffsets(await this.#context.admin(), queries);
      const ends = new Map<string, number>();
      for (const [name, result] of found) if (!(result instanceof Error)) ends.set(name, result.offset);
      this.#remoteEnds = ends;
    } catch (error) {
      this.#context.logger.warn(`the metrics have no lag of partitions on other brokers: ${error}`);
    }
  }
}

function memberCount(group: Group): number {
  return 'members' in group && group.members instanceof Map ? group.members.size : 0;
}
