import { ErrorCode } from '../../../../src/common/protocol/error-codes.ts';
import { offsetFetchRequest, offsetFetchResponse } from '../../../../src/common/protocol/messages/09-offset-fetch.ts';
import {
  updateFeaturesRequest,
  updateFeaturesResponse,
} from '../../../../src/common/protocol/messages/57-update-features.ts';
import type { TopicContext } from '../clients/actors.ts';
import { Coordinator } from '../clients/coordinator.ts';
import { SimulatedClient } from '../clients/simulated-client.ts';
import { TransactionalProducer } from './producer.ts';

const UPGRADE = 1;
const SAFE_DOWNGRADE = 2;
const MAX_UPGRADE_DELAY_MS = 5000;

/** The properties of brokers that serve transactions. */
export function transactionProperties(nodeCount: number): Record<string, string> {
  return {
    'transaction.state.log.num.partitions': '1',
    'transaction.state.log.replication.factor': String(Math.min(3, nodeCount)),
    'transaction.state.log.min.isr': String(Math.min(2, nodeCount)),
    'transaction.abort.timed.out.transaction.cleanup.interval.ms': '500',
    // Only damage below the stored high watermark is repaired in place.
    'replica.high.watermark.checkpoint.interval.ms': '300',
    // Transactional ids expire when a clock jumps by an hour.
    'transactional.id.expiration.ms': '1800000',
    'transaction.remove.expired.transaction.cleanup.interval.ms': '700',
  };
}

/** Two transactional producers, a reader of their offsets, and in some runs an upgrade of `transaction.version`. */
export class TransactionLoad {
  readonly #context: TopicContext;
  readonly #client: SimulatedClient;
  /** The offsets topic has one partition, so all groups have this coordinator. */
  readonly #coordinator: Coordinator;
  readonly producers: readonly TransactionalProducer[];
  /** The transactional ids whose offsets were not checked after their last transaction yet. */
  readonly #unchecked = new Set<string>();
  #level = 2;
  /** True once `transaction.version` can only rise. */
  hasStarted = false;

  constructor(context: TopicContext) {
    this.#context = context;
    this.#client = new SimulatedClient(context.cluster, 'offset-reader');
    this.#coordinator = new Coordinator(this.#client, 'group', 'transactor-0');
    const hasOldClient = context.cluster.random.int(2) === 0;
    this.producers = [false, hasOldClient].map((isOldClient, i) => {
      const isOldProtocol = (): boolean => isOldClient || this.requiresOldProtocol;
      const transactionalId = `transactor-${i}`;
      const onOffsetsCommitted = (): void => this.#client.run(() => this.#checkOffset(transactionalId, true));
      return new TransactionalProducer({ ...context, transactionalId, isOldProtocol, onOffsetsCommitted });
    });
  }

  start(): void {
    const client = this.#client;
    const { random } = client.cluster;
    for (const { name } of this.producers) this.#unchecked.add(name);
    client.run(async () => {
      if (random.int(3) === 0) await this.#setLevel(0);
      this.hasStarted = true;
      for (const producer of this.producers) {
        producer.start();
        client.run(() => this.#readOffsets(producer));
      }
      while (this.#level < 2) {
        await client.sleep(random.int(MAX_UPGRADE_DELAY_MS));
        await this.#setLevel(random.int(3) === 0 ? this.#level + 1 : 2);
      }
    });
  }

  /** True while the cluster does not have the protocol of KIP-890. */
  get requiresOldProtocol(): boolean {
    return this.#level < 2;
  }

  get unfinished(): string[] {
    return this.producers
      .filter(({ name }) => this.#unchecked.has(name))
      .map(({ name, isDone }) => (isDone ? `the offsets of ${name}` : name));
  }

  async #setLevel(level: number): Promise<void> {
    const client = this.#client;
    const upgradeType = level < this.#level ? SAFE_DOWNGRADE : UPGRADE;
    const featureUpdates = [{ feature: 'transaction.version', maxVersionLevel: level, upgradeType }];
    for (;;) {
      const response = await client.request(client.anyNode(), updateFeaturesRequest, updateFeaturesResponse, {
        featureUpdates,
      });
      if (response?.errorCode === 0) break;
      await client.backOff();
    }
    client.cluster.trace(`transaction.version is ${level}`);
    this.#level = level;
  }

  async #readOffsets(producer: TransactionalProducer): Promise<void> {
    const client = this.#client;
    const { random } = client.cluster;
    for (;;) {
      await client.sleep(random.int(600));
      const isLast = producer.isDone;
      if ((await this.#checkOffset(producer.name, isLast || random.int(2) === 0)) && isLast) break;
    }
    this.#unchecked.delete(producer.name);
  }

  // An offset must come from a committed transaction, and a stable one from the last. Returns true when both were checked.
  async #checkOffset(groupId: string, requireStable: boolean): Promise<boolean> {
    const { oracle, cluster, topic, topicId } = this.#context;
    const ledger = oracle.transactions;
    const topics = [{ name: topic, topicId, partitionIndexes: [0] }];
    const coordinator = this.#coordinator;
    const nodeId = await coordinator.find();
    const expected = ledger.committedOffset(groupId);
    // A coordinator that has not heard of its successor answers with old offsets.
    const leader = cluster.leaderOn(nodeId, '__consumer_offsets', 0);
    const isCurrent = leader !== undefined && leader.leaderEpoch >= oracle.committed(leader.topicId, 0).maxLeaderEpoch;
    const response = await this.#client.request(nodeId, offsetFetchRequest, offsetFetchResponse, {
      groups: [{ groupId, topics }],
      requireStable,
    });
    const result = response?.groups[0]?.errorCode === 0 ? response.groups[0].topics[0]?.partitions[0] : undefined;
    if (result?.errorCode !== 0) {
      if (result?.errorCode === ErrorCode.UNSTABLE_OFFSET_COMMIT) ledger.counts.unstableOffsets++;
      else coordinator.forget();
      return false;
    }
    const offset = result.committedOffset;
    if (offset >= 0) ledger.witnessOffset(groupId, offset);
    if (!requireStable || !isCurrent) return false;
    if (offset < expected)
      throw new Error(`${groupId} has the stable offset ${offset}, but transaction ${expected} is committed`);
    return true;
  }
}
