/**
 * Goal: whatever a broker does or fails to do, each tool that talks to it ends soon after a signal and when its own
 * time limit expires. The tests run real processes of the built package, several at a time. Each tool meets each state
 * of the broker, and each state meets each signal. OTTLA_FULL=1 runs every combination.
 */

import { writeFileSync } from 'node:fs';
import { connect, createServer, type Socket } from 'node:net';
import { join } from 'node:path';
import { createServer as createTlsServer } from 'node:tls';
import { afterAll, afterEach, beforeAll, describe, expect, test } from 'vitest';
import { testCertificate, testKey } from '../../../client/certificate.ts';
import { IS_FULL_RUN } from '../../../support/full-run.ts';
import {
  BackgroundProcess,
  createTempDir,
  freePort,
  removeTempDir,
  repository,
  run as runProcess,
  type ServedBroker,
  serve,
} from '../../../support/processes.ts';
import { until } from '../../../support/wait.ts';

const SIGNALS = ['SIGINT', 'SIGTERM', 'SIGHUP'] as const;
const ENDINGS = [...SIGNALS, 'its own limit'] as const;
type Ending = (typeof ENDINGS)[number];
const EXIT_CODE_OF = { SIGINT: 130, SIGTERM: 143, SIGHUP: 129 };

/**
 * Less than the 30 s after which a request fails anyway. Tools end within two seconds, which
 * `test/cli/framework/process-io.test.ts` checks with a simulated clock.
 */
const END_MS = 20_000;
/** The time limit given to the tools, and the time they may need in addition to start and to close. */
const LIMIT_MS = 2000;
const LIMIT_SLACK_MS = 20_000;
const PROCESSES_AT_A_TIME = 8;
const LONG_MS = 280_000;

const directory = createTempDir();
const brokers: ServedBroker[] = [];
const tools: BackgroundProcess[] = [];

/** Starts a broker with a topic `t` that has one record. */
async function startBroker(): Promise<ServedBroker> {
  const broker = await serve(['--topic', 't:1']);
  brokers.push(broker);
  const producer = [join(repository, 'bin/kafka-console-producer'), '--bootstrap-server', broker.bootstrap];
  await runProcess(process.execPath, [...producer, '--topic', 't'], { input: 'first\n' });
  return broker;
}

let healthy: ServedBroker;
beforeAll(async () => {
  healthy = await startBroker();
});
afterEach(() => {
  for (const tool of tools.splice(0)) tool.child.kill('SIGKILL');
});
afterAll(async () => {
  // A frozen process reacts to SIGKILL only.
  await Promise.all(brokers.map((broker) => broker.stop('SIGKILL')));
  removeTempDir(directory);
});

function file(name: string, text: string): string {
  const path = join(directory, name);
  writeFileSync(path, text);
  return path;
}

const deletions = file('deletions.json', '{"partitions":[{"topic":"t","partition":0,"offset":1}],"version":1}');
const limits = file('limits.properties', `default.api.timeout.ms=${LIMIT_MS}\nrequest.timeout.ms=${LIMIT_MS / 2}\n`);

interface Case {
  readonly tool: string;
  readonly args: readonly string[];
  /** Returns options that limit the running time. Tools without such options are ended by signals only. */
  readonly limit?: (limitMs: number) => readonly string[];
  /** Text typed at the start; stdin stays open. */
  readonly input?: string;
  /** Output that shows that the tool is doing its long-running work; tools that do one thing and end have none. */
  readonly works?: RegExp;
  readonly addressOption?: string;
}

const admin = (tool: string, ...args: string[]): Case => ({ tool, args, limit: () => ['--command-config', limits] });

