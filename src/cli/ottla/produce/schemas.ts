import { asMetadataResponse, describeTopics } from '../../../client/admin/topics/describe-topics.ts';
import type { AuthorizedOperations } from '../../../client/diagnostics/authorized-operations.ts';
import type { KafkaClient } from '../../../client/index.ts';
import { RecordFormatError, type RecordFromJson } from '../../../client/record-json.ts';
import { SCHEMAS_TOPIC } from '../../../common/base/internal-topics.ts';
import type { Logger } from '../../../common/base/logger.ts';
import { safeLine } from '../../../common/base/text/escape.ts';
import { hintedError, hintedMessageOf } from '../../../common/base/text/hint.ts';
import type { InputSettings } from '../../../common/base/text/lines/input.ts';
import type { EncoderOptions, RecordDecoder, TopicEncoder, WarningHandler } from '../../../schema-registry/index.ts';
import { SchemaSourceError } from '../../../schema-registry/sources/source.ts';
import type { SchemasTopicOptions } from '../../../schema-registry/store/schemas-topic.ts';
import type { CommandContext } from '../../framework/context.ts';
import { printNote } from '../../records/messages.ts';
import { openDecoder, type TargetWithSchemas } from '../../serde/schema-sources.ts';

/**
 * `none`: the cluster has no `_schemas` topic. `hidden`: the schemas cannot be read, because of ACLs or a failing
 * registry.
 */
type RegistryAccess = 'readable' | 'none' | 'hidden';

/** A connected client, and its permissions, which are requested once. */
export interface ClusterAccess {
  readonly client: KafkaClient;
  readonly permissions: () => Promise<AuthorizedOperations>;
}

/** The schemas of the topics that `ottla produce` writes to. Those of a registry are read when they are needed. */
export class TopicSchemas {
  readonly #target: TargetWithSchemas;
  readonly #io: CommandContext;
  readonly #logger: Logger;
  readonly #options: EncoderOptions;
  readonly #encoders = new Map<string, TopicEncoder>();
  #registryModule: Promise<typeof import('../../../schema-registry/index.ts')> | undefined;
  #access: Promise<RegistryAccess> | undefined;
  #topicMetadata: SchemasTopicOptions['metadata'];
  #decoder: Promise<RecordDecoder> | undefined;

  constructor(target: TargetWithSchemas, io: CommandContext, logger: Logger, options: EncoderOptions) {
    this.#target = target;
    this.#io = io;
    this.#logger = logger;
    this.#options = { ...options, files: target.schemas.files };
  }

  /** Finds the schemas of a topic, before its records are encoded. Throws Error when there are none. */
  async prepare(topic: string): Promise<void> {
    const { TopicEncoder: Encoder } = await import('../../../schema-registry/index.ts');
    // The access check also finds the leader of `_schemas`. If it fails, the decoder looks up the leader itself.
    await this.#access?.catch(() => {});
    const decoder = await this.#openDecoder();
    this.#encoders.set(topic, await Encoder.create(decoder, topic, this.#options));
    for (const subject of [this.#options.schema ?? `${topic}-value`, `${topic}-key`]) {
      if (this.#options.hasOnlyFiles || !decoder.source.isFallback(subject)) continue;
      const other = safeLine(decoder.source.subjectFor(subject));
      printNote(this.#io, `there is no subject ${subject}, so ${other} is used, as serializers do`);
    }
  }

  /**
   * How to split the input into values for a prepared topic. A JSON array is a list of values, unless the schema
   * accepts arrays.
   */
  async inputFormatOf(topic: string): Promise<InputSettings['inputFormat']> {
    const shapes = (await this.#encoders.get(topic)?.valueShapes()) ?? new Set();
    if (shapes.has('array')) return 'value';
    return shapes.has('object') || !(shapes.has('string') || shapes.has('bytes')) ? 'items' : 'lines';
  }

  /** Encodes the key and value of a record. Throws RecordFormatError when they do not match the schema. */
  async encode(topic: string, record: RecordFromJson): Promise<RecordFromJson> {
    const encoder = this.#encoders.get(topic);
    if (encoder === undefined) return record;
    try {
      return await encoder.encode(record);
    } catch (error) {
      throw hintedError(RecordFormatError, hintedMessageOf(error));
    }
  }

  /**
   * Starts checking whether the cluster has schemas, for {@link prepare}, {@link hasSubject} and
   * {@link checkCopiedRecord}.
   */
  prefetchAccess(cluster: ClusterAccess): void {
    this.#accessOf(cluster).catch(() => {});
  }

  /** Takes only two requests on a cluster without schemas, which is the common case. */
  async hasSubject(subject: string, cluster: ClusterAccess): Promise<boolean> {
    if ((await this.#accessOf(cluster)) !== 'readable') return false;
    return (await (await this.#openDecoder(false)).idsOf(subject)).length > 0;
  }

  /**
   * Warns when consumers would decode a record that is copied byte for byte differently from what its input line shows.
   */
  async checkCopiedRecord(
    topic: string,
    record: RecordFromJson,
    cluster: ClusterAccess,
    warn: WarningHandler,
  ): Promise<void> {
    const access = await this.#accessOf(cluster);
    this.#registryModule ??= import('../../../schema-registry/index.ts');
    try {
      const decoder = access === 'readable' ? await this.#openDecoder() : access;
      await (await this.#registryModule).warnAboutRawCopy(decoder, topic, record, warn);
    } catch (error) {
      if (!(error instanceof SchemaSourceError)) throw error;
      // Do not wait for the failing registry again for every record.
      this.#access = Promise.resolve('hidden');
      warn('registry', `${error.message}; the records are sent as they are, without a check of their schemas`);
    }
  }

  #accessOf({ client, permissions }: ClusterAccess): Promise<RegistryAccess> {
    this.#access ??= (async () => {
      if (this.#target.schemas.registry !== undefined) return 'readable';
      if (!(await permissions()).onTopic('READ', SCHEMAS_TOPIC)) return 'hidden';
      // Use DescribeTopicPartitions: ottla's broker diagnostics count a Metadata request for a missing topic as a
      // client problem.
      const found = (await describeTopics(client, [SCHEMAS_TOPIC])).get(SCHEMAS_TOPIC);
      if (found === undefined || found instanceof Error) return 'none';
      this.#topicMetadata = asMetadataResponse(client, found);
      return 'readable';
    })();
    return this.#access;
  }

  close(): void {
    void this.#decoder?.then((decoder) => decoder.close()).catch(() => {});
  }

  /** @param showsWarnings false for the optional lookup behind the `--schema` hint */
  #openDecoder(showsWarnings = true): Promise<RecordDecoder> {
    const { clock, random } = this.#io;
    const { settings: properties, schemas, target } = this.#target;
    const environment = { clock, random, logger: this.#logger, guard: target.guard };
    const warn = (text: string): void => void (showsWarnings && printNote(this.#io, text));
    this.#decoder ??= openDecoder(
      schemas.registry,
      { properties, environment, metadata: this.#topicMetadata },
      this.#io,
      warn,
    );
    return this.#decoder;
  }
}
