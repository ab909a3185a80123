/** Goal: our schemas, error codes and encoded bytes are those of the released jars of Apache Kafka 4.4. */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { beforeAll, describe, expect, test } from 'vitest';
import { seededRandom } from '../../../../src/common/base/random.ts';
import { ZERO_UUID } from '../../../../src/common/base/uuid.ts';
import { errorInfo, errorNameOf } from '../../../../src/common/protocol/error-codes.ts';
import type { Field, Fields, MessageSchema } from '../../../../src/common/protocol/schema.ts';
import { includesVersion, parseVersions, type VersionRange } from '../../../../src/common/protocol/versions.ts';
import { Writer } from '../../../../src/common/protocol/writer.ts';
import {
  allSchemas,
  groupRecordSchemas,
  kafkaName,
  messageSchemas,
  versionsOf,
} from '../../../common/protocol/all-schemas.ts';
import { generate, type Size } from '../../../common/protocol/generate.ts';
import { runJava } from '../../../support/java.ts';
import { apacheKafka, createTempDir, isMissing, removeTempDir, repository } from '../../../support/processes.ts';
import { seedOf } from '../../../support/seeds.ts';

const askKafka = (...args: string[]): Promise<string[]> =>
  runJava(join(repository, 'test/support/apache-kafka/Protocol.java'), ...args);

interface ReferenceField {
  readonly name: string;
  readonly type: string;
  /** Absent when it would be the same as `taggedVersions`. */
  readonly versions?: string;
  readonly nullableVersions?: string;
  readonly taggedVersions?: string;
  readonly tag?: number;
  readonly default?: string | number | boolean | null;
  readonly ignorable?: boolean | string;
  readonly fields?: readonly ReferenceField[];
}

interface ReferenceMessage {
  readonly name: string;
  readonly apiKey?: number;
  readonly type: string;
  readonly validVersions: string;
  readonly flexibleVersions: string;
  readonly fields: readonly ReferenceField[];
  readonly commonStructs?: readonly { readonly name: string; readonly fields: readonly ReferenceField[] }[];
}

const KINDS: Readonly<Record<string, string>> = {
  bool: 'boolean',
  int8: 'int8',
  int16: 'int16',
  uint16: 'uint16',
  int32: 'int32',
  uint32: 'uint32',
  int64: 'int64',
  float64: 'float64',
  string: 'string',
  uuid: 'uuid',
  bytes: 'bytes',
  records: 'records',
};

function camelCase(name: string): string {
  return name.charAt(0).toLowerCase() + name.slice(1);
}

/** Compares a schema with the reference, field by field in the order of the encoding. */
class Comparison {
  readonly #message: ReferenceMessage;
  readonly #versions: readonly number[];

  constructor(message: ReferenceMessage, versions: readonly number[]) {
    this.#message = message;
    this.#versions = versions;
  }

  fields(where: string, ours: Fields, theirs: readonly ReferenceField[]): void {
    const names = theirs.map((field) => camelCase(field.name));
    const current = Object.keys(ours).filter((name) => !ours[name]?.isRemoved);
    expect(current, `${where}: fields in order`).toEqual(names);
    for (const field of theirs) {
      const own = ours[camelCase(field.name)];
      if (own !== undefined) this.#field(`${where}.${field.name}`, own, field);
    }
  }

  #field(where: string, own: Field, field: ReferenceField): void {
    const versions = field.versions ?? field.taggedVersions ?? 'none';
    this.#sameVersions(`${where}: versions`, own.versions, versions);
    const present = parseVersions(versions);
    const inPresent = (version: number): boolean => includesVersion(present, version);
    this.#sameVersions(`${where}: nullable`, own.nullable, field.nullableVersions ?? 'none', inPresent);
    this.#sameVersions(`${where}: tagged`, own.taggedVersions, field.taggedVersions ?? 'none', inPresent);
    expect(own.tag, `${where}: tag`).toBe(field.tag);
    expect(own.ignorable, `${where}: ignorable`).toBe(String(field.ignorable ?? false) === 'true');
    this.#type(where, own, field);
    expect(own.defaultValue, `${where}: default`).toEqual(this.#defaultOf(own, field));
  }