/** Each tool that talks to a broker, with arguments that take it as far as possible. */
const CASES: readonly Case[] = [
  admin('kafka-acls', '--list'),
  admin('kafka-broker-api-versions'),
  admin('kafka-client-metrics', '--describe'),
  { tool: 'kafka-cluster', args: ['cluster-id'], limit: () => ['--command-config', limits] },
  admin('kafka-configs', '--describe', '--entity-type', 'topics'),
  admin('kafka-consumer-groups', '--list'),
  admin('kafka-delete-records', '--offset-json-file', deletions),
  admin('kafka-features', 'describe'),
  admin('kafka-get-offsets', '--topic', 't'),
  admin('kafka-groups', '--list'),
  admin('kafka-streams-groups', '--list'),
  admin('kafka-streams-application-reset', '--application-id', 'app'),
  admin('kafka-leader-election', '--election-type', 'preferred', '--all-topic-partitions'),
  admin('kafka-log-dirs', '--describe'),
  admin('kafka-metadata-quorum', 'describe', '--status'),
  admin('kafka-reassign-partitions', '--list'),
  admin('kafka-share-groups', '--list'),
  admin('kafka-topics', '--list'),
  admin('kafka-transactions', 'list'),
  {
    tool: 'kafka-replica-verification',
    args: ['--time', '-2', '--report-interval-ms', '100'],
    addressOption: '--broker-list',
    works: /max lag is/,
  },
  {
    tool: 'kafka-console-consumer',
    args: ['--topic', 't', '--from-beginning'],
    limit: (ms) => ['--timeout-ms', String(ms)],
    works: /first/,
  },
  {
    tool: 'kafka-console-consumer',
    args: ['--topic', 't', '--from-beginning', '--group', 'classic'],
    limit: (ms) => ['--timeout-ms', String(ms)],
    works: /first/,
  },
  {
    tool: 'kafka-console-consumer',
    args: ['--topic', 't', '--from-beginning', '--group', 'new', '--command-property', 'group.protocol=consumer'],
    limit: (ms) => ['--timeout-ms', String(ms)],
    works: /first/,
  },
  {
    tool: 'kafka-console-consumer',
    args: ['--topic', 't', '--partition', '0', '--offset', 'earliest'],
    limit: (ms) => ['--timeout-ms', String(ms)],
    works: /first/,
  },
  { tool: 'kafka-console-producer', args: ['--topic', 't'], input: 'a line\n' },
  {
    tool: 'kafka-consumer-perf-test',
    args: ['--topic', 't', '--num-records', '1000000'],
    limit: (ms) => ['--timeout', String(ms)],
  },
  {
    tool: 'kafka-e2e-latency',
    args: ['--topic', 't', ...'--num-records 10000000 --producer-acks 1 --record-size 10'.split(' ')],
  },
  {
    tool: 'kafka-producer-perf-test',
    args: [
      '--topic',
      't',
      ...'--num-records 1000000 --record-size 10 --throughput 100 --reporting-interval 100'.split(' '),
    ],
    works: /records sent/,
  },
  {
    tool: 'kafka-producer-perf-test',
    args: '--topic t --num-records 1000000 --record-size 10 --throughput 100 --transaction-duration-ms 50'.split(' '),
    limit: (ms) => ['--command-property', `max.block.ms=${ms}`],
  },
  {
    tool: 'kafka-console-share-consumer',
    args: ['--topic', 't'],
    limit: (ms) => ['--timeout-ms', String(ms)],
    works: /^\d+$/m,
  },
  {
    tool: 'kafka-share-consumer-perf-test',
    args: '--topic t --num-records 1000000 --threads 2 --show-detailed-stats --reporting-interval 1'.split(' '),
    limit: (ms) => ['--timeout', String(ms)],
    works: /for share consumer/,
  },
  {
    tool: 'kafka-verifiable-share-consumer',
    args: '--topic t --group-id shared --offset-reset-strategy earliest --acknowledgement-mode sync'.split(' '),
    works: /offsets_acknowledged/,
  },
  {
    tool: 'kafka-verifiable-consumer',
    args: ['--topic', 't', '--group-id', 'verifiable'],
    works: /partitions_assigned/,
  },
  { tool: 'kafka-verifiable-producer', args: ['--topic', 't', '--throughput', '10'], works: /producer_send_success/ },
];

interface Run {
  readonly name: string;
  readonly process: BackgroundProcess;
  /** The time from which the tool's own limit is counted. */
  readonly fromMs: number;
  readonly limitMs: number;
}

function start(one: Case, address: string, ending: Ending, limitMs = LIMIT_MS): Run {
  const { tool, args, limit, addressOption = '--bootstrap-server' } = one;
  const limited = ending === 'its own limit' ? (limit?.(limitMs) ?? []) : [];
  const verb = args[0]?.startsWith('-') === false && tool === 'kafka-cluster' ? args : [];
  const rest = verb.length > 0 ? [] : args;
  const all = [join(repository, 'bin', tool), ...verb, addressOption, address, ...limited, ...rest];
  const process = new BackgroundProcess(globalThis.process.execPath, all);
  tools.push(process);
  if (one.input !== undefined) process.child.stdin.write(one.input);
  return { name: `${tool} ${args.join(' ')}, ${ending}`, process, fromMs: performance.now(), limitMs };
}

