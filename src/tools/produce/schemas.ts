import type { Logger } from '../../base/logger.ts';
import { describeTopics } from '../../client/admin/topics.ts';
import type { KafkaClient } from '../../client/index.ts';
import { RecordFormatError, type RecordFromJson } from '../../client/record-json.ts';
import { allowedTo } from '../../client/refusals/allowed.ts';
import type { Properties } from '../../configs/properties.ts';
import type { TopicDecoder, TopicEncoder } from '../../registry/index.ts';
import type { ToolIo } from '../shared/tool.ts';

const SCHEMAS_TOPIC = '_schemas';

/** The schemas of the topics that `ottla produce` writes to. They are read from the cluster when they are needed. */
export class Schemas {
  readonly #properties: Properties;
  readonly #io: ToolIo;
  readonly #logger: Logger;
  /** The subject or id that the user gave. */
  readonly #schema: string | undefined;
  readonly #encoders = new Map<string, TopicEncoder>();
  #decoder: Promise<TopicDecoder> | undefined;

  constructor(properties: Properties, io: ToolIo, logger: Logger, schema: string | undefined) {
    this.#properties = properties;
    this.#io = io;
    this.#logger = logger;
    this.#schema = schema;
  }

  /** Finds the schemas of a topic, before its records are encoded. Throws Error when there are none. */
  async prepare(topic: string): Promise<void> {
    const { TopicEncoder: Encoder } = await import('../../registry/index.ts');
    this.#encoders.set(topic, await Encoder.create(await this.#open(), topic, this.#schema));
  }

  /** Encodes the key and value of a record. Throws RecordFormatError when they do not fit. */
  async encode(topic: string, record: RecordFromJson): Promise<RecordFromJson> {
    const encoder = this.#encoders.get(topic);
    if (encoder === undefined) return record;
    try {
      return { ...record, key: await encoder.key(record.key), value: await encoder.value(record.value) };
    } catch (error) {
      throw new RecordFormatError(error instanceof Error ? error.message : String(error));
    }
  }

  /** True when the values of a topic have a schema. Most clusters have no schemas, and the answer then takes two requests. */
  async existFor(topic: string, client: KafkaClient): Promise<boolean> {
    if (!(await allowedTo(client)).onTopic('READ', SCHEMAS_TOPIC)) return false;
    const found = (await describeTopics(client, [SCHEMAS_TOPIC])).get(SCHEMAS_TOPIC);
    if (found === undefined || found instanceof Error) return false;
    return (await (await this.#open()).idOf(`${topic}-value`)) !== undefined;
  }

  close(): void {
    void this.#decoder?.then(
      (decoder) => decoder.close(),
      () => {},
    );
  }

  #open(): Promise<TopicDecoder> {
    const { clock, random } = this.#io;
    const options = { properties: this.#properties, environment: { clock, random, logger: this.#logger } };
    this.#decoder ??= import('../../registry/index.ts').then(
      (registry) => new registry.TopicDecoder(options, () => clock.monotonicMs()),
    );
    return this.#decoder;
  }
}
