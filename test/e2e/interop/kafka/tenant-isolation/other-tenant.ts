/** Another team in the same Kafka. It keeps a ledger of all that is its own, and can read the same facts from Kafka. */

import { ConfigResourceType, ConfigSource, describeConfigs } from '../../../../../src/client/admin/configs.ts';
import { alterConsumerGroupOffsets } from '../../../../../src/client/admin/groups/group-offsets.ts';
import { waitUntilTopicsKnown } from '../../../../../src/client/admin/topics/known-topics.ts';
import { listOffsetsAt, OffsetSpec } from '../../../../../src/client/admin/topics/offsets.ts';
import { createTopics } from '../../../../../src/client/admin/topics/topic-changes.ts';
import type { KafkaClient } from '../../../../../src/client/index.ts';
import { Producer } from '../../../../../src/client/producer/producer.ts';
import { unwrapResults } from '../../../../../src/client/results.ts';
import { KafkaError } from '../../../../../src/common/base/kafka-error.ts';
import { deleteTopicsById, topicIdsOf } from '../../../../../src/services/test-api/changes.ts';
import { committed } from '../../../../services/test-api/seeds/harness.ts';

interface Facts {
  readonly id: string | undefined;
  readonly partitions: number | undefined;
  readonly configs: Readonly<Record<string, string | null>>;
  readonly offsets: readonly (number | undefined)[];
  /** By group. */
  readonly commits: Record<string, number | undefined>;
}

const RECORD_COUNT = 5;

export class Party {
  readonly ledger = new Map<string, Facts>();
  readonly #client: KafkaClient;
  readonly #bootstrapServers: string;

  constructor(client: KafkaClient, bootstrapServers: string) {
    this.#client = client;
    this.#bootstrapServers = bootstrapServers;
  }

  /** Creates a topic with records, unless the name is taken. */
  async create(name: string, configs: Record<string, string> = {}): Promise<void> {
    const topic = { name, numPartitions: 2, configs: new Map(Object.entries(configs)) };
    const result = (await createTopics(this.#client, [topic])).get(name);
    if (result instanceof KafkaError && result.errorName === 'TOPIC_ALREADY_EXISTS') return;
    if (result === undefined || result instanceof KafkaError) throw result;
    this.ledger.set(name, { id: result.topicId, partitions: 2, configs, offsets: [0, RECORD_COUNT], commits: {} });
    // The broker may still know an earlier topic of this name.
    while ((await topicIdsOf(this.#client, [name])).get(name) !== result.topicId) await this.#client.sleep(5);
    await waitUntilTopicsKnown(this.#client, [name]);
    const producer = await Producer.create(new Map([['bootstrap.servers', this.#bootstrapServers]]));
    await producer.connectTopic(name);
    const record = { key: Buffer.from('k'), value: Buffer.from('theirs'), partition: 0 };
    for (let i = 0; i < RECORD_COUNT; i++) producer.send(name, record);
    await producer.flush().finally(() => producer.close());
  }

  async delete(name: string): Promise<void> {
    const { id } = this.ledger.get(name) ?? {};
    this.ledger.delete(name);
    if (id !== undefined) await deleteTopicsById(this.#client, new Map([[name, id]]));
  }

  /** Replaces a topic of somebody else by one with the same configs, as a script for migrations would. */
  async replace(name: string): Promise<void> {
    const present = await topicIdsOf(this.#client, [name]);
    if (present.size === 0 || this.ledger.has(name)) return;
    const configs = await this.#configsOf(name);
    await deleteTopicsById(this.#client, present);
    await this.create(
      name,
      Object.fromEntries(Object.entries(configs).map(([config, value]) => [config, value ?? ''])),
    );
  }

  async commit(group: string, topic: string, offset: number): Promise<void> {
    const facts = this.ledger.get(topic);
    if (facts === undefined) return;
    unwrapResults(await alterConsumerGroupOffsets(this.#client, group, [{ topic, partition: 0, offset }]));
    facts.commits[group] = offset;
  }

  async #configsOf(name: string): Promise<Facts['configs']> {
    const [described] = await describeConfigs(this.#client, [{ type: ConfigResourceType.TOPIC, name }]);
    const own = described?.entries.filter(({ source }) => source === ConfigSource.DYNAMIC_TOPIC_CONFIG) ?? [];
    return Object.fromEntries(own.map((entry) => [entry.name, entry.value]));
  }

  /** The facts of the ledger's topics, as Kafka has them. */
  async inKafka(): Promise<Map<string, Facts>> {
    const ids = await topicIdsOf(this.#client, [...this.ledger.keys()]);
    const facts = new Map<string, Facts>();
    for (const [topic, id] of ids) {
      const offsetAt = async (time: number) =>
        unwrapResults(await listOffsetsAt(this.#client, [{ topic, partition: 0 }], time)).get(`${topic}-0`)?.offset;
      const commits: Facts['commits'] = {};
      for (const group of Object.keys(this.ledger.get(topic)?.commits ?? {}))
        commits[group] = (await committed({ bootstrapServers: this.#bootstrapServers }, group))[`${topic}-0`];
      facts.set(topic, {
        ...{ id, commits, configs: await this.#configsOf(topic) },
        partitions: this.#client.metadata.topics.get(topic)?.partitions.length,
        offsets: [await offsetAt(OffsetSpec.EARLIEST), await offsetAt(OffsetSpec.LATEST)],
      });
    }
    return facts;
  }
}