/** Ends a tool in the given way; resolves to error messages, or to an empty list. */
async function end({ name, process, fromMs: beganMs, limitMs }: Run, ending: Ending): Promise<string[]> {
  const isOwnLimit = ending === 'its own limit';
  const fromMs = isOwnLimit ? beganMs : performance.now();
  // Some tools end before the signal, for example when the address belongs to another kind of server.
  const wasOver = process.exit !== undefined;
  if (!isOwnLimit) process.child.kill(ending);
  const allowedMs = isOwnLimit ? limitMs + LIMIT_SLACK_MS : END_MS;
  try {
    await until('it ends', () => process.exit, Math.max(0, fromMs + allowedMs - performance.now()));
  } catch {
    process.child.kill('SIGKILL');
    return [`${name}: still there after ${allowedMs} ms; it said: ${process.stderr.slice(-300)}`];
  }
  if (isOwnLimit || wasOver) return [];
  const { code, signal } = process.exit ?? {};
  // Kafka's consumers exit with 0 when they fail, and they may have failed just before the signal.
  const hasFailed = code === 0 && /terminating (share )?consumer process/.test(process.stderr);
  const isRight = signal === ending || code === EXIT_CODE_OF[ending] || code === 1 || hasFailed;
  return isRight ? [] : [`${name}: ended with ${code} ${signal}`];
}

/** Over all rounds, each tool is ended in every way; within a round, neighbouring tools end in different ways. */
const ROUNDS = IS_FULL_RUN ? ENDINGS.map((_, round) => round) : [0];

function endingOf(one: Case, index: number, round: number): Ending {
  const ending = ENDINGS[(index + round) % ENDINGS.length] ?? 'SIGINT';
  return ending === 'its own limit' && one.limit === undefined ? 'SIGINT' : ending;
}

async function inParallel<T>(items: readonly T[], act: (item: T) => Promise<string[]>): Promise<string[]> {
  const offenders: string[] = [];
  const left = [...items];
  const worker = async (): Promise<void> => {
    for (let item = left.shift(); item !== undefined; item = left.shift()) offenders.push(...(await act(item)));
  };
  await Promise.all(Array.from({ length: PROCESSES_AT_A_TIME }, worker));
  return offenders;
}

/** An address that is given to a tool as its broker. */
interface Place {
  readonly address: string;
  /** Tells whether the tool has reached the address. */
  readonly isMet: (process: BackgroundProcess) => boolean;
  readonly close: () => void;
}

/** Listens on a free port and calls `onConnection` for each connection. */
async function placeWith(onConnection: (socket: Socket) => void, isSecure = false): Promise<Place> {
  const sockets = new Set<Socket>();
  let isMet = false;
  const seen = (socket: Socket): void => {
    isMet = true;
    sockets.add(socket);
    socket.on('error', () => {});
    onConnection(socket);
  };
  const server = isSecure ? createTlsServer({ cert: testCertificate, key: testKey }) : createServer(seen);
  if (isSecure) server.on('connection', seen).on('tlsClientError', () => {});
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  const bound = server.address();
  const port = typeof bound === 'object' ? bound?.port : undefined;
  return {
    address: `127.0.0.1:${port}`,
    isMet: () => isMet,
    close: () => {
      for (const socket of sockets) socket.destroy();
      server.close();
    },
  };
}

const PLACES: Readonly<Record<string, () => Promise<Place>>> = {
  'is not there': async () => ({
    address: `127.0.0.1:${await freePort()}`,
    isMet: ({ stderr }) => /could not be established/.test(stderr),
    close: () => {},
  }),
  'accepts and never answers': () => placeWith(() => {}),
  'is a TLS port': () => placeWith(() => {}, true),
  'is an HTTP port': () =>
    placeWith((socket) =>
      socket.once('data', () => socket.end('HTTP/1.1 400 Bad Request\r\nConnection: close\r\n\r\n')),
    ),
  'closes each connection': () => placeWith((socket) => socket.once('data', () => socket.destroy())),
  'falls silent after its first answer': () => untilFirstAnswer(() => {}),
  'is gone after its first answer': () => untilFirstAnswer((place) => place.close()),
};

/** Forwards requests to a real broker until the first response, then calls `then`. */
async function untilFirstAnswer(then: (place: Place) => void): Promise<Place> {
  let hasAnswered = false;
  const place = await placeWith((socket) => {
    if (hasAnswered) return;
    const [host = '', port] = healthy.bootstrap.split(':');
    const broker = connect(Number(port), host);
    broker.on('error', () => {});
    socket.on('data', (chunk) => broker.write(chunk)).on('close', () => broker.destroy());
    broker.once('data', (answer) => {
      hasAnswered = true;
      broker.destroy();
      socket.removeAllListeners('data').write(answer, () => then(place));
    });
  });
  return { ...place, isMet: () => hasAnswered };
}

