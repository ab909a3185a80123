/**
 * Goal: a command that deletes or overwrites topics, records, offsets, configs or schemas changes only what it names. Each target has
 * neighbours with a similar name, or that differ in one field. A case lists every difference between the states before and after.
 * ACLs and users are in ottla/admin.
 */
import { afterEach, beforeEach, describe, expect, test } from 'vitest';
import { ottlaWith } from '../support/ottla.ts';
import { answerPrompts } from '../support/prompts.ts';
import { sharedSetup } from '../support/shared-setup.ts';
import { ToolFixture } from '../support/tool-fixture.ts';

type State = Record<string, unknown>;
type Case = [line: string, changes: State];

const GONE = 'gone';

let bench: ToolFixture;

const ottla = ottlaWith(() => ({ address: bench.broker.bootstrapServers, cwd: bench.directory }));

/** The output of a command that must succeed. */
async function outputOf(line: string): Promise<string> {
  const result = await ottla(line);
  expect(result, line).toMatchObject({ code: 0 });
  return result.stdout;
}

async function changesBy(action: () => Promise<unknown>, readState: () => Promise<State>): Promise<State> {
  const before = await readState();
  await action();
  const after = await readState();
  const changed = Object.keys({ ...before, ...after }).filter((key) => before[key] !== after[key]);
  return Object.fromEntries(changed.map((key) => [key, after[key] ?? GONE]));
}

/** Starts a broker whose topics have two partitions with three records each. */
async function startWithRecords(names: readonly string[]): Promise<void> {
  const records = [0, 0, 0, 1, 1, 1].map((partition) => ({ partition, key: 'k', value: 'v' }));
  bench = await ToolFixture.start(names.map((name) => ({ name, partitions: 2, records })));
}

let confirmations = 0;
let selection = '';
answerPrompts(({ type }: { type: string }) => {
  if (type !== 'confirm') return selection;
  confirmations++;
  return false;
});

/** Runs a command at a terminal, selects a name when it offers a list, and declines the confirmation. */
async function decline(line: string, name: string): Promise<void> {
  [confirmations, selection] = [0, name];
  const { code } = await ottla(line, { terminal: true });
  expect({ code, confirmations }).toEqual({ code: 1, confirmations: 1 });
}

describe('topics and records', () => {
  beforeEach(async () => {
    await startWithRecords(['order', 'orders', 'orders.eu', 'orders-eu', 'eu-orders']);
    for (const [name, offset] of [
      ['two.json', 2],
      ['all.json', -1],
    ] as const)
      bench.file(name, JSON.stringify({ version: 1, partitions: [{ topic: 'orders', partition: 1, offset }] }));
  });
  afterEach(() => bench.close());

  async function startOffsets(): Promise<State> {
    const lines = (await outputOf('kafka-get-offsets --time earliest')).matchAll(/^(.+):(\d+)$/gm);
    return Object.fromEntries(Array.from(lines, ([, partition, offset]) => [partition, Number(offset)]));
  }

  test.each<Case>([
    ['topics delete orders', { 'orders:0': GONE, 'orders:1': GONE }],
    ['topics delete orders.eu ord ORDERS --if-exists', { 'orders.eu:0': GONE, 'orders.eu:1': GONE }],
    ['kafka-topics --delete --topic orders', { 'orders:0': GONE, 'orders:1': GONE }],
    ['kafka-topics --delete --topic ord,eu --if-exists', {}],
    ['topics empty orders', { 'orders:0': 3, 'orders:1': 3 }],
    ['kafka-delete-records --offset-json-file two.json', { 'orders:1': 2 }],
    ['kafka-delete-records --offset-json-file all.json', { 'orders:1': 3 }],
  ])('%s changes exactly what it names', async (line, changes) => {
    expect(await changesBy(() => outputOf(line), startOffsets)).toEqual(changes);
  });

  test.each(['topics delete', 'topics empty'])('%s changes nothing when its confirmation is declined', async (line) => {
    expect(await changesBy(() => decline(line, 'orders'), startOffsets)).toEqual({});
  });

  test('topics empty accepts cleanup.policy=compact,delete', async () => {
    await outputOf('configs set cleanup.policy=compact,delete -t orders');
    expect(await changesBy(() => outputOf('topics empty orders'), startOffsets)).toEqual({
      'orders:0': 3,
      'orders:1': 3,
    });
  });

  test('topics empty changes no topic when one is internal, whatever its cleanup.policy', async () => {
    await outputOf('topics create __consumer_offsets -p 1 -c cleanup.policy=compact,delete');
    await outputOf('groups reset app --create -t orders --to end -y');
    const empty = async () => {
      const { code, stdout } = await ottla('topics empty orders __consumer_offsets --json');
      const refused = { outcome: 'refused', code: 'INVALID_TOPIC_EXCEPTION' };
      expect([code, JSON.parse(stdout)]).toMatchObject([1, [refused, refused]]);
    };
    expect(await changesBy(empty, startOffsets)).toEqual({});
  });
});

