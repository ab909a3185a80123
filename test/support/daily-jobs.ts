/** The manual's table of everyday tasks ("jobs"), and the effect that each of its command lines must have. */
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect } from 'vitest';
import { readAllTopics } from '../../src/admin/inspect/topics.ts';
import { ConfigResourceType, describeConfigs } from '../../src/client/admin/configs.ts';
import { listConsumerGroupOffsets } from '../../src/client/admin/groups/group-offsets.ts';
import { listGroups } from '../../src/client/admin/groups/list-groups.ts';
import { KafkaClient } from '../../src/client/index.ts';
import { unwrapResults } from '../../src/client/results.ts';
import { type Broker, startBroker } from '../../src/index.ts';
import { tableOf } from '../tidy/harness.ts';
import { ottla } from './ottla.ts';
import { createTempDir, type ProcessResult, removeTempDir } from './processes.ts';
import { until } from './wait.ts';

const COLUMNS = ['job', 'ottla', "Kafka's tools", 'rpk', 'kcat'] as const;
const ROWS = tableOf('reference/cli.md', `| ${COLUMNS.join(' | ')} |`);

/** The jobs for which a tool has a command line, each with that command line. */
export function commandLinesOf(tool: (typeof COLUMNS)[number]): [job: string, line: string][] {
  return ROWS.flatMap((row) => {
    const line = /^`(.+)`$/.exec(row[COLUMNS.indexOf(tool)] ?? '')?.[1];
    return line === undefined ? [] : [[row[0] ?? '', line]];
  });
}

export type Runner = (args: readonly string[], input: string, address: string, cwd: string) => Promise<ProcessResult>;

export const inProcessRunner: Runner = (args, stdin, defaultAddress, cwd) =>
  ottla(args, { stdin, defaultAddress, cwd });

const OLD = Date.UTC(2024, 5, 1);
const NEW = Date.UTC(2025, 5, 1);
/** The group `billing` has read the first record of each partition. */
const RECORDS = [
  { partition: 0, key: 'ka', value: 'apple', timestamp: OLD },
  { partition: 0, key: 'kb', value: 'bread', timestamp: OLD },
  { partition: 0, key: 'kc', value: 'cheese', timestamp: NEW },
  { partition: 1, key: 'kd', value: 'dates', timestamp: NEW },
  { partition: 1, key: 'ke', value: 'eggs', timestamp: NEW },
];
const DELETE_ALL_OFFSETS = {
  version: 1,
  partitions: [0, 1].map((partition) => ({ topic: 'orders', partition, offset: -1 })),
};
const FILES = {
  'lines.txt': 'tea\nmilk\n',
  'pairs.txt': 'anna:tea\nbob:milk\n',
  'ends.json': JSON.stringify(DELETE_ALL_OFFSETS),
};

/** The state after a command has run. */
class JobResult {
  readonly broker: Broker;
  readonly admin: KafkaClient;
  readonly stdout: string;

  constructor(broker: Broker, admin: KafkaClient, stdout: string) {
    this.broker = broker;
    this.admin = admin;
    this.stdout = stdout;
  }

  get printedValues(): string[] {
    return RECORDS.map(({ value }) => value).filter((value) => this.stdout.includes(value));
  }

  async partitionCount(topic: string): Promise<number | undefined> {
    return (await readAllTopics(this.admin)).get(topic)?.partitions.length;
  }

  async config(name: string, config: string): Promise<string | null | undefined> {
    const [described] = await describeConfigs(this.admin, [{ type: ConfigResourceType.TOPIC, name }]);
    return described?.entries.find((entry) => entry.name === config)?.value;
  }

  async offsets(): Promise<(number | undefined)[]> {
    const all = unwrapResults(await listConsumerGroupOffsets(this.admin, new Map([['billing', undefined]])));
    return ['orders-0', 'orders-1'].map((name) => all.get('billing')?.get(name)?.committed?.offset);
  }

  async producedRecords(): Promise<unknown[]> {
    const records = (await this.broker.records('orders')).filter(({ timestamp }) => timestamp > NEW);
    return records.map(({ key, value, headers }) => [key, value, headers]).sort();
  }
}

const POLL_OPTIONS = { timeout: 60_000 };
const NEXT_RECORD = 'wait for the next record';