  #sameVersions(
    where: string,
    own: VersionRange,
    text: string,
    counts: (version: number) => boolean = () => true,
  ): void {
    const range = parseVersions(text);
    for (const version of this.#versions.filter(counts)) {
      expect(includesVersion(own, version), `${where} in v${version}`).toBe(includesVersion(range, version));
    }
  }

  #type(where: string, own: Field, field: ReferenceField): void {
    const isArray = field.type.startsWith('[]');
    const type = isArray ? field.type.slice(2) : field.type;
    const element = isArray ? own.element : own;
    if (isArray) expect(own.kind, `${where}: kind`).toBe('array');
    expect(element?.kind, `${where}: type`).toBe(KINDS[type] ?? 'struct');
    if (KINDS[type] !== undefined) return;
    const members = field.fields ?? this.#message.commonStructs?.find((struct) => struct.name === type)?.fields;
    this.fields(where, element?.fields ?? {}, members ?? []);
  }

  #defaultOf(own: Field, field: ReferenceField): unknown {
    // For Kafka's generator, a JSON null is no default. Only the string "null" makes null the default.
    const text = field.default?.toString();
    if (text === 'null') return null;
    switch (own.kind) {
      case 'array':
        return [];
      case 'struct':
        return undefined;
      case 'string':
        return text ?? '';
      case 'boolean':
        return text === 'true';
      case 'uuid':
        return ZERO_UUID;
      case 'bytes':
      case 'records':
        return Buffer.alloc(0);
      default:
        return text === '9223372036854775807' ? Number.POSITIVE_INFINITY : Number(text ?? 0);
    }
  }
}

describe.skipIf(isMissing(apacheKafka))('schemas are the same as in Kafka', () => {
  let messages: ReferenceMessage[] = [];
  beforeAll(async () => {
    messages = (await askKafka('definitions')).map((line) => JSON.parse(line));
  });

  test.each(allSchemas.map((schema) => [kafkaName(schema), schema] as const))('%s', (name, schema) => {
    const message = messages.find((other) => other.name === name);
    if (message === undefined) throw new Error(`Kafka has no message ${name}`);
    compare(schema, message);
  });

  test('no message of Kafka with a valid version is missing', () => {
    const own = new Set(allSchemas.map(kafkaName));
    const missing = messages.filter((message) => message.validVersions !== 'none' && !own.has(message.name));
    expect(missing.map((message) => message.name).filter((name) => !KEPT_ELSEWHERE.test(name))).toEqual([]);
  });
});

/** Headers and files that other modules decode themselves, and records that only tiered storage writes. */
const KEPT_ELSEWHERE = /^(RequestHeader|ResponseHeader|AbortedTxn|ProducerSnapshot|QuorumStateData|Remote.*Record)$/;

function compare(schema: MessageSchema, message: ReferenceMessage): void {
  const name = kafkaName(schema);
  expect(schema.versions, `${name}: versions`).toEqual(parseVersions(message.validVersions));
  expect(schema.flexibleVersions, `${name}: flexible`).toEqual(parseVersions(message.flexibleVersions));
  if (schema.apiKey !== -1) expect(schema.apiKey, `${name}: key`).toBe(message.apiKey);
  const { min, max } = schema.versions;
  const versions = Array.from({ length: max - min + 1 }, (_, i) => min + i);
  new Comparison(message, versions).fields(name, schema.fields, message.fields);
}

test.skipIf(isMissing(apacheKafka))('error codes are the same as in Kafka', async () => {
  const errors: { code: number; name: string }[] = (await askKafka('errors')).map((line) => JSON.parse(line));
  expect(errors).toHaveLength(138);
  for (const { name, ...error } of errors) {
    expect.soft(errorNameOf(error.code)).toBe(name);
    expect.soft(errorInfo(error.code), name).toMatchObject(error);
  }
});

test.skipIf(isMissing(apacheKafka))(
  'Kafka reads each message and group record, and writes the same bytes',
  async () => {
    const random = seededRandom(seedOf(1));
    const samplesOf = (schema: MessageSchema, javaPackage: string, size: Size) =>
      [...versionsOf(schema)].map(({ version, name }) => {
        const writer = new Writer();
        schema.encode(writer, version, generate(schema, version, size, random).input);
        const javaClass = `org.apache.kafka.${javaPackage}.${kafkaName(schema)}${schema.type === 'data' ? '' : 'Data'}`;
        return { name, head: `${javaClass} ${version}`, hex: writer.toBuffer().toString('hex') };
      });
    // Some records have tagged fields that can be null, empty or filled, so each gets several samples.
    const sizes: Size[] = ['empty', ...Array<Size>(10).fill('small')];
    const samples = [
      ...messageSchemas.flatMap((schema) => samplesOf(schema, 'common.message', 'small')),
      ...groupRecordSchemas.flatMap((schema) =>
        sizes.flatMap((size) => samplesOf(schema, 'coordinator.group.generated', size)),
      ),
    ];
    const directory = createTempDir();
    writeFileSync(join(directory, 'samples'), samples.map(({ head, hex }) => `${head} ${hex}\n`).join(''));
    const rewritten = await askKafka('rewrite', join(directory, 'samples')).finally(() => removeTempDir(directory));
    expect(samples.length).toBeGreaterThan(500);
    for (const [i, { name, hex }] of samples.entries()) expect.soft(rewritten[i], name).toBe(`=${hex}`);
  },
);
