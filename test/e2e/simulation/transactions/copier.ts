import { fetchRequest, fetchResponse } from '../../../../src/common/protocol/messages/01-fetch.ts';
import { listOffsetsRequest, listOffsetsResponse } from '../../../../src/common/protocol/messages/02-list-offsets.ts';
import { BatchBuilder } from '../../../../src/common/records/batch-builder.ts';
import * as batch from '../../../../src/common/records/record-batch.ts';
import { forEachRecord } from '../../../../src/common/records/record-cursor.ts';
import type { Membership } from '../clients/groups/membership.ts';
import type { TopicPartition } from '../clients/groups/topics.ts';
import { errorOf } from '../clients/simulated-client.ts';
import { wholeBatches } from '../clients/simulated-record.ts';
import type { Pipeline } from './pipeline.ts';
import { readCommitted } from './read-committed.ts';
import { type Identity, TransactionRequests } from './requests.ts';

const EARLIEST_TIMESTAMP = -2;
const ABORT_EACH = 8;
const STALL_EACH = 10;

/** The committed records of one fetch. */
interface Input {
  readonly partition: TopicPartition;
  readonly offsets: readonly number[];
  readonly nextOffset: number;
}

/** One process of a {@link Pipeline}. Each transaction writes a copy of the fetched records, and commits their offsets (KIP-447). */
export class Copier {
  readonly #pipeline: Pipeline;
  readonly #member: Membership;
  readonly #requests: TransactionRequests;
  readonly #isOldClient: boolean;
  #identity: Identity | undefined;
  #sequence = 0;

  constructor(pipeline: Pipeline, member: Membership, output: TopicPartition) {
    const { client, application } = member;
    this.#pipeline = pipeline;
    this.#member = member;
    // With an id for each process, only the group fences a predecessor.
    const transactionalId = client.oneIn(2)
      ? application.name
      : `${application.name}-${client.cluster.random.int(1e6)}`;
    const topic = { topic: output.name, topicId: output.topicId };
    this.#requests = new TransactionRequests(client, transactionalId, topic, application.groupId);
    this.#isOldClient = client.oneIn(3);
  }

  async work(): Promise<void> {
    const member = this.#member;
    const identity = this.#identity ?? (await this.#init());
    if (identity === undefined) return;
    const added = [...member.owned].filter((partition) => !member.positions.has(partition));
    if (added.length > 0) {
      const offsets = await this.#pipeline.fetchOffsets(added, true, member);
      for (const [partition, offset] of offsets ?? []) member.positions.set(partition, Math.max(0, offset));
    }
    const fetched = await Promise.all([...member.positions].map((position) => this.#fetch(...position)));
    const inputs = fetched.filter((input) => input !== undefined);
    if (inputs.length === 0) return;
    if (await this.#transact(identity, inputs)) {
      for (const { partition, nextOffset } of inputs) member.positions.set(partition, nextOffset);
      this.#pipeline.commitCount++;
    } else member.positions.clear();
  }

  async #init(): Promise<Identity | undefined> {
    const granted = await this.#requests.init(undefined);
    if (granted === undefined) return undefined;
    const { producerId, producerEpoch } = granted;
    this.#pipeline.context.oracle.transactions.granted(granted);
    this.#requests.hasLostRequest = false;
    this.#sequence = 0;
    this.#identity = {
      producerId,
      producerEpoch,
      isOldProtocol: this.#isOldClient || this.#pipeline.requiresOldProtocol,
    };
    return this.#identity;
  }