const EFFECTS: Readonly<Record<string, (result: JobResult) => unknown>> = {
  'list topics': ({ stdout }) => expect(stdout).toMatch(/\baudit\b[\s\S]*\borders\b|\borders\b[\s\S]*\baudit\b/),
  'create a topic': (it) => expect.poll(() => it.partitionCount('payments'), POLL_OPTIONS).toBe(3),
  'create a compacted topic': (it) =>
    expect.poll(() => it.config('prices', 'cleanup.policy'), POLL_OPTIONS).toBe('compact'),
  'see partitions and leaders': ({ stdout }) => {
    for (const n of [0, 1])
      expect(stdout).toMatch(new RegExp(`(?:^ +|partition:? )${n},?\\s+(?:leader:? )?1\\b`, 'im'));
    expect(stdout).not.toContain('audit');
  },
  'see all configs': ({ stdout }) => expect(stdout).toMatch(/cleanup\.policy[= ]+delete[\s\S]*retention\.ms[= ]+-1/),
  'change a config': (it) => expect.poll(() => it.config('orders', 'retention.ms'), POLL_OPTIONS).toBe('86400000'),
  'grow from two partitions to six': (it) => expect.poll(() => it.partitionCount('orders'), POLL_OPTIONS).toBe(6),
  'delete all records': async (it) => {
    expect([await it.broker.records('orders'), await it.partitionCount('orders')]).toEqual([[], 2]);
  },
  'delete a topic': async (it) => {
    await expect.poll(() => it.partitionCount('orders'), POLL_OPTIONS).toBeUndefined();
    expect(await it.partitionCount('audit')).toBe(1);
  },
  'send lines': async (it) =>
    expect(await it.producedRecords()).toEqual([
      [null, 'milk', {}],
      [null, 'tea', {}],
    ]),
  'send with a key and a header': async (it) =>
    expect(await it.producedRecords()).toEqual([
      ['anna', 'milk', { via: 'web' }],
      ['anna', 'tea', { via: 'web' }],
    ]),
  'send lines of `key:value`': async (it) =>
    expect(await it.producedRecords()).toEqual([
      ['anna', 'tea', {}],
      ['bob', 'milk', {}],
    ]),
  'read everything, and end': (it) => expect(it.printedValues).toEqual(['apple', 'bread', 'cheese', 'dates', 'eggs']),
  [NEXT_RECORD]: ({ stdout }) => expect(stdout).toBe('fresh\n'),
  'read the last two of a partition': (it) => expect(it.printedValues).toEqual(['bread', 'cheese']),
  'read the record at an offset': (it) => expect(it.printedValues).toEqual(['bread']),
  'read from a date on': (it) => expect(it.printedValues).toEqual(['cheese', 'dates', 'eggs']),
  'print offsets and keys': ({ stdout }) => {
    const lines = stdout.replaceAll('Offset:', '').replaceAll('\t', ' ').trimEnd().split('\n');
    expect(lines.sort()).toEqual(['0 ka apple', '0 kd dates', '1 kb bread', '1 ke eggs', '2 kc cheese']);
  },
  'read as a member of a group': async (it) => {
    expect([it.printedValues, await it.offsets()]).toEqual([
      ['bread', 'cheese', 'eggs'],
      [3, 2],
    ]);
  },
  'list groups': ({ stdout }) => expect(stdout).toMatch(/^billing\b/m),
  'see the lag of a group': ({ stdout }) => {
    expect(stdout).toMatch(/orders +0 +1 +3 +2 /);
    expect(stdout).toMatch(/orders +1 +1 +2 +1 /);
  },
  'let a group read everything again': async (it) => expect(await it.offsets()).toEqual([0, 0]),
  'move a group to a date': async (it) => expect(await it.offsets()).toEqual([2, 0]),
  'let a group skip one record': async (it) => expect(await it.offsets()).toEqual([2, 1]),
  'delete a group': async ({ admin }) => expect((await listGroups(admin)).groups).toEqual([]),
};

export const JOBS = Object.keys(EFFECTS);

/** Runs a line of the table against a new broker, and checks its effect. */
export async function runAndCheckJob(job: string, line: string, runner: Runner): Promise<void> {
  const directory = createTempDir();
  for (const [name, text] of Object.entries(FILES)) writeFileSync(join(directory, name), text);
  const broker = await startBroker({
    config: { 'group.initial.rebalance.delay.ms': 0, 'offsets.topic.num.partitions': 1 },
    seed: {
      topics: [{ name: 'orders', partitions: 2, configs: { 'retention.ms': -1 }, records: RECORDS }, { name: 'audit' }],
      groups: [{ id: 'billing', offsets: { orders: 1 } }],
    },
  });
  const admin = await KafkaClient.create('admin', new Map([['bootstrap.servers', broker.bootstrapServers]]));
  try {
    const [command = '', file] = line.split(' < ');
    const args = (command.match(/'[^']*'|\S+/g) ?? []).map((arg) => arg.replace(/^'(.*)'$/, '$1'));
    const input = file === undefined ? '' : readFileSync(join(directory, file), 'utf8');
    let hasEnded = false;
    const running = runner(args, input, broker.bootstrapServers, directory).finally(() => {
      hasEnded = true;
    });
    if (job === NEXT_RECORD)
      await until('a new record is read', () => broker.produce('orders', ['fresh']).then(() => hasEnded), 60_000);
    const { code, stdout, stderr } = await running;
    expect(code, stderr).toBe(0);
    expect(JOBS).toContain(job);
    await EFFECTS[job]?.(new JobResult(broker, admin, stdout));
  } finally {
    admin.close();
    await broker.close();
    removeTempDir(directory);
  }
}
