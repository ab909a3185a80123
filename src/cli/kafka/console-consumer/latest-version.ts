import { messageOf } from '../../../common/base/errors.ts';
import { safeLine } from '../../../common/base/text/escape.ts';
import type { Properties } from '../../../common/configs/properties.ts';
import type { KeyOrValue } from '../../../schema-registry/serde/wire-format.ts';
import { ForbiddenError } from '../../../schema-registry/sources/http-client.ts';
import { type SchemaIdOrGuid, type SchemaSource, SchemaSourceError } from '../../../schema-registry/sources/source.ts';
import type { ConsoleOptions, ParsedSchema } from '../../../schema-registry/types.ts';
import type { CommandContext } from '../../framework/context.ts';
import { warn } from '../../framework/warnings.ts';
import { subjectOf } from '../console/schema-registry.ts';

/** A key or value with the schema that wrote it. */
export interface WrittenPayload {
  readonly topic: string;
  readonly part: KeyOrValue;
  readonly schemaId: SchemaIdOrGuid;
  readonly writer: ParsedSchema;
  /** The payload's Protobuf message. */
  readonly message: string | undefined;
  readonly payload: Buffer;
}

const keyOf = ({ topic, part, schemaId, message }: WrittenPayload): string => `${topic} ${part} ${schemaId} ${message}`;

/**
 * Implements `use.latest.version`. As in Confluent's deserializers, each new writer schema causes a lookup, so a record is
 * not read with an older version than its own.
 */
export class LatestVersionReader {
  readonly #properties: Properties;
  readonly #io: CommandContext;
  readonly #readers = new Map<string, ParsedSchema | undefined>();
  readonly #warned = new Set<string>();

  constructor(properties: Properties, io: CommandContext) {
    this.#properties = properties;
    this.#io = io;
  }

  needsLookup(written: WrittenPayload): boolean {
    return !this.#readers.has(keyOf(written));
  }

  /** Rejects when the registry fails. */
  async lookUp(written: WrittenPayload, source: SchemaSource): Promise<void> {
    const reader = await this.#findLatest(written, source).catch((error: unknown) => {
      if (error instanceof SchemaSourceError && !(error instanceof ForbiddenError)) throw error;
      return void this.#warn(written, error);
    });
    this.#readers.set(keyOf(written), reader);
  }

  /** Undefined when the writer's schema is the latest. */
  async #findLatest({ topic, part, schemaId, writer, message }: WrittenPayload, source: SchemaSource) {
    const subject = subjectOf(topic, part, this.#properties, message ?? writer.recordName);
    const id = (await source.idsOf(subject)).at(-1);
    if (id === schemaId) return undefined;
    const latest = id === undefined ? undefined : await source.find(id, source.subjectFor(subject));
    if (latest === undefined) throw new Error(`there is no subject ${subject}`);
    if (latest.type !== writer.type) throw new Error(`${subject} is ${latest.type}, not ${writer.type}`);
    return source.parsed(latest);
  }

  /** Falls back to the writer's schema with a warning. Throws when the payload does not match that either. */
  toConsoleJson(written: WrittenPayload, options: ConsoleOptions): string {
    const { writer, payload } = written;
    const reader = this.#readers.get(keyOf(written));
    if (reader === undefined) return writer.toConsoleJson(payload, options);
    try {
      return reader.toConsoleJson(payload, options, writer);
    } catch (error) {
      const text = writer.toConsoleJson(payload, options);
      this.#warn(written, error);
      return text;
    }
  }

  #warn(written: WrittenPayload, error: unknown): void {
    if (this.#warned.has(keyOf(written))) return;
    this.#warned.add(keyOf(written));
    const { topic, part, schemaId } = written;
    const text = `a ${part} of ${topic} is printed with its own schema ${schemaId}, despite use.latest.version`;
    warn(this.#io, safeLine(`${text}: ${messageOf(error)}`));
  }
}
