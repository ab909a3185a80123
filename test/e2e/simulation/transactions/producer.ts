import { BatchBuilder } from '../../../../src/common/records/batch-builder.ts';
import type { TopicContext } from '../clients/actors.ts';
import { SimulatedClient } from '../clients/simulated-client.ts';
import { appendRecord, newRecord, textOf } from '../clients/simulated-record.ts';
import type { Transaction, TransactionLedger } from './ledger.ts';
import { type Identity, TRANSACTION_TIMEOUT_MS, TransactionRequests } from './requests.ts';

/** One in this many transactions meets each of these fates. */
const ABORT_EACH = 3;
const ABANDON_EACH = 20;
const ZOMBIE_EACH = 8;
const LATE_EACH = 5;

export interface TransactionalProducerOptions extends TopicContext {
  readonly transactionalId: string;
  /** Tells whether the producer must follow the protocol before KIP-890. It may change once, to false. */
  isOldProtocol(): boolean;
  /** Called when EndTxn has confirmed a commit with offsets. Its markers may still be on their way. */
  onOffsetsCommitted(): void;
}

/** A producer's epoch with its next sequence number for each partition. */
interface Epoch extends Identity {
  readonly sequences: Map<number, number>;
}

/** One process that uses the transactional id. It is a zombie when another one has started. */
interface Instance {
  readonly client: SimulatedClient;
  readonly requests: TransactionRequests;
  isZombie: boolean;
}

/**
 * An application with a transactional id. It writes to several partitions, sends offsets, and commits or aborts. Sometimes
 * it leaves a transaction to its timeout, sends requests too late, or starts again while its old process goes on.
 */
export class TransactionalProducer {
  readonly #options: TransactionalProducerOptions;
  readonly #ledger: TransactionLedger;
  #runningCount = 0;
  #isStopped = false;

  constructor(options: TransactionalProducerOptions) {
    this.#options = options;
    this.#ledger = options.oracle.transactions;
  }

  get name(): string {
    return this.#options.transactionalId;
  }

  get isDone(): boolean {
    return this.#runningCount === 0;
  }

  start(): void {
    const client = new SimulatedClient(this.#options.cluster, this.name);
    const requests = new TransactionRequests(client, this.name, this.#options);
    client.refresh();
    this.#spawn(client, () => this.#run({ client, requests, isZombie: false }));
  }

  /** Lets the producer end after its next transaction. So the id must still be usable after all faults. */
  stop(): void {
    this.#isStopped = true;
  }

  #spawn(client: SimulatedClient, work: () => Promise<void>): void {
    this.#runningCount++;
    client.run(async () => {
      await work();
      this.#runningCount--;
    });
  }

  #oneIn(count: number): boolean {
    return this.#options.cluster.random.int(count) === 0;
  }

