import { ErrorCode, errorNameOf } from '../../../../src/common/protocol/error-codes.ts';
import {
  type ShareFetchResponse,
  shareFetchRequest,
  shareFetchResponse,
} from '../../../../src/common/protocol/messages/78-share-fetch.ts';
import {
  shareAcknowledgeRequest,
  shareAcknowledgeResponse,
} from '../../../../src/common/protocol/messages/79-share-acknowledge.ts';
import * as batch from '../../../../src/common/records/record-batch.ts';
import { forEachRecord } from '../../../../src/common/records/record-cursor.ts';
import type { SimulatedClient } from '../clients/simulated-client.ts';
import { textAt, wholeBatches } from '../clients/simulated-record.ts';
import { type Delivery, type Exchange, LOCK_DURATION_MS, VERDICTS, type Verdict } from './ledger.ts';
import type { ShareGroup } from './load.ts';

const LANE = 'share';
const FINAL_EPOCH = -1;
const MAX_WAIT_MS = 400;
/** A fetch without a response has reached its broker after this time, or never will. */
const LOST_FETCH_MS = 10_000;
/** Members release the records at every such offset again and again, until the delivery limit is reached. */
const POISON_EACH = 17;
const CHOICES: readonly Verdict[] = ['accept', 'accept', 'accept', 'accept', 'accept', 'release', 'reject'];

type FetchedPartition = ShareFetchResponse['responses'][number]['partitions'][number];

/** The part of a request for one partition. */
interface Part {
  readonly partitionIndex: number;
  /** In the order of the offsets. */
  readonly verdicts: ReadonlyMap<Delivery, Verdict>;
  readonly sentMs: number;
  readonly leaderEpoch: number | undefined;
}

/** The share sessions of one member with one broker, one after another. Reports all that it sees to the ledgers. */
export class ShareSession {
  readonly #group: ShareGroup;
  readonly #client: SimulatedClient;
  readonly #memberId: string;
  readonly #nodeId: number;
  /** The acquired records by partition and offset. The keys are the partitions of the session. */
  readonly #held = new Map<number, Map<number, Delivery>>();
  #epoch = 0;
  /** A lost request, or the end of its connection, may release the records of the next session until this time. */
  #unsureUntilMs = 0;

  constructor(group: ShareGroup, client: SimulatedClient, memberId: string, nodeId: number) {
    this.#group = group;
    this.#client = client;
    this.#memberId = memberId;
    this.#nodeId = nodeId;
  }

