import { ShareLoad } from '../share/load.ts';
import { TransactionLoad } from '../transactions/load.ts';
import { Pipeline } from '../transactions/pipeline.ts';
import { Acks1Producer } from './acks1-producer.ts';
import { type ActorContext, Consumer, Producer, type TopicContext } from './actors.ts';
import { checkCommitted, GroupLedger, GroupMember } from './group-actors.ts';
import { CommittingGroup } from './groups/committing-group.ts';
import type { GroupLoad } from './groups/load.ts';

const MEMBER_COUNT = 2;
/** One in this many partitions has a producer with acks=1. */
const ACKS_1_EACH = 4;

/** The clients of a scenario: producers, consumers and one of three kinds of group; in some runs also transactions and a share group. */
export class Workload {
  readonly #context: ActorContext;
  readonly #producers: Producer[] = [];
  readonly #acks1Producers: Acks1Producer[] = [];
  readonly #consumers: Consumer[] = [];
  readonly #members: GroupMember[] = [];
  readonly #ledger = new GroupLedger('group');
  readonly #topic: string;
  #isStopped = false;
  #transactions: TransactionLoad | undefined;
  #group: GroupLoad | undefined;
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
      if (!this.#isStopped && this.#context.cluster.random.int(ACKS_1_EACH) === 0) {
        this.#acks1Producers.push(new Acks1Producer(this.#context, `acks1-${label}-${partition}`, topic, partition));
        this.#acks1Producers.at(-1)?.start();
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
    if (this.#members.length === 0) return;
    const hiddenIndex = this.#context.cluster.random.int(this.#members.length);
    for (const [i, member] of this.#members.entries())
      member.interruption = i === hiddenIndex ? 'disconnect' : 'rejoin';
  }

  /** Starts a consume-transform-produce application, a group whose members come and go, or two steady classic members. */
  startMembers(): void {
    const { random } = this.#context.cluster;
    if (this.#transactions !== undefined && random.int(2) === 0)
      this.#group = new Pipeline(this.#context, this.#topic, this.#transactions);
    else if (random.int(2) === 0) this.#group = new CommittingGroup(this.#context, this.#topic);
    this.#group?.start();
    if (this.#group !== undefined) return;
    for (let i = 0; i < MEMBER_COUNT; i++) {
      this.#members.push(new GroupMember(this.#context, `member-${i}`, this.#ledger, this.#topic));
    }
    for (const member of this.#members) member.start();
  }

  /** Stops the clients of a topic that will be deleted. */
  abandonTopic(topic: string): void {
    for (const client of [...this.#producers, ...this.#consumers]) if (client.topic === topic) client.abandon();
    for (const producer of this.#acks1Producers) if (producer.topic === topic) producer.stop();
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
    return [...producers.map(({ name }) => name), ...(this.share?.memberNames ?? []), ...(this.#group?.hosts ?? [])];
  }

  /** Stops the producers. The other clients only read what is left. */
  calmDown(): void {
    this.#isStopped = true;
    for (const producer of [...this.#producers, ...this.#acks1Producers, ...this.#transactionalProducers])
      producer.stop();
    for (const consumer of this.#consumers) consumer.rewinds = false;
    this.share?.calmDown();
    this.#group?.calmDown();
  }

  /** The names of the clients that have not delivered or read everything. */
  get unfinished(): string[] {
    const producers = this.#producers.filter(({ isDrained }) => !isDrained);
    const consumers = this.#consumers.filter(({ isAtEnd }) => !isAtEnd);
    const names = [...producers, ...consumers].map(({ name }) => name);
    return [...names, ...[this.#transactions, this.share, this.#group].flatMap((load) => load?.unfinished ?? [])];
  }

  get committedOffsets(): number {
    return this.#group?.commitCount ?? this.#ledger.commitCount;
  }

  /** Stops the members of the groups. Calls `done` when committed offsets and delivery counts were checked. */
  stopMembers(done: () => void): void {
    for (const member of this.#members) member.stop();
    const finishShare = (): void => (this.share === undefined ? done() : this.share.finish(done));
    if (this.#group === undefined) checkCommitted(this.#context, this.#ledger, this.#topic, finishShare);
    else this.#group.finish(finishShare);
  }
}
