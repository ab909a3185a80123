/**
 * Goal: a name that a client chose stays text. One name goes through every table, log and offered command: no terminal gets
 * its control characters, no line is forged, and a real shell passes it on unchanged. Every tool must be listed here.
 */

import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { Writable } from 'node:stream';
import { afterAll, beforeAll, describe, expect, test, vi } from 'vitest';
import { BufferedOutput } from '../../../../src/cli/framework/process-io.ts';
import { recordToJson } from '../../../../src/client/record-json.ts';
import { systemClock } from '../../../../src/common/base/clock.ts';
import { suggestedCommand } from '../../../../src/common/base/text/suggested-command.ts';
import { propertiesText } from '../../../../src/common/configs/properties.ts';
import {
  consumerGroupHeartbeatRequest,
  consumerGroupHeartbeatResponse,
} from '../../../../src/common/protocol/messages/68-consumer-group-heartbeat.ts';
import {
  shareGroupHeartbeatRequest,
  shareGroupHeartbeatResponse,
} from '../../../../src/common/protocol/messages/76-share-group-heartbeat.ts';
import {
  streamsGroupHeartbeatRequest,
  streamsGroupHeartbeatResponse,
} from '../../../../src/common/protocol/messages/88-streams-group-heartbeat.ts';
import type { GroupDetail } from '../../../../src/services/web-ui/api.ts';
import { produceCommandFor } from '../../../../src/services/web-ui/records/detail.ts';
import { EventReader } from '../../../services/web-ui/event-reader.ts';
import { toolNames } from '../../../support/commands.ts';
import { joinAlone } from '../../../support/joined-group.ts';
import { ottla } from '../../../support/ottla.ts';
import {
  BackgroundProcess,
  createTempDir,
  freePort,
  isInstalled,
  removeTempDir,
  repository,
  run,
  type ServedBroker,
  type ServeReady,
} from '../../../support/processes.ts';
import { connectTo, type KafkaConnection } from '../../../support/raw-client.ts';
import { RawProducer } from '../../../support/raw-transactions.ts';
import { SECURED_CONFIGS, saslPlainSettings } from '../../../support/secured-broker.ts';
import { sendUntilSuccess } from '../../../support/side-by-side.ts';
import { StreamThread, topologyOf } from '../../../support/streams.ts';
import { TestIo } from '../../../support/tool-io.ts';
import { until } from '../../../support/wait.ts';

vi.mock('chalk', async (original) => ({ default: new (await original<typeof import('chalk')>()).Chalk({ level: 1 }) }));
vi.stubEnv('FORCE_COLOR', '1');

const hostile = (kind: string): string => `-${kind}\x1b[41m\x1b]0;T\x07\x9b\u202e\r'"$(echo x)\`echo y\` \\!*\nFORGED`;
const [NAME, IDLE, CLASSIC, MODERN, SHARE, STREAMS] = ['name', 'idle', 'classic', 'modern', 'share', 'streams'].map(
  hostile,
) as [string, string, string, string, string, string];
const ESC = '\x1b';
/** ottla's own colours, and the codes with which it clears a line of progress. */
const OWN_CODES = new RegExp(`\r?${ESC}\\[(?:(?:[12]|22|3\\d)m|\\d?[GK])`, 'g');

const directory = createTempDir();
let broker: ServedBroker;
let connection: KafkaConnection;
let asBob: string[];

/** Runs a tool with the real outputs of a process. Returns all that a terminal, or a pipe, gets. */
async function shown(tool: string, words: readonly string[], { isTTY = true, stdin = '' } = {}): Promise<string> {
  let text = '';
  const screen = new Writable({
    write(chunk, _encoding, done) {
      text += chunk;
      done();
    },
  });
  const [stdout, stderr] = [0, 1].map(() => new BufferedOutput(Object.assign(screen, { isTTY }), systemClock));
  const terminal = { stdin: false, stdout: isTTY, stderr: isTTY };
  const calledAs = tool.startsWith('kafka-') ? tool : `ottla ${tool}`;
  const io = Object.assign(new TestIo(stdin), { stdout, stderr, terminal, calledAs, columns: 2000 });
  const hasAddress = words.includes('--bootstrap-server') || tool === 'kafka-dump-log';
  await ottla([tool, ...(hasAddress ? [] : ['--bootstrap-server', broker.bootstrap]), ...words], { io });
  await Promise.all([io.stdout.drained(), io.stderr.drained()]);
  return text;
}

