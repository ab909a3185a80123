import type { Logger } from '../../base/logger.ts';
import { describeTopics } from '../../client/admin/topics.ts';
import type { KafkaClient } from '../../client/index.ts';
import { RecordFormatError, type RecordFromJson } from '../../client/record-json.ts';
import { allowedTo } from '../../client/refusals/allowed.ts';
import type { Properties } from '../../configs/properties.ts';
import type { EncoderOptions, TopicDecoder, TopicEncoder } from '../../registry/index.ts';
import type { ToolIo } from '../shared/tool.ts';
import type { InputSettings } from './input.ts';

const SCHEMAS_TOPIC = '_schemas';

/** The schemas of the topics that `ottla produce` writes to. They are read from the cluster when they are needed. */
export class Schemas {
  readonly #properties: Properties;
  readonly #io: ToolIo;
  readonly #logger: Logger;
  readonly #options: EncoderOptions;
  readonly #encoders = new Map<string, TopicEncoder>();
  #readable: Promise<boolean> | undefined;
  #decoder: Promise<TopicDecoder> | undefined;

  constructor(properties: Properties, io: ToolIo, logger: Logger, options: EncoderOptions) {
    this.#properties = properties;
    this.#io = io;
    this.#logger = logger;
    this.#options = options;
  }

  /** Finds the schemas of a topic, before its records are encoded. Throws Error when there are none. */
  async prepare(topic: string): Promise<void> {
    const { TopicEncoder: Encoder } = await import('../../registry/index.ts');
    this.#encoders.set(topic, await Encoder.create(await this.#open(), topic, this.#options));
  }

  /** The way to cut the input into values of a prepared topic. An array is a list of values, unless the schema speaks of arrays. */
  async entriesOf(topic: string): Promise<InputSettings['entries']> {
    const shapes = (await this.#encoders.get(topic)?.valueShapes()) ?? new Set();
    if (shapes.has('array')) return 'value';
    return shapes.has('object') || !(shapes.has('string') || shapes.has('bytes')) ? 'items' : 'lines';
  }

  /** Encodes the key and value of a record. Throws RecordFormatError when they do not fit. */
  async encode(topic: string, record: RecordFromJson): Promise<RecordFromJson> {
    const encoder = this.#encoders.get(topic);
    if (encoder === undefined) return record;
    try {
      return await encoder.encode(record);
    } catch (error) {
      throw new RecordFormatError(error instanceof Error ? error.message : String(error));
    }
  }

  /** True when the values of a topic have a schema. Most clusters have no schemas, and the answer then takes two requests. */
  async existFor(topic: string, client: KafkaClient): Promise<boolean> {
    return (await this.#areReadable(client)) && (await (await this.#open()).idsOf(`${topic}-value`)).length > 0;
  }

  /** True when somebody has changed `decodedKey` or `decodedValue` of a line. */
  async isEdited(topic: string, record: RecordFromJson, client: KafkaClient): Promise<boolean> {
    if (!(await this.#areReadable(client))) return false;
    const { hasEditedContent } = await import('../../registry/index.ts');
    return hasEditedContent(await this.#open(), topic, record);
  }

  #areReadable(client: KafkaClient): Promise<boolean> {
    this.#readable ??= (async () => {
      if (!(await allowedTo(client)).onTopic('READ', SCHEMAS_TOPIC)) return false;
      const found = (await describeTopics(client, [SCHEMAS_TOPIC])).get(SCHEMAS_TOPIC);
      return found !== undefined && !(found instanceof Error);
    })();
    return this.#readable;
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