describe('groups', () => {
  sharedSetup(async () => {
    await startWithRecords(['t', 't2']);
    return () => bench.close();
  });
  beforeEach(async () => {
    for (const group of ['app', 'app2', 'App']) await outputOf(`groups reset ${group} --create -t t,t2 --to 1 -y`);
  });

  async function committedOffsets(): Promise<State> {
    const rows = (await outputOf('kafka-consumer-groups --describe --all-groups')).matchAll(
      /^(\S+) +(\S+) +(\d+) +(\d+)/gm,
    );
    return Object.fromEntries(
      Array.from(rows, ([, group, topic, partition, offset]) => [`${group} ${topic}:${partition}`, Number(offset)]),
    );
  }

  const wholeGroup = (value: unknown): State => ({
    'app t:0': value,
    'app t:1': value,
    'app t2:0': value,
    'app t2:1': value,
  });
  const RESET = 'kafka-consumer-groups --reset-offsets --group app --to-latest';

  test.each<Case>([
    ['groups delete app', wholeGroup(GONE)],
    ['groups delete ap APP --if-exists', {}],
    ['groups reset app --to end -y', wholeGroup(3)],
    ['groups reset app -t t --to start -y', { 'app t:0': 0, 'app t:1': 0 }],
    ['groups reset app -t t -p 0 --shift-by 1 -y', { 'app t:0': 2 }],
    ['groups reset app -t t:1 -t t2:0 --to end -y', { 'app t:1': 3, 'app t2:0': 3 }],
    ['groups reset app --to end --dry-run -y', {}],
    ['kafka-consumer-groups --delete --group app', wholeGroup(GONE)],
    ['kafka-consumer-groups --delete-offsets --group app --topic t', { 'app t:0': GONE, 'app t:1': GONE }],
    ['kafka-consumer-groups --delete-offsets --group app --topic t:1', { 'app t:1': GONE }],
    [`${RESET} --topic t:1 --execute`, { 'app t:1': 3 }],
    [`${RESET} --all-topics`, {}],
  ])('%s changes exactly what it names', async (line, changes) => {
    expect(await changesBy(() => outputOf(line), committedOffsets)).toEqual(changes);
  });

  test.each(['groups delete', 'groups reset app --to end'])(
    '%s changes nothing when its confirmation is declined',
    async (line) => {
      expect(await changesBy(() => decline(line, 'app'), committedOffsets)).toEqual({});
    },
  );
});