function expectOnlyText(text: string): void {
  expect(text.replace(OWN_CODES, '')).not.toMatch(/[^\P{Cc}\t\n]|[\u202a-\u202e\u2066-\u2069]/u);
  expect(text).not.toMatch(/^\s*FORGED/m);
  expect(text, 'the name is shown').toMatch(/\\(?:x|u00)1b\[41m/);
  expect(text, 'own colours are not escaped').not.toMatch(/\\x1b\[(?:[12]|3\d)m/);
}

/** The input and the arguments that the tool of a pasted line gets. */
async function pasted(line: string, shell = 'bash'): Promise<{ stdin: string; words: string[] }> {
  const stub = line.replace(/(^|\| )\S*(?:ottla|kafka-[a-z-]+) /, '$1show ');
  const { stdout, stderr } = await run(shell, ['-c', `show() { cat; printf '\\0%s' "$@"; }; ${stub}`], { input: '' });
  expect(stderr).toBe('');
  const [stdin = '', ...words] = stdout.split('\0');
  return { stdin, words };
}

const joined = (answer: Promise<unknown>) => expect(answer).resolves.toMatchObject({ errorCode: 0 });

beforeAll(async () => {
  const port = await freePort();
  const settings = {
    ...SECURED_CONFIGS,
    listeners: `PLAINTEXT://localhost:0,LOGIN://localhost:${port}`,
    'group.initial.rebalance.delay.ms': '0',
    ...Object.fromEntries(
      ['consumer', 'share', 'streams'].flatMap((kind) =>
        ['session', 'max.session'].map((name) => [`group.${kind}.${name}.timeout.ms`, '900000']),
      ),
    ),
    'offsets.topic.num.partitions': '1',
    'share.coordinator.state.topic.num.partitions': '1',
    'transaction.state.log.num.partitions': '1',
  };
  writeFileSync(join(directory, 'server.properties'), propertiesText(settings));
  writeFileSync(join(directory, 'bob.properties'), propertiesText(saslPlainSettings('bob')));
  asBob = ['--bootstrap-server', `localhost:${port}`, '--command-config', join(directory, 'bob.properties')];
  const options = [
    '--ephemeral',
    '--verbose',
    '--output',
    'json',
    '--topic',
    't',
    '--config',
    join(directory, 'server.properties'),
  ];
  const node = new BackgroundProcess(process.execPath, [join(repository, 'bin/ottla'), 'serve', ...options]);
  const ready = JSON.parse((await node.untilPrinted(/\{.*"ready".*\}/))[0]) as ServeReady;
  broker = { process: node, ready, bootstrap: ready.bootstrapServers, stop: () => node.stop() };
  const at = broker.bootstrap;
  connection = await connectTo(at);
  connection.clientId = NAME;
  await joinAlone(connection, { groupId: CLASSIC, protocolType: 'consumer', protocol: NAME, groupInstanceId: NAME });
  await joinAlone(connection, { groupId: 'odd', protocolType: NAME });
  const member = { memberId: NAME, memberEpoch: 0, rackId: NAME, subscribedTopicNames: ['t', NAME] };
  await joined(
    connection.send(consumerGroupHeartbeatRequest, consumerGroupHeartbeatResponse, 1, {
      ...member,
      groupId: MODERN,
      instanceId: NAME,
      rebalanceTimeoutMs: 300_000,
      topicPartitions: [],
    }),
  );
  await joined(
    connection.send(shareGroupHeartbeatRequest, shareGroupHeartbeatResponse, 1, {
      ...member,
      memberId: NAME.slice(0, 20),
      groupId: SHARE,
    }),
  );
  const thread = new StreamThread(STREAMS, NAME, topologyOf({ subtopologyId: NAME, sourceTopics: ['t'] }), {
    rackId: NAME,
    clientTags: [{ key: NAME, value: NAME }],
  });
  await joined(connection.send(streamsGroupHeartbeatRequest, streamsGroupHeartbeatResponse, 0, thread.request()));
  const topics = [{ name: 't', partitions: [{ partitionIndex: 0, committedOffset: 99 }] }];
  await sendUntilSuccess(at, [8, 8, { groupId: IDLE, generationIdOrMemberEpoch: -1, topics }]);
  await shown('produce', ['t', '--input', 'json'], {
    stdin: JSON.stringify({ key: NAME, value: NAME.replace('\n', ''), headers: { [NAME]: NAME } }),
  });
  await (await RawProducer.start(at, NAME)).untilWritten('t', 'open');
  const alter = (...words: string[]) => shown('kafka-configs', ['--alter', ...words]);
  await alter('--entity-type', 'clients', `--entity-name=${NAME}`, '--add-config', 'producer_byte_rate=9');
  await alter('--entity-type', 'groups', `--entity-name=${IDLE}`, '--add-config', 'consumer.session.timeout.ms=50000');
  await alter('--entity-type', 'users', `--entity-name=${NAME}`, '--add-config', 'SCRAM-SHA-512=[password=p]');
  await sendUntilSuccess(at, [
    44,
    1,
    { resources: [{ resourceType: 4, resourceName: '', configs: [{ name: 'own.note', value: NAME }] }] },
  ]);
  await shown('kafka-client-metrics', ['--alter', `--name=${NAME}`, '--metrics', NAME]);
  await shown('kafka-acls', ['--add', '--allow-principal', `User:${NAME}`, '--operation', 'Read', `--group=${NAME}`]);
  await shown('kafka-delegation-tokens', [
    ...asBob,
    '--create',
    '--max-life-time-period',
    '-1',
    '--renewer-principal',
    `User:${NAME}`,
  ]);
  const subject = `http://${at}/subjects/${encodeURIComponent(NAME)}/versions`;
  await fetch(subject, { method: 'POST', body: JSON.stringify({ schema: '"string"' }) });
});

afterAll(async () => {
  connection?.close();
  await broker?.stop();
  removeTempDir(directory);
  vi.unstubAllEnvs();
});

const VIEWS = ['', '--members --verbose', '--state --verbose'].map((view) => `--describe --all-groups ${view}`.trim());
const RESET = '--reset-offsets --to-earliest --dry-run';
const OF_TOPICS = 'it prints only names of topics and brokers, which have no such characters, and what the user typed';
const PAYLOADS = "it passes payloads on byte for byte, like Kafka's";
const NODES = 'it starts or asks nodes, whose log is that of serve';

/** The command lines of each tool that show a foreign name, or the reason why there is none. $NAME is a name from above. */
const TOOLS: Readonly<Record<string, readonly string[] | string>> = {
  'kafka-acls': ['--list', '--list --output json'],
  'kafka-client-metrics': ['--list', '--describe'],
  'kafka-configs': ['clients', 'users', 'groups', 'client-metrics'].map((type) => `--describe --entity-type ${type}`),
  'kafka-consumer-groups': [
    '--list',
    '--list --output json',
    ...VIEWS,
    `${RESET} --all-groups --topic t`,
    '--delete --group=$CLASSIC',
    '--describe --group odd',
  ],
  'kafka-delegation-tokens': ['$BOB --describe'],
  'kafka-dump-log': ['--files $LOG --print-data-log'],
  'kafka-groups': ['--list'],
  'kafka-share-groups': [
    '--list',
    '--list --state',
    ...VIEWS,
    '--delete --all-groups',
    `${RESET} --group=$SHARE --topic t`,
  ],
  'kafka-streams-groups': [
    '--list',
    '--list --state',
    ...VIEWS,
    '--delete --all-groups',
    `${RESET} --all-groups --input-topic t`,
    '--describe --all-groups --topology',
  ],
  'kafka-streams-application-reset': ['--application-id=$CLASSIC --dry-run'],
  'kafka-transactions': ['list', 'describe --transactional-id=$NAME'],
  tail: ['t'],
  consume: ['t --max 1', 't --max 1 --output json'],
  doctor: ['', '--output json'],
  topics: ['', 'describe t'],
  acls: ['', '--json', 'delete --all --dry-run'],
  users: ['', '--json'],
  configs: ['set consumer.session.timeout.ms=50000 --group=$IDLE'],
  brokers: OF_TOPICS,
  groups: [
    '',
    '--output json',
    '-- $CLASSIC $SHARE $IDLE',
    'delete -- $CLASSIC',
    'reset --to start --dry-run -- $IDLE',
    'reset --shift-by 1 --dry-run -t t -- $CLASSIC',
  ],
  wait: ['--group=$IDLE --members 0', '--group=$CLASSIC --members 9 --timeout 1ms', '--topic t --output json'],
  schemas: 'the registry of a broker takes no such subject; its own tests have a registry that does',
  clear: 'it prints no names',
  seed: 'it prints only numbers, and escapes the names in errors as all commands for tests do',
  fault: ['add --client-id=$NAME --group=$CLASSIC', 'list', 'remove 1'],
  requests: ['--last 500'],
  force: ['expire-member --client-id=nobody -- $CLASSIC', 'expire-locks -- $CLASSIC'],
  completion: 'it offers only plain names; see its own tests',
  profile: 'it asks no broker, and takes only plain names',
  serve: 'its log is checked below',
  ui: 'the commands of the page are checked below',
  ...reason(PAYLOADS, 'avro-console-consumer protobuf-console-consumer json-schema-console-consumer'),
  ...reason(PAYLOADS, 'avro-console-producer protobuf-console-producer json-schema-console-producer'),
  ...reason(PAYLOADS, 'console-consumer console-producer console-share-consumer'),
  ...reason('it prints JSON, one event a line', 'verifiable-consumer verifiable-producer verifiable-share-consumer'),
  ...reason(NODES, 'server-start server-stop'),
  ...reason('it runs another tool', 'run-class preferred-replica-election'),
  'zookeeper-shell': OF_TOPICS,
  'zookeeper-server-start': NODES,
  'zookeeper-server-stop': NODES,
  cluster: NODES,
  compose: NODES,
  exec: NODES,
  ps: NODES,
  start: NODES,
  stop: NODES,
  restart: NODES,
  status: NODES,
  purge: NODES,
  logs: 'it prints the log of serve',
  ready: NODES,
  produce: OF_TOPICS,
  ...reason(
    OF_TOPICS,
    'broker-api-versions cluster consumer-perf-test delete-records e2e-latency features get-offsets',
  ),
  ...reason(OF_TOPICS, 'leader-election log-dirs metadata-quorum producer-perf-test reassign-partitions'),
  ...reason(OF_TOPICS, 'replica-verification share-consumer-perf-test storage topics'),
};

function reason(text: string, tools: string): Record<string, string> {
  return Object.fromEntries(tools.split(' ').map((tool) => [`kafka-${tool}`, text]));
}

function wordsOf(line: string): string[] {
  const LOG = join(broker.ready.dataDir, 't-0', '00000000000000000000.log');
  const values: Record<string, string> = { NAME, IDLE, CLASSIC, SHARE, LOG };
  return (line.match(/\S+/g) ?? []).flatMap((word) =>
    word === '$BOB' ? asBob : word.replace(/\$(\w+)/, (_, name) => values[name] ?? ''),
  );
}

test('every tool is listed', () => {
  expect(Object.keys(TOOLS).sort()).toEqual(toolNames());
});

test.each(
  Object.entries(TOOLS).flatMap(([tool, lines]) =>
    typeof lines === 'string' ? [] : lines.map((line) => [tool, line] as const),
  ),
)('at a terminal, %s %s prints names only as text', async (tool, line) =>
  expectOnlyText(await shown(tool, wordsOf(line))),
);

test('JSON at a terminal keeps its meaning, and a pipe gets the text of Kafka', async () => {
  expect(JSON.parse(await shown('kafka-consumer-groups', ['--list', '--output', 'json']))).toContainEqual(
    expect.objectContaining({ group: IDLE }),
  );
  expect(await shown('kafka-consumer-groups', ['--list'], { isTTY: false })).toContain(`${IDLE}\n`);
});

test('an exported plan has no formula, and resets the same group', async () => {
  const reset = ['--reset-offsets', `--group=${IDLE}`, '--group=other', '--dry-run'];
  const csv = await shown('kafka-consumer-groups', [...reset, '--topic', 't', '--to-offset', '1', '--export'], {
    isTTY: false,
  });
  expect(csv).toContain(`"'${IDLE.replace('"', '""')}",t,0,1`);
  writeFileSync(join(directory, 'plan.csv'), csv);
  const plan = await shown('kafka-consumer-groups', [
    ...reset,
    '--from-file',
    join(directory, 'plan.csv'),
    '--output',
    'json',
  ]);
  expect(JSON.parse(plan)).toContainEqual({ group: IDLE, topic: 't', partition: 0, offset: 1 });
});

describe.runIf(isInstalled('bash'))('a suggested command keeps the name', () => {
  test.each(
    [
      ['doctor', '--group=$IDLE', `--group=${IDLE}`],
      ['kafka-consumer-groups', '--describe --group=$IDLE', `--group=${IDLE}`],
      ['kafka-consumer-groups', '--describe --group=$SHARE', `--group=${SHARE}`],
      ['kafka-consumer-groups', '$BOB --describe --group=$IDLE', `--group=${IDLE}`],
      ['kafka-transactions', '$BOB describe --transactional-id=$NAME', `--transactional-id=${NAME}`],
      ['kafka-transactions', 'abort --topic t --partition 0 --start-offset 1', `--transactionalId=${NAME}`],
      [
        'kafka-configs',
        '--alter --entity-type users --entity-name=$NAME --add-config SCRAM-SHA-256=[password=q]',
        `--entity-name=${NAME}`,
      ],
      ['consume', 't --group=$SHARE', `--group=${SHARE}`],
    ].map(([tool = '', line = '', word = '']) => ({ tool, line, word })),
  )('$tool $line', async ({ tool, line, word }) => {
    const text = await shown(tool, wordsOf(line));
    expectOnlyText(text);
    const command =
      /(?:^ *|group: )(\S*(?:ottla|kafka-[a-z-]+) [\w-]+ .*)$/m.exec(text)?.[1] ?? `no command in ${text}`;
    expect((await pasted(command)).words).toContain(word);
  });

  test('the web UI, for a group', async () => {
    const events = await EventReader.open(`http://${broker.bootstrap}/_/groups/${encodeURIComponent(SHARE)}/live`);
    const { describeCommand } = await events.next<GroupDetail>('group').finally(() => events.close());
    expect((await pasted(describeCommand)).words).toEqual([
      'groups',
      'describe',
      `--group=${SHARE}`,
      '-b',
      broker.bootstrap,
    ]);
  });

  test.each([
    ['control characters', NAME, 'h', 'v'],
    ['them in the name of a header', 'v', NAME, 'v'],
    ['a null header', 'v', 'h', null],
  ])('the web UI, for a record with %s', async (_, value, key, header) => {
    const headers = [{ key, value: header === null ? null : Buffer.from(header) }];
    const record = {
      topic: '-t',
      partition: 0,
      offset: 0,
      timestampMs: 1,
      timestampType: 'CreateTime' as const,
      key: null,
      value: Buffer.from(value),
      headers,
    };
    const command = produceCommandFor(record, 'ottla', '--bootstrap-server b:1');
    expect(command).not.toMatch(/[\p{Cc}\u202e]/u);
    expect(JSON.parse((await pasted(command)).stdin)).toEqual(JSON.parse(recordToJson(record)));
  });

  test.each(['bash', 'zsh', 'dash'].filter(isInstalled))('other odd names in %s', async (shell) => {
    const plain = ['=ls', '~', 'a b', "a\\'; echo x; '", 'a\\', '{a,b}', '#', '$x', 'é🦦', '--execute', '!!'];
    const names = shell === 'dash' ? plain : [...plain, NAME, 'a\n', '\x01b'];
    const { words } = await pasted(
      suggestedCommand(
        'ottla',
        names.flatMap((name) => ['--group', name]),
        'sh',
      ),
      shell,
    );
    expect(words).toEqual(names.flatMap((name) => (name.startsWith('-') ? `--group=${name}` : ['--group', name])));
  });
});

test.each([
  ['sh', ['--group', 'a\0b']],
  ['sh', ['--allow-principal', 'User:*']],
  ['sh', ['--allow-principal', 'User:a', '--group', 'other ']],
  ['cmd', ['--group', '%PATH%']],
  ['cmd', ['--group', 'a\nb']],
  ['powershell', ['--group', 'a&b']],
] as const)('no command is suggested where it would mean another name: %s %j', (shell, words) => {
  expect(suggestedCommand('ottla', words, shell)).toBe('# no command can carry this name');
});

test('the log of the broker has one line for each entry', async () => {
  await until('the groups are logged', () => broker.process.stderr.includes('-idle'));
  expectOnlyText(broker.process.stderr);
  expect(
    broker.process.stderr
      .trimEnd()
      .split('\n')
      .filter((line) => !line.startsWith('ottla: ')),
  ).toEqual([]);
});