  // Returns undefined when the position does not move.
  async #fetch(partition: TopicPartition, position: number): Promise<Input | undefined> {
    const { client } = this.#member;
    const { name, topicId, index } = partition;
    const { leaderId = client.anyNode(), leaderEpoch: currentLeaderEpoch = -1 } = client.partition(name, index) ?? {};
    const partitionMaxBytes = this.#pipeline.isCalm ? 100_000 : 1000;
    const topics = [
      {
        topic: name,
        topicId,
        partitions: [{ partition: index, currentLeaderEpoch, fetchOffset: position, partitionMaxBytes }],
      },
    ];
    const body = { maxWaitMs: 0, minBytes: 1, isolationLevel: 1, sessionEpoch: -1, topics };
    const lane = `input ${index}`;
    const result = (await client.request(leaderId, fetchRequest, fetchResponse, body, lane))?.responses[0]
      ?.partitions[0];
    if (errorOf(result) === 'OFFSET_OUT_OF_RANGE') {
      const earliest = {
        replicaId: -1,
        topics: [{ name, partitions: [{ partitionIndex: index, timestamp: EARLIEST_TIMESTAMP }] }],
      };
      const response = await client.request(leaderId, listOffsetsRequest, listOffsetsResponse, earliest, lane);
      const nextOffset = response?.topics[0]?.partitions[0]?.offset ?? -1;
      if (nextOffset > position) return { partition, offsets: [], nextOffset };
    }
    if (result?.errorCode !== 0 || result.records === null) {
      await client.backOff();
      return undefined;
    }
    const aborted = new Set<number>();
    for (const [bytes, outcome] of readCommitted(result.records, result.abortedTransactions ?? []))
      if (outcome === 'aborted') aborted.add(batch.baseOffset(bytes, 0));
    const offsets: number[] = [];
    let nextOffset = position;
    for (const bytes of wholeBatches(result.records)) {
      nextOffset = batch.lastOffset(bytes, 0) + 1;
      if (batch.isControl(bytes, 0) || aborted.has(batch.baseOffset(bytes, 0))) continue;
      forEachRecord(bytes, ({ offset }) => {
        if (offset >= position) offsets.push(offset);
      });
    }
    return nextOffset > position ? { partition, offsets, nextOffset } : undefined;
  }

  // Returns true when the transaction is known to be committed.
  async #transact(identity: Identity, inputs: readonly Input[]): Promise<boolean> {
    const { client, application, groupMetadata } = this.#member;
    const requests = this.#requests;
    const ledger = this.#pipeline.context.oracle.transactions;
    const transaction = ledger.begin(application.name);
    const builder = new BatchBuilder();
    const baseSequence = this.#sequence;
    for (const { partition, offsets } of inputs) {
      for (const offset of offsets) {
        const [key, value] = [`${partition.index}@${offset}`, `copy of transaction ${transaction.serial}`];
        builder.append(client.clock.nowMs(), Buffer.from(key), Buffer.from(value));
        ledger.add(transaction, `${key}=${value}`, identity);
        this.#sequence++;
      }
    }
    client.cluster.trace(`${this.#member} copies ${[...transaction.unmarked]}`);
    const topics = inputs.slice(0, 1).map(({ partition: { name, topicId } }) => ({
      name,
      topicId,
      partitions: inputs.map(({ partition, nextOffset }) => ({
        partitionIndex: partition.index,
        committedOffset: nextOffset,
        committedMetadata: '',
      })),
    }));
    const steps: (() => Promise<object | undefined>)[] = [];
    if (this.#sequence > baseSequence) {
      const records = builder.finish({ ...identity, baseSequence, isTransactional: true });
      if (identity.isOldProtocol) steps.push(() => requests.addPartition(identity, 0));
      steps.push(() => requests.produce(identity, 0, records));
    }
    if (identity.isOldProtocol) steps.push(() => requests.addOffsets(identity));
    steps.push(() => requests.commitOffsets(identity, { ...groupMetadata, topics }));
    let isWhole = true;
    for (const step of steps) {
      isWhole &&= (await step()) !== undefined;
      if (isWhole && !this.#pipeline.isCalm && client.oneIn(STALL_EACH * steps.length))
        await this.#pipeline.stall(this.#member);
    }
    const isCommit = isWhole && (this.#pipeline.isCalm || !client.oneIn(ABORT_EACH));
    transaction.isCommitRequested = isCommit;
    const ended = await requests.end(identity, isCommit);
    if (ended !== undefined) ledger.witness(transaction, isCommit ? 'committed' : 'aborted', 'EndTxn');
    // In the old protocol, a lost request could become part of the next transaction of the same epoch (KIP-890).
    if (ended === undefined || (identity.isOldProtocol && (requests.hasLostRequest || !isWhole)))
      this.#identity = undefined;
    else if (!identity.isOldProtocol) {
      this.#identity = { ...identity, producerId: ended.producerId, producerEpoch: ended.producerEpoch };
      this.#sequence = 0;
    }
    return isCommit && ended !== undefined;
  }
}
