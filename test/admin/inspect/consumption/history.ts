/** Generates the history of one group from a seed, step by step, and keeps its ledger. */

import { GroupConsumer } from '../../../../src/client/consumer/group/group-consumer.ts';
import { type Random, seededRandom } from '../../../../src/common/base/random.ts';
import type { SuiteHelpers } from '../../../../src/index.ts';
import { createKafka } from '../../../support/kafkajs.ts';
import { ottla } from '../../../support/ottla.ts';
import { coordinatorOf, RawProducer } from '../../../support/raw-transactions.ts';
import { type RawRequest, sendUntilSuccess } from '../../../support/side-by-side.ts';
import { until } from '../../../support/wait.ts';
import { Consumer, type ConsumerSettings, leaderOf, metadataOf } from './consumer.ts';
import { type Counts, type GroupTraits, PartitionLedger } from './ledger.ts';
import { isPinned } from './pinned-seeds.ts';

/** A `healthy` history has no problem. A `plain` one has problems, but no twin and no broker that forgets. A `wild` one has all. */
export const PROFILES = ['healthy', 'plain', 'wild'] as const;
export type Profile = (typeof PROFILES)[number];
export const profileOf = (seed: number): Profile => PROFILES[seed % PROFILES.length] ?? 'wild';

/** A broker or a cluster. */
export interface Stage {
  readonly kafka: SuiteHelpers & { readonly bootstrapServers: string; readonly url: string };
  /** Restarts the broker, or moves the group's coordinator. */
  forget(groupId: string): Promise<void>;
  readonly isCluster: boolean;
  /** Called with each answer of ottla that the oracle checks. */
  onAnswer?(ledger: PartitionLedger, records: Counts): void;
  /** Called before each check of the oracle. */
  beforeCheck?(): void;
}

const ALL_BYTES = 1 << 20;

export class History {
  readonly stage: Stage;
  readonly profile: Profile;
  readonly groupId: string;
  readonly random: Random;
  readonly protocol: ConsumerSettings['protocol'];
  readonly reset: ConsumerSettings['reset'];
  readonly traits: GroupTraits;
  /** The second topic is compacted, and may be created late. */
  readonly topics: readonly [string, string];
  readonly ledgers: PartitionLedger[] = [];
  readonly consumers: Consumer[] = [];
  readonly strangers: Consumer[] = [];
  readonly steps: string[] = [];
  rebalanceCount = 0;
  isUnsettled = false;
  /** Called while a new partition has no consumer yet. */
  unsettled: (() => Promise<void>) | undefined;
  #producer: RawProducer | undefined;
  #memberCount = 0;

  constructor(stage: Stage, seed: number) {
    this.stage = stage;
    this.random = seededRandom(seed);
    this.profile = profileOf(seed);
    this.groupId = `group${seed}`;
    this.topics = [`orders${seed}`, `prices${seed}`];
    this.protocol = this.pick(['classic', 'classic', 'consumer', 'consumer', 'assign'] as const);
    this.reset = this.profile === 'healthy' ? 'earliest' : this.pick(['earliest', 'latest'] as const);
    this.traits = { usesAssign: this.protocol === 'assign', isPinned: isPinned(seed) };
    this.note(`${this.profile}, ${this.protocol}, ${this.reset}`);
  }

  get bootstrap(): string {
    return this.stage.kafka.bootstrapServers.split(',')[0] ?? '';
  }

  pick<T>(choices: readonly T[]): T {
    return choices[this.random.int(choices.length)] as T;
  }

  note(text: string): void {
    this.steps.push(text);
  }

  async ottla(...argv: string[]): Promise<string> {
    const { stdout, stderr } = await ottla(argv, { defaultAddress: this.bootstrap });
    if (stdout === '') throw new Error(`ottla ${argv.join(' ')}: ${stderr}`);
    return stdout;
  }

  async send(to: PartitionLedger | 'coordinator', request: RawRequest): Promise<void> {
    const address =
      to === 'coordinator' ? coordinatorOf(this.bootstrap, this.groupId, 0) : leaderOf(this.bootstrap, to);
    await sendUntilSuccess(await address, request);
  }

  async createTopic(name: string, partitions: number): Promise<void> {
    this.note(`create ${name} with ${partitions} partitions`);
    const configs = name === this.topics[1] ? { 'cleanup.policy': 'compact,delete' } : {};
    await this.stage.kafka.createTopic({ name, partitions, configs });
    for (let partition = 0; partition < partitions; partition++)
      this.ledgers.push(new PartitionLedger(name, partition, this.traits));
  }