/**
 * Some of Kafka's tools, such as kafka-delete-records, print a failure and exit with 0. They can do so just before the signal
 * arrives. This runs the tool again without a signal, to see whether that is how it ends at such an address.
 */
async function exitsWithZeroAlone(one: Case, open: () => Promise<Place>): Promise<boolean> {
  const place = await open();
  const { process } = start(one, place.address, 'SIGINT');
  const exit = await until('it ends', () => process.exit, END_MS).catch(() => undefined);
  process.child.kill('SIGKILL');
  place.close();
  return exit?.code === 0;
}

describe.each(Object.entries(PLACES))('a broker that %s', (_, open) => {
  test('every tool ends in time', { timeout: LONG_MS }, async () => {
    const runs = ROUNDS.flatMap((round) => CASES.map((one, i) => ({ one, ending: endingOf(one, i, round) })));
    const offenders = await inParallel(runs, async ({ one, ending }) => {
      const place = await open();
      const run = start(one, place.address, ending);
      try {
        await until(`${run.name} comes to it`, () => place.isMet(run.process) || run.process.exit !== undefined);
        const wrong = await end({ ...run, fromMs: performance.now() }, ending);
        const wasFaster = wrong.length > 0 && run.process.exit?.code === 0 && (await exitsWithZeroAlone(one, open));
        return wasFaster ? [] : wrong;
      } finally {
        place.close();
      }
    });
    expect(offenders).toEqual([]);
  });
});

const FAULTS: Readonly<Record<string, (broker: ServedBroker) => unknown>> = {
  freezes: ({ process }) => process.child.kill('SIGSTOP'),
  dies: (broker) => broker.stop('SIGKILL'),
  'loses the topic': async ({ bootstrap }) => {
    const topics = [join(repository, 'bin/kafka-topics'), '--bootstrap-server', bootstrap];
    const { code, stderr } = await runProcess(process.execPath, [...topics, '--delete', '--topic', 't']);
    if (code !== 0) throw new Error(`the topic cannot be deleted: ${stderr}`);
  },
};

/** Tools that run until they are ended. The first one sends records, so that the others do not run out of them. */
const WORKING = CASES.flatMap((one) => (one.works === undefined ? [] : [{ ...one, works: one.works }])).reverse();
const WORKING_LIMIT_MS = 10_000;

/** Two signals within a shorter time count as one Ctrl-C, because npm passes the signal on a second time. */
const SECOND_SIGNAL_MS = 300;

test('the second signal ends a consumer at once while the broker is frozen', { timeout: LONG_MS }, async () => {
  const broker = await startBroker();
  const one = WORKING.find(({ args }) => args.includes('classic'));
  if (one === undefined) throw new Error('no case has a group');
  const { process } = start(one, broker.bootstrap, 'SIGINT');
  await process.untilPrinted(one.works);
  broker.process.child.kill('SIGSTOP');
  process.child.kill('SIGINT');
  await new Promise((resolve) => setTimeout(resolve, SECOND_SIGNAL_MS));
  expect(process.exit).toBeUndefined();
  // The timers that the first signal has started would end the tool with the code of that signal.
  expect(await process.stop('SIGTERM')).toMatchObject({ code: EXIT_CODE_OF.SIGTERM });
});

describe.each(Object.entries(FAULTS))('a broker that %s while tools work with it', (_, happen) => {
  test.each(ROUNDS)('every tool ends in time (round %d)', { timeout: LONG_MS }, async (round) => {
    const broker = await startBroker();
    const runs: { ending: Ending; run: Run }[] = [];
    // One after another: on a busy machine, a tool's own limit could expire while all the others start.
    for (const [i, one] of WORKING.entries()) {
      const ending = endingOf(one, i, round);
      const run = start(one, broker.bootstrap, ending, WORKING_LIMIT_MS);
      await run.process.untilPrinted(one.works, 60_000);
      runs.push({ ending, run });
    }
    await happen(broker);
    const fromMs = performance.now();
    const offenders = await Promise.all(runs.map(({ run, ending }) => end({ ...run, fromMs }, ending)));
    expect(offenders.flat()).toEqual([]);
  });
});