  async #run(instance: Instance): Promise<void> {
    const { client, requests } = instance;
    let former: Epoch | undefined;
    while (!instance.isZombie) {
      let epoch = await this.#init(instance, former);
      former = undefined;
      while (epoch !== undefined) {
        former = epoch;
        const isLast = this.#isStopped;
        epoch = await this.#transact(instance, epoch);
        if (isLast && epoch !== undefined) {
          // Nobody uses the id again, so only the timeout can end this transaction.
          if (!requests.hasLostRequest && this.#oneIn(4))
            await this.#fill(instance, epoch, this.#ledger.begin(this.name));
          return;
        }
        await client.sleep(this.#oneIn(3) ? 0 : client.cluster.random.int(400));
        // In the old protocol, a late request would become part of the next transaction of the same epoch. Kafka promises
        // nothing then (KIP-890), so the producer takes a new epoch. It does so for the upgrade, too.
        if (former.isOldProtocol && (requests.hasLostRequest || !this.#options.isOldProtocol())) break;
      }
    }
  }

  async #init({ client, requests }: Instance, former: Epoch | undefined): Promise<Epoch | undefined> {
    const granted = await requests.init(this.#oneIn(2) ? former : undefined);
    if (granted === undefined) return undefined;
    const { producerId, producerEpoch } = granted;
    client.cluster.trace(`${this.name} is producer ${producerId} in epoch ${producerEpoch}`);
    this.#ledger.granted(granted);
    requests.hasLostRequest = false;
    const isOldProtocol = this.#options.isOldProtocol();
    if (former?.isOldProtocol === true && !isOldProtocol) this.#ledger.counts.upgradedProducers++;
    return { producerId, producerEpoch, isOldProtocol, sequences: new Map() };
  }

  // Returns the epoch for the next transaction; undefined when the producer must ask for one.
  async #transact(instance: Instance, epoch: Epoch): Promise<Epoch | undefined> {
    const ledger = this.#ledger;
    const transaction = ledger.begin(this.name);
    this.#options.cluster.trace(`${this.name} begins transaction ${transaction.serial}`);
    if (epoch.isOldProtocol) ledger.counts.oldProtocolTransactions++;
    let isWhole = await this.#fill(instance, epoch, transaction);
    if (isWhole && (await this.#stumble(instance)) && this.#oneIn(2))
      isWhole = await this.#fill(instance, epoch, transaction);
    const isCommit = isWhole && !this.#oneIn(ABORT_EACH);
    transaction.isCommitRequested = isCommit;
    const ended = await instance.requests.end(epoch, isCommit);
    if (ended === undefined) return undefined;
    ledger.witness(transaction, isCommit ? 'committed' : 'aborted', 'EndTxn');
    if (isCommit && transaction.hasOffsets) this.#options.onOffsetsCommitted();
    const isLate = !this.#isStopped && this.#oneIn(LATE_EACH);
    if (epoch.isOldProtocol) {
      if (isLate) await this.#sendLate(instance, epoch, isCommit);
      return isWhole && !isLate ? epoch : undefined;
    }
    if (isLate) this.#spawn(instance.client, () => this.#sendLate(instance, epoch, isCommit));
    return { ...epoch, producerId: ended.producerId, producerEpoch: ended.producerEpoch, sequences: new Map() };
  }

  // Sometimes stands still in the middle of a transaction. Returns true if it did.
  async #stumble(instance: Instance): Promise<boolean> {
    const { client } = instance;
    if (this.#isStopped || instance.isZombie) return false;
    if (this.#oneIn(ABANDON_EACH)) {
      this.#ledger.counts.abandonedTransactions++;
      await client.sleep(TRANSACTION_TIMEOUT_MS + client.cluster.random.int(1000));
    } else if (this.#oneIn(ZOMBIE_EACH)) {
      instance.isZombie = true;
      this.start();
      await client.sleep(client.cluster.random.int(this.#oneIn(3) ? 20 : 600));
    } else return false;
    return true;
  }

  // Sends records and offsets. Returns true when all of them were acknowledged.
  async #fill(instance: Instance, epoch: Epoch, transaction: Transaction): Promise<boolean> {
    const { client, requests } = instance;
    const { random } = client.cluster;
    const { partitionCount } = this.#options;
    const write = async (partition: number): Promise<boolean> => {
      if (epoch.isOldProtocol && (await requests.addPartition(epoch, partition)) === undefined) return false;
      return await this.#produce(instance, epoch, transaction, partition);
    };
    do {
      const partitions = this.#oneIn(2) ? [random.int(partitionCount)] : [...Array(partitionCount).keys()];
      if ((await Promise.all(partitions.map(write))).includes(false)) return false;
      await client.sleep(random.int(150));
    } while (this.#oneIn(3));
    if (this.#oneIn(2)) return true;
    transaction.hasOffsets = true;
    if (epoch.isOldProtocol && (await requests.addOffsets(epoch)) === undefined) return false;
    if ((await requests.commitOffset(epoch, transaction.serial)) === undefined) return false;
    await client.sleep(random.int(100));
    return true;
  }

  async #produce(
    { client, requests }: Instance,
    epoch: Epoch,
    transaction: Transaction,
    partition: number,
  ): Promise<boolean> {
    const { cluster, oracle, topicId } = this.#options;
    const builder = new BatchBuilder();
    const texts = Array.from({ length: 1 + cluster.random.int(3) }, () => {
      const record = newRecord(this.name, partition, this.#ledger.recordCount, cluster.random);
      appendRecord(builder, client.clock.nowMs(), record);
      this.#ledger.add(transaction, textOf(record), epoch);
      return textOf(record);
    });
    const { producerId, producerEpoch, sequences } = epoch;
    const baseSequence = sequences.get(partition) ?? 0;
    sequences.set(partition, baseSequence + texts.length);
    const records = builder.finish({ producerId, producerEpoch, baseSequence, isTransactional: true });
    const result = await requests.produce(epoch, partition, records);
    if (result === undefined) return false;
    oracle.check();
    for (const [i, text] of texts.entries()) oracle.acked(topicId, partition, result.baseOffset + i, text);
    return true;
  }

  // Sends a request of a transaction that has ended, as a slow network would. It must not change the next transaction, and
  // must not begin one that nobody ends.
  async #sendLate(instance: Instance, epoch: Epoch, wasCommit: boolean): Promise<void> {
    const { client, requests } = instance;
    const { random } = client.cluster;
    await client.sleep(random.int(this.#oneIn(2) ? 10 : 600));
    this.#ledger.counts.lateRequests++;
    // A producer commits only after all acknowledgements. So new data can be late only after an abort.
    if (wasCommit || this.#oneIn(4)) {
      await requests.end(epoch, wasCommit);
      return;
    }
    const stray = this.#ledger.begin(this.name);
    stray.hasOffsets = this.#oneIn(3);
    if (stray.hasOffsets) await requests.commitOffset(epoch, stray.serial);
    else await this.#produce(instance, epoch, stray, random.int(this.#options.partitionCount));
  }
}