  /** The value of each record is its offset. */
  async produce(ledger: PartitionLedger, count: number): Promise<void> {
    this.note(`produce ${ledger.end}..${ledger.end + count - 1} to ${ledger.name}`);
    const { topic, partition, end } = ledger;
    const records = Array.from({ length: count }, (_, i) => ({
      partition,
      key: this.pick([...'abcd']),
      value: `${end + i}`,
    }));
    // ottla counts by the headers of batches, so it does not know which records compaction has left in a batch.
    for (const batch of topic === this.topics[1] ? records.map((record) => [record]) : [records])
      await this.stage.kafka.produce(topic, batch);
    ledger.slots.push(...records.map(() => 'record' as const));
  }

  /** Writes records in a transaction, which may also hold a consumer's position in partition 0. */
  async transact(ledger: PartitionLedger, isCommitted: boolean, consumer?: Consumer): Promise<void> {
    this.#producer ??= await RawProducer.start(this.bootstrap, `${this.groupId}-writer`);
    const producer = this.#producer;
    producer.address = await coordinatorOf(this.bootstrap, producer.transactionalId, 1);
    await producer.untilMarkersWritten();
    const leader = await leaderOf(this.bootstrap, ledger);
    const count = 1 + this.random.int(3);
    this.note(
      `${isCommitted ? 'commit' : 'abort'} a transaction with ${ledger.end}..${ledger.end + count - 1} of ${ledger.name}`,
    );
    for (let i = 0; i < count; i++) {
      await producer.untilWritten(ledger.topic, `${ledger.end}`, { index: ledger.partition, leader });
      ledger.slots.push(isCommitted ? 'record' : 'filler');
    }
    const [source, place] = [...(consumer?.places ?? [])].find(([{ partition }]) => partition === 0) ?? [];
    if (consumer !== undefined && source !== undefined && place !== undefined) {
      // Only a member's id ties the commit of a producer to a consumer.
      if (this.protocol === 'assign' && this.profile === 'healthy') await consumer.commit();
      else if (this.protocol === 'assign')
        source.doubt('a commit for the fetches of another client', source.committed ?? 0, place.position);
      this.note(`  with offset ${place.position} of ${source.name}`);
      const member = {
        memberId: consumer.memberId,
        generationId: consumer.generation,
        generationIdOrMemberEpoch: consumer.generation,
      };
      await until('the offset is in the transaction', async () => {
        const response = await producer.commitOffset(this.groupId, source.topic, place.position, 5, member);
        return JSON.stringify(response).includes('"errorCode":0');
      });
      if (isCommitted) source.commit(place.position, true);
    }
    await producer.end(isCommitted);
    ledger.slots.push('filler');
  }

  newConsumer(changes: Partial<ConsumerSettings> = {}): Consumer {
    const { groupId, protocol, reset, topics } = this;
    const settings = { groupId, protocol, reset, topics, clientId: `app-${groupId}`, isChecked: true };
    const consumer = new Consumer({ bootstrap: () => this.bootstrap, ...settings, ...changes });
    if (consumer.settings.protocol === 'consumer') consumer.memberId = `member-${++this.#memberCount}`;
    return consumer;
  }

  /** Notes a cause of the manual: a member has got records and ended without a commit, and the next one may begin after them. */
  doubtUncommitted(ledgers: Iterable<PartitionLedger>, nextStart: (ledger: PartitionLedger) => number): void {
    for (const ledger of ledgers)
      ledger.doubt('fetched records without a commit', ledger.committed ?? 0, nextStart(ledger), ledger.fetched);
  }

  /** Gives the partitions to the present consumers. Those of a careful application commit first. */
  async rebalance(isCareful: boolean): Promise<void> {
    const { consumers, ledgers } = this;
    this.rebalanceCount++;
    const hasNamesakes = this.protocol === 'assign' && (consumers.length > 1 || ledgers.some((it) => it.hasNamesakes));
    const hasTwin = this.protocol === 'assign' && this.strangers.some(({ settings }) => settings.isTwin);
    for (const ledger of ledgers) Object.assign(ledger, { hasNamesakes, hasTwin });
    if (isCareful) for (const consumer of consumers) await consumer.commit();
    const isOutOfRange = ({ committed = -1, logStart }: PartitionLedger) => committed < logStart;
    this.doubtUncommitted(ledgers, (it) => (this.reset === 'latest' && isOutOfRange(it) ? it.end : 0));
    const plan = new Map(
      consumers.map((consumer, i) => [consumer, ledgers.filter((_, k) => k % consumers.length === i)]),
    );
    if (this.protocol === 'consumer') await this.#reconcile();
    else if (this.protocol === 'classic') {
      for (const consumer of consumers) await consumer.own([]);
      for (const consumer of consumers) await consumer.askForMemberId();
      await Promise.all(consumers.map((consumer) => consumer.joinAndSync(plan)));
      for (const [consumer, owned] of plan) await consumer.own(owned);
    } else {
      const isPartial = this.profile !== 'healthy' && this.random.int(2) === 0;
      for (const [consumer, owned] of plan) {
        // A consumer that hands over a partition and stays connected is a twin of its successor, with its uncommitted seeks.
        for (const [ledger, { position }] of consumer.places) if (!owned.includes(ledger)) ledger.handOver(position);
        await consumer.own([...consumer.places.keys()].filter((it) => owned.includes(it)));
      }
      for (const [consumer, owned] of plan)
        await consumer.own(owned.filter(({ partition }) => !isPartial || partition === 0));
    }
    const placesOf = ({ places }: Consumer) =>
      [...places].map(([{ name }, { position, next }]) => `${name}@${position}/${next}`);
    this.note(`  rebalance${isCareful ? ' after commits' : ''}: ${consumers.map(placesOf).join(' | ')}`);
  }

