/** Command lines that cover each way in which a command opens a client. They need the state of {@link prepare}. */
import { expect } from 'vitest';
import type { ottla } from '../../support/ottla.ts';

/** Each line with a pattern of its stdout. `@` is the place of the connection options; without it they come last. */
export const COMMAND_LINES: readonly (readonly [line: string, stdout: RegExp])[] = [
  ['topics', /orders/],
  ['topics describe orders --exact', /orders/],
  ['topics create spare --if-not-exists', /^/],
  ['groups', /billing/],
  ['groups describe billing --json', /"lag": ?2/],
  ['groups reset billing --to start --dry-run', /orders/],
  ['brokers', /:\d+/],
  ['configs get --topic orders', /retention\.ms/],
  ['users list', /^/],
  ['produce spare', /^$/],
  ['consume orders -e', /^a\nb\nc\n$/],
  ['consume spare -e -g readers', /^/],
  ['wait --topic orders --count 3', /^/],
  ['ready', /^/],
  ['doctor', /billing has no active members|checks passed|Nothing is known/],
  ['kafka-topics --describe', /orders/],
  ['kafka-configs --describe --topic orders', /orders/],
  ['kafka-consumer-groups --describe --group billing', /orders +0 +1 +3 +2/],
  ['kafka-get-offsets --topic orders', /^orders:0:3\n$/],
  ['kafka-broker-api-versions', /Produce/],
  ['kafka-cluster cluster-id', /Cluster ID/],
  ['kafka-features @ describe', /metadata\.version/],
  ['kafka-console-producer --topic spare', /^/],
  ['kafka-console-consumer --topic orders --from-beginning --max-messages 3', /^a\nb\nc\n$/],
  ['kafka-producer-perf-test --topic spare --num-records 1 --record-size 1 --throughput -1', /1 records sent/],
];

export function withOptions(line: string, ...options: string[]): string[] {
  return (line.includes('@') ? line : `${line} @`).split(' ').flatMap((word) => (word === '@' ? options : word));
}

export async function prepare(run: typeof ottla, address: string): Promise<void> {
  const create = 'kafka-topics --create --topic orders --replica-assignment 1';
  for (const line of [create, 'topics create spare -p 1', 'produce orders', 'consume orders -g billing -n 1'])
    expect(await run(line, { address, stdin: 'a\nb\nc\n' })).toMatchObject({ code: 0 });
}

/** Values of `bootstrap.servers` for a broker on 127.0.0.1, where `#` is its port. Kafka 4.4 accepts these. */
export const VALID_ADDRESSES = [
  ':#',
  'PLAINTEXT://:#',
  '://:#',
  '[]:#',
  'SASL_SSL://localhost:#',
  'http://localhost:#',
  'LOCALHOST:#',
  '[localhost]:#',
  '[127.0.0.1]:#',
  '127.1:#',
  '2130706433:#',
  '127.000.000.001:#',
  '[::ffff:127.0.0.1]:#',
  'localhost:0#',
  ' localhost:# ',
  'localhost:# , :#',
  'localhost:#,localhost:#',
];

/** Kafka 4.4 rejects these. */
export const INVALID_ADDRESSES = [
  '#',
  'localhost',
  'localhost:',
  'localhost: #',
  'localhost:+#',
  'localhost:99999',
  'localhost:#,',
  'localhost:#;localhost:#',
  'http://localhost:#/',
  '"localhost:#"',
];