  get hasRecords(): boolean {
    return [...this.#held.values()].some(({ size }) => size > 0);
  }

  /** Acknowledges records and fetches from `partitions`. Returns false after an error. */
  async fetch(partitions: readonly number[], isRecordLimit: boolean): Promise<boolean> {
    const { topicId, cluster } = this.#group;
    const forgotten = [...this.#held.keys()].filter((partition) => !partitions.includes(partition));
    for (const partition of forgotten) this.#held.delete(partition);
    for (const partition of partitions) this.#held.set(partition, this.#held.get(partition) ?? new Map());
    const parts = this.#decide(false);
    const maxRecords = 1 + cluster.random.int(cluster.random.int(2) === 0 ? 4 : 30);
    const body = {
      ...this.#body(parts),
      maxWaitMs: MAX_WAIT_MS,
      minBytes: 1,
      maxBytes: cluster.random.int(4) === 0 ? 300 : 10_000,
      maxRecords,
      batchSize: 1 + cluster.random.int(maxRecords),
      shareAcquireMode: isRecordLimit ? 1 : 0,
      forgottenTopicsData: forgotten.length > 0 ? [{ topicId, partitions: forgotten }] : [],
    };
    const response = await this.#client.request(this.#nodeId, shareFetchRequest, shareFetchResponse, body, LANE);
    if (response === undefined) for (const part of parts) this.#noteLostFetch(part);
    if (response?.errorCode !== 0) return this.#reset(response?.errorCode);
    const results = response.responses.flatMap((topic) => topic.partitions);
    let count = 0;
    for (const part of parts) {
      const result = results.find(({ partitionIndex }) => partitionIndex === part.partitionIndex);
      this.#noteAcknowledged(part, result?.acknowledgeErrorCode);
      if (result !== undefined) count += this.#noteAcquired(part, result);
    }
    if (isRecordLimit && count > maxRecords)
      throw new Error(`${count} records were acquired with a limit of ${maxRecords}`);
    this.#group.counts[isRecordLimit ? 'sharedByRecord' : 'sharedByBatch'] += count;
    return results.every(({ errorCode }) => errorCode === 0);
  }

  /** Acknowledges records without a fetch; with `isRenewAck`, it renews most of them. Returns false after an error. */
  async acknowledge(isRenewAck: boolean): Promise<boolean> {
    const parts = this.#decide(isRenewAck).filter(({ verdicts }) => verdicts.size > 0);
    const body = { ...this.#body(parts), isRenewAck };
    const response = await this.#client.request(
      this.#nodeId,
      shareAcknowledgeRequest,
      shareAcknowledgeResponse,
      body,
      LANE,
    );
    if (response?.errorCode !== 0) return this.#reset(response?.errorCode);
    const results = response.responses.flatMap((topic) => topic.partitions);
    for (const part of parts) {
      this.#noteAcknowledged(
        part,
        results.find(({ partitionIndex }) => partitionIndex === part.partitionIndex)?.errorCode,
      );
    }
    return true;
  }

  /** Ends the session with a last request. The broker releases the records that are left. */
  async close(): Promise<void> {
    if (this.#epoch === 0) return;
    this.#epoch = FINAL_EPOCH;
    await this.acknowledge(false);
    this.#held.clear();
  }

  disconnect(): void {
    this.#client.disconnect(this.#nodeId, LANE);
  }

  #trace(what: string): void {
    this.#group.cluster.trace(`${this.#client.name} at n${this.#nodeId} ${what}`);
  }

  #reset(errorCode: number | undefined): false {
    this.#trace(`loses its session: ${errorCode === undefined ? 'no answer' : errorNameOf(errorCode)}`);
    if (errorCode === ErrorCode.INVALID_REQUEST) throw new Error('a request was rejected with INVALID_REQUEST');
    this.#unsureUntilMs = this.#client.clock.monotonicMs() + LOST_FETCH_MS;
    this.#epoch = 0;
    this.#held.clear();
    return false;
  }

