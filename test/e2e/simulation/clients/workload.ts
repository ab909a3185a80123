import { ShareLoad } from '../share/load.ts';
import { TransactionLoad } from '../transactions/load.ts';
import { type ActorContext, Consumer, Producer, type TopicContext } from './actors.ts';
import { checkCommitted, GroupLedger, GroupMember } from './group-actors.ts';

const MEMBER_COUNT = 2;

/** The clients of a scenario: producers, consumers and the members of a group; in some runs also transactions and a share group. */
export class Workload {
  readonly #context: ActorContext;
  readonly #producers: Producer[] = [];
  readonly #consumers: Consumer[] = [];
  readonly #members: GroupMember[] = [];
  readonly #ledger = new GroupLedger('group');
  readonly #topic: string;
  #isStopped = false;
  #transactions: TransactionLoad | undefined;
  share: ShareLoad | undefined;

  /** @param topic the topic whose offsets are committed */
  constructor(context: ActorContext, topic: string) {
    this.#context = context;
    this.#topic = topic;
  }

  /**
   * Starts the clients of a new topic. Their names contain `label`, so that a later topic of the same name has different
   * clients.
   */
  addTopic(topic: string, label: string, partitionCount: number, producersEach: number): void {
    for (let partition = 0; partition < partitionCount; partition++) {
      for (let i = 0; i < producersEach; i++) {
        const name = `producer-${label}-${partition}${'abc'[i] ?? ''}`;
        const producer = new Producer(this.#context, name, topic, partition);
        this.#producers.push(producer);
        if (this.#isStopped) producer.stop();
        else producer.start();
      }
      const isReadCommitted = this.#transactions !== undefined && topic === this.#topic;
      this.#consumers.push(
        new Consumer(this.#context, `consumer-${label}-${partition}`, topic, partition, isReadCommitted),
      );
      this.#consumers.at(-1)?.start();
    }
  }

  /** Starts transactional producers. Later consumers of their topic read only committed records. */
  startTransactions(context: TopicContext): void {
    this.#transactions = new TransactionLoad(context);
    this.#transactions.start();
  }

  startShareGroup(context: TopicContext): void {
    this.share = new ShareLoad(context);
    this.share.start();
  }

  /** A group member disconnects for a while, and the others join again. */
  hideMember(): void {
    const hiddenIndex = this.#context.cluster.random.int(this.#members.length);
    for (const [i, member] of this.#members.entries())
      member.interruption = i === hiddenIndex ? 'disconnect' : 'rejoin';
  }

  startMembers(): void {
    for (let i = 0; i < MEMBER_COUNT; i++) {
      this.#members.push(new GroupMember(this.#context, `member-${i}`, this.#ledger, this.#topic));
    }
    for (const member of this.#members) member.start();
  }

  /** Stops the clients of a topic that will be deleted. */
  abandonTopic(topic: string): void {
    for (const client of [...this.#producers, ...this.#consumers]) if (client.topic === topic) client.abandon();
  }

  producersOf(topic: string, partition: number): string[] {
    const idempotent = this.#producers.filter(
      (producer) => producer.topic === topic && producer.partition === partition,
    );
    return [...idempotent, ...this.#transactionalProducers].map(({ name }) => name);
  }

  get #transactionalProducers(): TransactionLoad['producers'] {
    return this.#transactions?.producers ?? [];
  }

  /** The hosts of the clients that faults may cut off. */
  get hosts(): string[] {
    const producers = [...this.#producers, ...this.#transactionalProducers];
    return [...producers.map(({ name }) => name), ...(this.share?.memberNames ?? [])];
  }

  /** Stops the producers. The other clients only read what is left. */
  calmDown(): void {
    this.#isStopped = true;
    for (const producer of [...this.#producers, ...this.#transactionalProducers]) producer.stop();
    for (const consumer of this.#consumers) consumer.rewinds = false;
    this.share?.calmDown();
  }

  /** The names of the clients that have not delivered or read everything. */
  get unfinished(): string[] {
    const producers = this.#producers.filter(({ isDrained }) => !isDrained);
    const consumers = this.#consumers.filter(({ isAtEnd }) => !isAtEnd);
    const names = [...producers, ...consumers].map(({ name }) => name);
    return [...names, ...(this.#transactions?.unfinished ?? []), ...(this.share?.unfinished ?? [])];
  }

  get committedOffsets(): number {
    return this.#ledger.commitCount;
  }

  /** Stops the members of the groups. Calls `done` when committed offsets and delivery counts were checked. */
  stopMembers(done: () => void): void {
    for (const member of this.#members) member.stop();
    checkCommitted(this.#context, this.#ledger, this.#topic, () =>
      this.share === undefined ? done() : this.share.finish(done),
    );
  }
}