describe('configs', () => {
  const OF_TOPIC = 'retention.ms=9000000 delete.retention.ms=9000000 retention.bytes=9000000';
  const OF_BROKER = 'log.cleaner.backoff.ms=9000 log.cleaner.threads=2';
  const OF_GROUP = 'share.auto.offset.reset=earliest share.isolation.level=read_committed';
  const OVERRIDES = {
    'topic t': OF_TOPIC,
    'topic t2': OF_TOPIC,
    'broker 1': OF_BROKER,
    'broker default': OF_BROKER,
    'group t': OF_GROUP,
    'group t2': OF_GROUP,
  };

  sharedSetup(async () => {
    bench = await ToolFixture.start([{ name: 't' }, { name: 't2' }]);
    return () => bench.close();
  });
  beforeEach(async () => {
    for (const [resource, configs] of Object.entries(OVERRIDES)) await outputOf(`configs set ${configs} --${resource}`);
  });

  async function overrides(): Promise<State> {
    const state: State = {};
    for (const resource of Object.keys(OVERRIDES)) {
      const configs: Record<string, string>[] = JSON.parse(
        await outputOf(`configs get --overrides --json --${resource}`),
      );
      for (const { name, value } of configs) state[`${resource} ${name}`] = value;
    }
    return state;
  }

  test.each<Case>([
    ['configs unset retention.ms --topic t', { 'topic t retention.ms': GONE }],
    [
      'configs unset retention.ms,retention.bytes --topic t',
      { 'topic t retention.ms': GONE, 'topic t retention.bytes': GONE },
    ],
    ['configs unset log.cleaner.threads --broker 1', { 'broker 1 log.cleaner.threads': GONE }],
    ['configs unset log.cleaner.threads --broker default', { 'broker default log.cleaner.threads': GONE }],
    ['configs unset share.isolation.level --group t', { 'group t share.isolation.level': GONE }],
    ['configs set retention.ms=1h --topic t', { 'topic t retention.ms': '3600000' }],
    ['topics alter t --delete-config retention.ms', { 'topic t retention.ms': GONE }],
    ['kafka-configs --alter --topic t --delete-config retention.ms', { 'topic t retention.ms': GONE }],
  ])('%s changes exactly what it names', async (line, changes) => {
    expect(await changesBy(() => outputOf(line), overrides)).toEqual(changes);
  });
});

describe('schemas', () => {
  const SOFT = 'soft-deleted';
  const SUBJECTS = ['s', 's2', 'S'];

  sharedSetup(async () => {
    bench = await ToolFixture.start([], true);
    return () => bench.close();
  });
  beforeEach(async () => {
    for (const subject of SUBJECTS)
      for (const type of ['int', 'long', 'double'])
        await registry(`${subject}/versions`, 'POST', { schema: `"${type}"` });
    await registry('s/versions/3', 'DELETE');
  });
  afterEach(async () => {
    for (const path of ['s', 's?permanent=true']) await registry(path, 'DELETE');
  });

  async function registry(path: string, method = 'GET', body?: object): Promise<unknown> {
    const response = await fetch(`${bench.broker.url}/subjects/${path}`, {
      method,
      ...(body && { body: JSON.stringify(body) }),
    });
    return response.json();
  }

  async function versions(): Promise<State> {
    const state: State = {};
    for (const subject of SUBJECTS) {
      for (const [query, status] of [
        ['?deleted=true', SOFT],
        ['', 'live'],
      ]) {
        const found = await registry(`${subject}/versions${query}`);
        for (const version of Array.isArray(found) ? found : []) state[`${subject} v${version}`] = status;
      }
    }
    return state;
  }

  test.each<Case>([
    ['s', { 's v1': SOFT, 's v2': SOFT }],
    ['s --permanent', { 's v1': GONE, 's v2': GONE, 's v3': GONE }],
    ['s --version 1', { 's v1': SOFT }],
    ['s --schema-version 1', { 's v1': SOFT }],
    ['s --version latest --permanent', { 's v2': GONE }],
    ['s --version 3 --permanent', { 's v3': GONE }],
    ['s --version 4 --permanent --if-exists', {}],
  ])('schemas delete %s changes exactly what it names', async (line, changes) => {
    expect(await changesBy(() => outputOf(`schemas delete ${line}`), versions)).toEqual(changes);
  });

  test('a soft-deleted subject has no latest version to delete', async () => {
    await registry('s', 'DELETE');
    const line = 'schemas delete s --version latest --permanent --if-exists';
    expect(await changesBy(() => outputOf(line), versions)).toEqual({});
  });
});
