/** Generates the topics and the command lines for the comparison with kcat. */

import { deleteRecords } from '../../../../../src/client/admin/topics/offsets.ts';
import { Producer } from '../../../../../src/client/producer/producer.ts';
import type { Random } from '../../../../../src/common/base/random.ts';
import type { Broker } from '../../../../../src/index.ts';

export const PARTITIONS = 3;
const CODECS = ['none', 'none', 'gzip', 'snappy', 'lz4', 'zstd'];
const FIRST_TIME_MS = 1_700_000_000_000;

export interface TopicKind {
  readonly isCompacted: boolean;
  readonly isTransactional: boolean;
  readonly hasDeletedStart: boolean;
}

export const KINDS: readonly TopicKind[] = Array.from({ length: 8 }, (_, bits) => ({
  isCompacted: (bits & 1) > 0,
  isTransactional: (bits & 2) > 0,
  hasDeletedStart: (bits & 4) > 0,
}));

export function pick<T>(random: Random, items: readonly T[]): T {
  return items[random.int(items.length)] as T;
}

/** Any content, but no NUL and no 1: kcat ends a header at NUL, and a record that begins with either may name a schema. */
function contentOf(random: Random): Buffer | null {
  const kinds = [
    () => null,
    () => Buffer.of(),
    () => Buffer.from(`{"n":${random.int(1000)}}`),
    () => Buffer.from('two\nlines\r\n, %s \\n \x1b[31m ключ 🙂'),
    () => Buffer.from(random.bytes(1 + random.int(20)).map((byte) => Math.max(byte, 2))),
    () => Buffer.from('long '.repeat(random.int(200))),
  ];
  return pick(random, kinds)();
}

/**
 * Creates and fills a topic. One of its partitions may stay empty. The times of a partition are in order. A topic with transactions has
 * the times of the clock, because their markers have them.
 * @returns the producer, whose last transaction may be open
 */
export async function fillTopic(broker: Broker, topic: string, kind: TopicKind, random: Random): Promise<Producer> {
  const configs = { 'cleanup.policy': kind.isCompacted ? 'compact,delete' : 'delete', 'retention.ms': -1 };
  await broker.createTopic({ name: topic, partitions: PARTITIONS, configs });
  const producer = await Producer.create(
    new Map([
      ['bootstrap.servers', broker.bootstrapServers],
      ['compression.type', pick(random, CODECS)],
      ['linger.ms', '0'],
      ...(kind.isTransactional ? [['transactional.id', topic] as const] : []),
    ]),
  );
  await producer.connectTopic(topic);
  await producer.transactions?.init();
  const empty = random.int(PARTITIONS + 1);
  const used = Array.from({ length: PARTITIONS }, (_, partition) => partition).filter((it) => it !== empty);
  const counts = new Map<number, number>();
  let timeMs = FIRST_TIME_MS;
  const sendSome = async (): Promise<void> => {
    producer.transactions?.begin();
    for (let count = 1 + random.int(12); count > 0; count--) {
      const partition = pick(random, used);
      counts.set(partition, (counts.get(partition) ?? 0) + 1);
      timeMs += random.int(3) * 1000;
      producer.send(topic, {
        partition,
        timestampMs: kind.isTransactional ? undefined : timeMs,
        key: kind.isCompacted ? Buffer.from(`k${random.int(8)}`) : contentOf(random),
        value: contentOf(random),
        headers: Array.from({ length: random.int(3) }, () => ({
          key: pick(random, ['a', 'é', '']),
          value: contentOf(random),
        })),
      });
    }
    await producer.flush();
  };
  for (let round = 0; round < 8; round++) {
    await sendSome();
    await (random.int(3) === 0 ? producer.transactions?.abort() : producer.transactions?.commit());
  }
  if (kind.isCompacted) await broker.compact(topic);
  if (kind.hasDeletedStart) {
    const starts = [...counts].map(([partition, count]) => ({ topic, partition, beforeOffset: random.int(count + 1) }));
    for (const result of (await deleteRecords(producer.client, starts)).values())
      if (result instanceof Error) throw result;
  }
  if (kind.isTransactional && random.int(2) === 0) await sendSome();
  return producer;
}

const TOKENS = ['%t', '%p', '%o', '%T', '%k', '%s', '%h', '%K', '%S', '%R', '%%'];
const TEXTS = [...' :,|"{}[]=-aAfFgé🙂179', '{"v":', '{p=', String.raw`\\`, '\n', '\t'];
const ESCAPED = [...'ntrabefvuq"\'{ é'];

function escapeOf(random: Random): string {
  const byte = 1 + random.int(255);
  const forms = [
    pick(random, ESCAPED),
    `x${byte.toString(16)}`,
    `x${byte.toString(16).padStart(2, '0').toUpperCase()}`,
    `x0${byte.toString(16)}`,
    `${pick(random, ['0x', '0X', 'x0x'])}${byte.toString(16)}`,
    `0${byte.toString(8)}`,
    `${byte}`,
    `${pick(random, ['', 'x', '0'])}${'7'.repeat(1 + random.int(25))}`,
    `x${pick(random, [...'gz- é'])}`,
    // A backslash before a token.
    pick(random, TOKENS),
  ];
  return `\\${pick(random, forms)}`;
}

/** A pattern for `-f`. */
export function formatOf(random: Random): string {
  const parts = [() => pick(random, TOKENS), () => pick(random, TEXTS), () => escapeOf(random)];
  return Array.from({ length: 1 + random.int(10) }, () => pick(random, parts)()).join('');
}
