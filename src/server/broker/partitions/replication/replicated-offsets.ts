import { getOrInsert, groupBy } from '../../../../common/base/get-or-insert.ts';
import type { NodeChannel } from '../../../../common/network/node-network.ts';
import { ErrorCode } from '../../../../common/protocol/error-codes.ts';
import { fetchRequest, fetchResponse } from '../../../../common/protocol/messages/01-fetch.ts';
import type { LogCleaner, OtherReplicas } from '../../../log/cleaning/log-cleaner.ts';
import type { PartitionLog } from '../../../log/partition-log.ts';
import type { PickNodeContext } from '../../config/node-context.ts';
import type { Partition } from '../partition.ts';

type Channel = Pick<NodeChannel, 'send' | 'close'>;

export interface ReplicatedOffsetsOptions extends PickNodeContext<'nodeId' | 'clock' | 'image'> {
  readonly cleaner: Pick<LogCleaner, 'scanForExpired'>;
  readonly requestTimeoutMs: number;
  openChannel(clientId: string, brokerId: number): Channel;
}

/** The other replicas' reports in one partition epoch. A replica that is replaced or loses its disk changes that epoch. */
interface Reports {
  readonly log: PartitionLog;
  readonly topicId: string;
  readonly leaderEpoch: number;
  readonly partitionEpoch: number;
  readonly isIsrComplete: boolean;
  /** By broker id; 0 before the first report. */
  readonly highWatermarks: Map<number, number>;
}

interface Peer {
  readonly id: number;
  readonly channel: Channel;
  /** The offsets that the next request asks for. */
  readonly queued: Map<Reports, number>;
  isBusy: boolean;
}

const CONSUMER_REPLICA_ID = -1;
const NO_SESSION = -1;
const FIRST_VERSION_WITH_TOPIC_IDS = 13;
const CLIENT_ID = /^broker-\d+-cleaner$/;

export const isCleanerClient = (clientId: string): boolean => CLIENT_ID.test(clientId);

/** The high watermark for another broker's cleaner, which no power failure can take back. Starts a sync if `neededOffset` requires one. */
export function syncedHighWatermark(log: PartitionLog, neededOffset: number): number {
  if (log.recoveryPoint < neededOffset) log.flushInBackground();
  return Math.min(log.highWatermark, log.recoveryPoint);
}

/**
 * Tells the cleaner which records all replicas have. The ISR does not prove that, because this broker's metadata may be stale. So each
 * replica is asked for its own high watermark with a consumer's fetch (KIP-392), which Apache Kafka also serves. Nothing is stored:
 * after a restart, no record counts as replicated until all have responded.
 */
export class ReplicatedOffsets implements OtherReplicas {
  readonly #options: ReplicatedOffsetsOptions;
  readonly #reports = new WeakMap<PartitionLog, Reports>();
  readonly #inSync = new WeakSet<PartitionLog>();
  readonly #peers = new Map<number, Peer>();
  #isClosed = false;

  constructor(options: ReplicatedOffsetsOptions) {
    this.#options = options;
  }

  /** A replica that has restarted or caught up may have tombstones and markers that were kept for an absent one. */
  registrationChanged({ log, registration }: Partition): void {
    if (registration.replicas.length === 1 || !registration.isr.includes(this.#options.nodeId))
      this.#inSync.delete(log);
    else if (!this.#inSync.has(log)) {
      this.#inSync.add(log);
      this.#options.cleaner.scanForExpired(log);
    }
  }

  replicatedOffset(log: PartitionLog): number {
    return Math.min(...(this.#reportsOf(log)?.highWatermarks.values() ?? [0]));
  }

  confirm(log: PartitionLog, offset: number): boolean {
    const reports = this.#reportsOf(log);
    // After an unclean election, the high watermark of a replica outside the ISR may refer to other records.
    if (reports?.isIsrComplete === true && !this.#isClosed) {
      for (const [id, reported] of reports.highWatermarks) if (reported < offset) this.#enqueue(id, reports, offset);
    }
    return this.replicatedOffset(log) >= offset;
  }

  close(): void {
    this.#isClosed = true;
    for (const { channel } of this.#peers.values()) channel.close();
  }

  #reportsOf(log: PartitionLog): Reports | undefined {
    const { image, nodeId } = this.#options;
    const topic = image.topic(log.topic);
    const registration = topic?.partitions[log.partition];
    if (topic === undefined || registration === undefined) return undefined;
    const { leaderEpoch, partitionEpoch, replicas, isr } = registration;
    const known = this.#reports.get(log);
    if (known?.partitionEpoch === partitionEpoch) return known;
    const highWatermarks = new Map(replicas.filter((id) => id !== nodeId).map((id) => [id, 0]));
    const isIsrComplete = isr.length === replicas.length;
    const reports = { log, topicId: topic.id, leaderEpoch, partitionEpoch, isIsrComplete, highWatermarks };
    this.#reports.set(log, reports);
    return reports;
  }

  #enqueue(id: number, reports: Reports, offset: number): void {
    const { nodeId, clock, openChannel } = this.#options;
    const peer = getOrInsert(this.#peers, id, (): Peer => {
      return { id, channel: openChannel(`broker-${nodeId}-cleaner`, id), queued: new Map(), isBusy: false };
    });
    peer.queued.set(reports, offset);
    if (peer.isBusy) return;
    peer.isBusy = true;
    clock.schedule(0, () => this.#send(peer), true);
  }

  #send(peer: Peer): void {
    const queued = [...peer.queued].filter(([reports]) => this.#reports.get(reports.log) === reports);
    peer.queued.clear();
    peer.isBusy = queued.length > 0;
    if (!peer.isBusy || this.#isClosed) return;
    const asked = new Map(queued.map(([reports]) => [`${reports.topicId}-${reports.log.partition}`, reports]));
    const topics = [...groupBy(queued, ([{ topicId }]) => topicId)].map(([topicId, entries]) => ({
      topicId,
      partitions: entries.map(([{ log, leaderEpoch }, offset]) => ({
        partition: log.partition,
        currentLeaderEpoch: leaderEpoch,
        fetchOffset: Math.max(offset, log.logStartOffset),
        partitionMaxBytes: 0,
      })),
    }));
    peer.channel.send(
      fetchRequest,
      fetchResponse,
      { replicaId: CONSUMER_REPLICA_ID, maxWaitMs: 0, maxBytes: 0, sessionEpoch: NO_SESSION, topics },
      this.#options.requestTimeoutMs,
      ({ response }) => {
        for (const { topicId, partitions } of response?.responses ?? []) {
          for (const { partitionIndex, errorCode, highWatermark } of partitions) {
            if (errorCode === ErrorCode.NONE)
              asked.get(`${topicId}-${partitionIndex}`)?.highWatermarks.set(peer.id, highWatermark);
          }
        }
        this.#send(peer);
      },
      FIRST_VERSION_WITH_TOPIC_IDS,
    );
  }
}
