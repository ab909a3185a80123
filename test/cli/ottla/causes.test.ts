/**
 * Goal: each of ottla's own commands that connects says why it waits and why it has failed, and never in the words of Kafka's clients.
 * The commands come from the product's table. They run at the same time, because they spend their time waiting.
 */
import { writeFileSync } from 'node:fs';
import { type AddressInfo, createServer, type Socket } from 'node:net';
import { join } from 'node:path';
import { afterAll, expect, test } from 'vitest';
import { COMMANDS } from '../../../src/cli/commands.ts';
import { startBroker } from '../../../src/testing/start-broker.ts';
import { ottla } from '../../support/ottla.ts';
import { createTempDir, removeTempDir } from '../../support/processes.ts';
import { until } from '../../support/wait.ts';
import { wordsOf } from '../../support/words.ts';

const KAFKA_TEXTS = /Call\(callName=|node assignment|Expiring \d+ record|not present in metadata|Timeout expired after/;
const directory = createTempDir();
afterAll(() => removeTempDir(directory));
writeFileSync(join(directory, 'seed.yaml'), 'topics: [orders]\n');
writeFileSync(join(directory, 'plan.csv'), 'orders,0,0\nordres,0,0\n');
// Fault rules pass over the usual client ids of some commands.
const limitsOf = (limitMs: number): string[] =>
  ['default.api.timeout.ms', 'delivery.timeout.ms', 'max.block.ms'].map((name) => `${name}=${limitMs}`);
writeFileSync(
  join(directory, 'client.properties'),
  ['client.id=app', 'request.timeout.ms=1500', ...limitsOf(2000)].join('\n'),
);
writeFileSync(join(directory, 'patient.properties'), ['client.id=app', ...limitsOf(600_000)].join('\n'));

const LINES: Readonly<Record<string, readonly string[]>> = {
  ready: ['--topic orders'],
  doctor: [''],
  wait: ['--group billing --timeout 2s'],
  seed: ['seed.yaml'],
  clear: [''],
  force: ['compact orders'],
  fault: ['list'],
  requests: [''],
  topics: ['', 'create more', 'describe orders', 'alter orders -p 2', 'empty orders --yes', 'delete orders --yes'],
  produce: ['orders', 'orders -X transactional.id=t'],
  tail: ['orders'],
  consume: ['orders -e', 'orders -g billing -e'],
  schemas: ['', 'delete orders-value'],
  acls: ['', 'delete --all --yes'],
  users: ['', 'delete bob'],
  configs: ['get --topic orders', 'set retention.ms=1d --topic orders'],
  brokers: [''],
  ui: ['--port 0'],
  groups: ['', 'reset billing -t orders --to earliest --yes', 'delete billing --yes'],
};

function start(address: string, line: string, { isWatched = false, file = 'client.properties' } = {}) {
  const argv = [...wordsOf(line.trim()), '--bootstrap-server', address, '--command-config', file];
  const terminal = { stdin: false, stdout: isWatched, stderr: isWatched };
  const env = { TMPDIR: directory, XDG_DATA_HOME: directory, XDG_CONFIG_HOME: directory };
  const command = ottla(['ottla', ...argv], {
    stdin: 'a\n',
    env,
    terminal,
    cwd: directory,
    calledAs: `ottla ${argv[0]}`,
  });
  const text = () => command.io.stdout.text + command.io.stderr.text;
  return Object.assign(command, { line, text, code: command.then(({ code }) => code) });
}

function startAll(address: string, names: readonly string[]) {
  return names.flatMap((name) => (LINES[name] ?? []).map((line) => start(address, `${name} ${line}`)));
}

test('every command of the table that connects has a line here', async () => {
  const own = [...COMMANDS.keys()].filter((name) => !/^(?:kafka|zookeeper)-/.test(name));
  const connecting: string[] = [];
  for (const name of own) {
    const { stdout } = await ottla([name, '--help']);
    if (/^ +(?:-b, )?--bootstrap-server /m.test(stdout)) connecting.push(name);
  }
  expect(connecting.sort()).toEqual(Object.keys(LINES).sort());
});

test.concurrent('a frozen broker is named, and so is its death during a call by HTTP', async () => {
  const sockets = new Set<Socket>();
  const server = createServer((socket) => sockets.add(socket.on('error', () => {})));
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  const runs = startAll(`127.0.0.1:${(server.address() as AddressInfo).port}`, Object.keys(LINES));
  const byHttp = runs.filter(({ line }) => /^(?:seed|clear|force|fault|requests) /.test(line));
  await until('all have ended or said why they wait', () =>
    runs.every((run) => run.hasEnded || (byHttp.includes(run) && run.text().includes('waiting, because'))),
  );
  server.close();
  for (const socket of sockets) socket.destroy();
  for (const run of runs) {
    expect(await run.code, run.line).not.toBe(0);
    expect(run.text(), run.line).toMatch(/does not answer|says nothing|no broker responded/);
    expect(run.text(), run.line).not.toMatch(KAFKA_TEXTS);
  }
  for (const { text, line } of byHttp) expect(text(), line).toMatch(/has stopped before it answered[^\n]*done\n$/);
});

test.concurrent('an error response that is retried is named once during the wait, and at the end', async () => {
  await using broker = await startBroker({
    seed: {
      topics: [{ name: 'orders', records: [{ value: 'a' }] }],
      groups: [{ id: 'billing', offsets: { orders: 'earliest' } }],
    },
  });
  // This creates __transaction_state. After the faults, a busy machine would take long enough for a second reason to be printed.
  const first = start(broker.bootstrapServers, 'produce orders -X transactional.id=first', {
    file: 'patient.properties',
  });
  expect(await first.code).toBe(0);
  const rejections = {
    Produce: 'NOT_ENOUGH_REPLICAS',
    ListOffsets: 'OFFSET_NOT_AVAILABLE',
    FindCoordinator: 'COORDINATOR_NOT_AVAILABLE',
    CreateTopics: 'NOT_CONTROLLER',
    CreatePartitions: 'NOT_CONTROLLER',
    DeleteTopics: 'NOT_CONTROLLER',
  } as const;
  const faults = await Promise.all(Object.entries(rejections).map(([api, error]) => broker.fault({ api, error })));
  const patient = ['produce orders', 'produce orders -X transactional.id=other', 'topics create later'].map((line) =>
    start(broker.bootstrapServers, line, { file: 'patient.properties' }),
  );
  const runs = startAll(broker.bootstrapServers, ['topics', 'produce', 'consume', 'groups']);
  const kafkas = start(broker.bootstrapServers, 'kafka-get-offsets --topic orders');
  await Promise.all([kafkas, ...runs].map(({ code }) => code));
  expect(kafkas.text()).toMatch(KAFKA_TEXTS);
  const rejection = Object.values(rejections).join('|');
  for (const { line, text, io } of runs) {
    expect(text(), line).not.toMatch(KAFKA_TEXTS);
    if (/^\w+ (?:$|describe)/.test(line)) continue;
    expect(io.stderr.text.replaceAll(/^.*waiting, because.*$/gm, ''), line).toMatch(new RegExp(rejection));
  }
  await until('all have said why they wait', () => patient.every(({ text }) => text() !== ''));
  for (const fault of faults) await fault.remove();
  for (const { code, io, line } of patient) {
    expect(await code, line).toBe(0);
    expect(io.stderr.text, line).toMatch(
      new RegExp(`^ottla \\w+: waiting, because the broker answers (?:${rejection}).*\\n$`),
    );
  }
});

test("a misspelled topic in a plan of kafka-consumer-groups fails with Kafka's text, or with a suggestion", async () => {
  await using broker = await startBroker({ topics: ['orders'] });
  const line = `kafka-consumer-groups --group g --reset-offsets --from-file ${join(directory, 'plan.csv')} --dry-run`;
  const [piped, watched] = [false, true].map((isWatched) => start(broker.bootstrapServers, line, { isWatched }));
  await Promise.all([piped?.code, watched?.code]);
  expect(piped?.io.stdout.text).toContain(
    'UnknownTopicOrPartitionException: Failed to fetch metadata for partition ordres-0 because metadata for topic `ordres` could not be found',
  );
  expect(watched?.text()).toContain('unknown topic "ordres". Did you mean orders?');
});