  async #reconcile(): Promise<void> {
    const { topics } = await metadataOf(this.bootstrap);
    const topicIds = new Map(topics.map(({ name, topicId }) => [name ?? '', topicId]));
    await until('the members have all partitions', async () => {
      let hasChanged = false;
      for (const consumer of this.consumers)
        hasChanged = (await consumer.heartbeat(this.ledgers, topicIds)) || hasChanged;
      const isOwned = (ledger: PartitionLedger) => this.consumers.some(({ places }) => places.has(ledger));
      const isOneEpoch = new Set(this.consumers.map(({ generation }) => generation)).size === 1;
      return this.consumers.length === 0 || (!hasChanged && isOneEpoch && this.ledgers.every(isOwned));
    });
  }

  /** Lets the consumers process and commit all records. */
  async drain(): Promise<void> {
    this.note('drain');
    for (const consumer of this.consumers) {
      for (const ledger of [...consumer.places.keys()]) {
        await until(`${ledger.name} is read`, async () => {
          await consumer.fetch(ledger, ALL_BYTES);
          consumer.process(ledger, Number.POSITIVE_INFINITY);
          return consumer.places.get(ledger)?.position === ledger.end;
        });
      }
      await consumer.commit();
    }
  }

  /** Runs a library's consumer until it has committed all records. Each partition needs a commit in its log, or `earliest`. */
  async runLibrary(): Promise<void> {
    const isKafkajs = this.protocol === 'classic';
    this.note(`run ${isKafkajs ? 'kafkajs' : "ottla's consumer"} to the end`);
    // The last record shows that the consumer is at the end.
    for (const ledger of this.ledgers) await this.produce(ledger, 1);
    const got = (topic: string, partition: number, offset: number): void => {
      const ledger = this.ledgers.find((it) => it.topic === topic && it.partition === partition);
      for (const offsets of [ledger?.fetched, ledger?.processed]) offsets?.add(offset);
      seen.add(`${ledger?.name}@${offset + 1}`);
    };
    const seen = new Set<string>();
    const isDone = () => this.ledgers.every(({ name, end }) => seen.has(`${name}@${end}`));
    await (isKafkajs ? this.#runKafkajs(got, isDone) : this.#runOwnConsumer(got, isDone));
    for (const ledger of this.ledgers) ledger.commit(ledger.end);
    this.rebalanceCount += 2;
  }

  async #runKafkajs(got: (topic: string, partition: number, offset: number) => void, isDone: () => boolean) {
    const kafka = createKafka(this.bootstrap, { clientId: `app-${this.groupId}` });
    const consumer = kafka.consumer({ groupId: this.groupId, maxWaitTimeInMs: 10 });
    await consumer.subscribe({ topics: [...new Set(this.ledgers.map(({ topic }) => topic))], fromBeginning: true });
    await consumer.run({
      eachMessage: async ({ topic, partition, message }) => got(topic, partition, Number(message.offset)),
    });
    try {
      await until('kafkajs has got all records', isDone);
      await consumer.commitOffsets(
        this.ledgers.map(({ topic, partition, end }) => ({ topic, partition, offset: `${end}` })),
      );
    } finally {
      await consumer.disconnect();
    }
  }

  async #runOwnConsumer(got: (topic: string, partition: number, offset: number) => void, isDone: () => boolean) {
    const properties = {
      'bootstrap.servers': this.bootstrap,
      'client.id': `app-${this.groupId}`,
      'group.id': this.groupId,
      'group.protocol': 'consumer',
      'auto.offset.reset': 'earliest',
      'isolation.level': 'read_committed',
    };
    const topics = [...new Set(this.ledgers.map(({ topic }) => topic))];
    const consumer = await GroupConsumer.create(new Map(Object.entries(properties)), { topics });
    try {
      await until('the consumer has got all records', async () => {
        await consumer.poll(20, ({ offset }, topic, partition) => got(topic, partition, offset));
        return isDone();
      });
      await consumer.commit();
    } finally {
      await consumer.close();
    }
  }

  close(): void {
    for (const consumer of [...this.consumers, ...this.strangers]) consumer.disconnect();
  }
}