  #leaderEpoch(partition: number): number | undefined {
    return this.#group.cluster.leaderOn(this.#nodeId, this.#group.topic, partition)?.leaderEpoch;
  }

  #exchange({ partitionIndex, sentMs, leaderEpoch }: Part): Exchange {
    const isSame = this.#leaderEpoch(partitionIndex) === leaderEpoch;
    return { sentMs, answeredMs: this.#client.clock.monotonicMs(), leaderEpoch: isSame ? leaderEpoch : undefined };
  }

  // Chooses the acknowledgements for the next request. Some records wait for a later one.
  #decide(mayRenew: boolean): Part[] {
    const { random, clock } = this.#group.cluster;
    const isUniform = random.int(2) === 0;
    const choose = ({ isGap, offset }: Delivery): Verdict | undefined => {
      if (isGap) return 'gap';
      if (mayRenew && (isUniform || random.int(3) > 0)) return 'renew';
      if (offset % POISON_EACH === POISON_EACH - 1) return 'release';
      return isUniform ? 'accept' : CHOICES[random.int(CHOICES.length + 1)];
    };
    return [...this.#held].map(([partitionIndex, held]) => {
      const verdicts = new Map<Delivery, Verdict>();
      for (const delivery of [...held.values()].sort((a, b) => a.offset - b.offset)) {
        const verdict = choose(delivery);
        if (verdict === undefined) continue;
        verdicts.set(delivery, verdict);
        this.#group.ledgers[partitionIndex]?.acknowledging(delivery, verdict);
        if (verdict !== 'renew') held.delete(delivery.offset);
      }
      return { partitionIndex, verdicts, sentMs: clock.monotonicMs(), leaderEpoch: this.#leaderEpoch(partitionIndex) };
    });
  }

  #body(parts: readonly Part[]) {
    const { groupId, topicId } = this.#group;
    const partitions = parts.map(({ partitionIndex, verdicts }) => ({
      partitionIndex,
      acknowledgementBatches: batchesOf(verdicts),
    }));
    return { groupId, memberId: this.#memberId, shareSessionEpoch: this.#epoch++, topics: [{ topicId, partitions }] };
  }

  #noteLostFetch({ partitionIndex, leaderEpoch }: Part): void {
    if ((leaderEpoch ?? this.#leaderEpoch(partitionIndex)) === undefined) return;
    const end = this.#group.ledgers[partitionIndex]?.lostFetch();
    if (end !== undefined) this.#client.clock.schedule(LOST_FETCH_MS, end);
  }

  #noteAcknowledged(part: Part, errorCode: number | undefined): void {
    const { partitionIndex, verdicts } = part;
    const ledger = this.#group.ledgers[partitionIndex];
    if (verdicts.size === 0 || ledger === undefined) return;
    const what = `${[...verdicts].map(([{ offset }, verdict]) => `${verdict} ${offset}`)} in partition ${partitionIndex}`;
    if (errorCode === undefined) throw new Error(`the response has no result for ${what}`);
    this.#trace(`${what}: ${errorNameOf(errorCode)}`);
    const exchange = this.#exchange(part);
    if (errorCode === ErrorCode.INVALID_RECORD_STATE) {
      this.#group.counts.lostLocks++;
      const isLocked = [...verdicts.keys()].every((delivery) => ledger.isLocked(delivery, exchange));
      if (isLocked) throw new Error(`a lock ended too early for ${what}`);
    }
    if (errorCode !== 0) return;
    for (const [delivery, verdict] of verdicts) {
      ledger.acknowledged(delivery, verdict, exchange);
      this.#group.counts[`${verdict}Acknowledgements`]++;
    }
  }

  // Returns the number of acquired records.
  #noteAcquired(part: Part, { partitionIndex, records, acquiredRecords, errorCode }: FetchedPartition): number {
    const { oracle, topicId, rules, ledgers, counts } = this.#group;
    if (errorCode !== 0) this.#trace(`fetches partition ${partitionIndex}: ${errorNameOf(errorCode)}`);
    if (acquiredRecords.length === 0) return 0;
    oracle.check();
    const texts = new Map<number, string>();
    const markers = new Set<number>();
    for (const bytes of wholeBatches(records ?? Buffer.alloc(0))) {
      if (batch.isControl(bytes, 0)) markers.add(batch.baseOffset(bytes, 0));
      else forEachRecord(bytes, (cursor) => texts.set(cursor.offset, textAt(cursor)));
    }
    const exchange = this.#exchange(part);
    const lockedUntilMs = part.sentMs < this.#unsureUntilMs ? 0 : part.sentMs + LOCK_DURATION_MS;
    let recordCount = 0;
    for (const { firstOffset, lastOffset, deliveryCount: count } of acquiredRecords) {
      this.#trace(`acquires ${firstOffset}-${lastOffset} in partition ${partitionIndex}, delivery ${count}`);
      for (let offset = firstOffset; offset <= lastOffset; offset++) {
        const text = texts.get(offset);
        if (text !== undefined) {
          oracle.consumed(topicId, partitionIndex, offset, text);
          if (rules.isReadCommitted) oracle.transactions.witnessRecord(text, 'committed', 'the share group');
          recordCount++;
          if (count > 1) counts.redeliveries++;
          if (count === rules.deliveryLimit) counts.lastDeliveries++;
        } else if (!markers.has(offset)) oracle.jumped(topicId, partitionIndex, offset, offset + 1);
        const delivery = { ...exchange, offset, count, isGap: text === undefined, lockedUntilMs };
        ledgers[partitionIndex]?.delivered(delivery);
        this.#held.get(partitionIndex)?.set(offset, delivery);
      }
    }
    return recordCount;
  }
}

/** Joins the acknowledgements of neighbouring offsets. A batch names its type only once if all offsets have the same. */
function batchesOf(verdicts: ReadonlyMap<Delivery, Verdict>) {
  const batches: { firstOffset: number; lastOffset: number; acknowledgeTypes: number[] }[] = [];
  for (const [{ offset }, verdict] of verdicts) {
    const type = VERDICTS.indexOf(verdict);
    const last = batches.at(-1);
    if (last?.lastOffset === offset - 1) {
      last.lastOffset = offset;
      last.acknowledgeTypes.push(type);
    } else batches.push({ firstOffset: offset, lastOffset: offset, acknowledgeTypes: [type] });
  }
  for (const { acknowledgeTypes } of batches) if (new Set(acknowledgeTypes).size === 1) acknowledgeTypes.length = 1;
  return batches;
}
