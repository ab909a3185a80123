/**
 * Runs the conformance kit: a script that replays recorded command lines of Apache Kafka's tools and compares the
 * output.
 */
import { once } from 'node:events';
import { mkdirSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { type AddressInfo, createServer, type Server } from 'node:net';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { vi } from 'vitest';
import type { CapturedOutput } from './captured-output.ts';
import { IS_FULL_RUN } from './full-run.ts';
import { runInProcess } from './in-process.ts';
import { apacheKafka, repository, run } from './processes.ts';
import { untilMetadataPropagated } from './settled.ts';
import { startStreamsFixtures } from './streams-fixtures.ts';

/** The result of a set of cases. */
export interface KitResult {
  readonly failed: readonly string[];
  readonly passed: number;
  /** The output of each failed case. */
  readonly reports: ReadonlyMap<string, string>;
  /** The end of the output. */
  readonly output: string;
}

export interface KitRun {
  /** The tools to test: a directory, or a command that takes the name of a tool. */
  readonly tools: string;
  readonly bootstrap: string;
  /** The broker's data directory. Without it, cases that read the directory are skipped. */
  readonly dataDir?: string;
  /** `host:port,...` of the brokers whose metadata may lag. The kit waits for them after each change. */
  readonly laggingBrokers?: string;
  /** The names of the cases to run. */
  readonly only: readonly string[];
  /** Case files to run instead of the kit's. */
  readonly cases?: string;
  /** The factor by which the kit waits longer than usual. */
  readonly slow?: number;
}

const conformanceKit = join(repository, 'test/e2e/conformance/conformance');
/** All cases are recorded from Apache Kafka's tools on Apache Kafka. */
const CASES = join(repository, 'test/e2e/conformance/cases');
const KIT_TIMEOUT_MS = 3_000_000;

/** Starts the server for the kit's `--settle` option. It closes each connection once the brokers have caught up. */
async function startSettleServer(brokers: string): Promise<Server> {
  const server = createServer((socket) => {
    socket.on('error', () => {});
    untilMetadataPropagated(brokers).then(
      () => socket.end(),
      (error: unknown) => socket.end(String(error)),
    );
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  return server;
}

/** Starts the server for the kit's `--tool-server` option. A request is a line of JSON, and bytes are hexadecimal. */
async function startToolServer(): Promise<Server> {
  // The kit gives its own processes this time zone.
  vi.stubEnv('TZ', 'UTC');
  const hex = ({ chunks }: CapturedOutput): string => Buffer.concat(chunks).toString('hex');
  const server = createServer(async (socket) => {
    const [line] = await once(createInterface(socket), 'line');
    const { words, cwd, stdin, seconds } = JSON.parse(line);
    const options = { cwd, input: Buffer.from(stdin, 'hex'), timeoutMs: seconds * 1000 };
    const response = await runInProcess(words[0], words.slice(1), options).then(
      ({ code, stdout, stderr }) => ({ code, stdout: hex(stdout), stderr: hex(stderr) }),
      (error: unknown) => ({ code: String(error), stdout: '', stderr: '' }),
    );
    socket.end(JSON.stringify(response));
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  return server;
}

export async function runKit(kit: KitRun): Promise<KitResult> {
  const { tools, bootstrap, dataDir, laggingBrokers, only, cases, slow = 1 } = kit;
  const args = ['check', '--tools', tools, '--bootstrap', bootstrap, '--slow', String(slow)];
  // Our tools mostly wait, for groups and for timeouts. Those of Apache Kafka need both cores.
  if (tools !== apacheKafka) args.push('--jobs', '3');
  if (dataDir !== undefined) args.push('--set', `DATA_DIR=${dataDir}`);
  // A glob matches whole names; a plain text would also choose longer ones.
  args.push(...only.flatMap((name) => ['--only', name.replace('/', '[/]')]), cases ?? CASES);
  const needsGroups = only.some((name) => name.startsWith('streams/'));
  const stopGroups = needsGroups ? await startStreamsFixtures(bootstrap) : undefined;
  const settleServer = laggingBrokers === undefined ? undefined : await startSettleServer(laggingBrokers);
  if (settleServer !== undefined) args.push('--settle', String((settleServer.address() as AddressInfo).port));
  const toolServer = IS_FULL_RUN || tools === apacheKafka ? undefined : await startToolServer();
  if (toolServer !== undefined) args.push('--tool-server', String((toolServer.address() as AddressInfo).port));
  const { stdout } = await run(conformanceKit, args, { timeoutMs: KIT_TIMEOUT_MS })
    .finally(() => settleServer?.close())
    .finally(() => toolServer?.close())
    .finally(stopGroups);
  return {
    failed: [...stdout.matchAll(/^FAIL\s+(\S+)/gm)].flatMap((match) => match[1] ?? []),
    passed: Number(/(\d+) passed/.exec(stdout)?.[1] ?? 0),
    reports: new Map(
      stdout.split(/^(?=PASS |FAIL |SKIP )/m).flatMap((report) => {
        const name = /^FAIL\s+(\S+)/.exec(report)?.[1];
        return name === undefined ? [] : [[name, report] as const];
      }),
    ),
    output: stdout.slice(-2000),
  };
}

/** The names of all cases, as `file/name`. */
export async function caseNames(): Promise<string[]> {
  const { stdout } = await run(conformanceKit, ['list', CASES]);
  return stdout.split('\n').flatMap((line) => /^(\S+\/\S+)/.exec(line)?.[1] ?? []);
}

/** Patterns for output that depends on the number of brokers and on the placement of replicas, in the kit's own notation. */
const PLACEMENT_PATTERNS: readonly (readonly [pattern: string, text: string])[] = [
  ['ReplicationFactor: \\d+', 'ReplicationFactor: <N>'],
  ['Leader: \\d+', 'Leader: <NODE>'],
  ['Replicas: [\\d,]+', 'Replicas: <NODES>'],
  ['Isr: [\\d,]+', 'Isr: <NODES>'],
  // The active controller in the errors of kafka-features.
  ['Local controller \\d+', 'Local controller <NODE>'],
  // The coordinator of a group in the output of kafka-consumer-groups --describe --state.
  ['(?:\\$BOOTSTRAP|\\$CONTROLLER|localhost:\\d{5})  \\(\\d\\)', '<COORDINATOR>'],
];

/**
 * Copies all cases to a directory, and changes their expected output so that it is correct for any number of brokers.
 */
export function casesForSeveralBrokers(directory: string): string {
  const target = join(directory, 'cases');
  mkdirSync(target);
  const subs = PLACEMENT_PATTERNS.map(([pattern, text]) => `@ sub #${pattern}#${text}#`);
  for (const file of readdirSync(CASES)) {
    const lines = readFileSync(join(CASES, file), 'utf8').split('\n');
    const adapted = lines.flatMap((line) => {
      if (line.startsWith('$ ')) return [...subs, line];
      if (!/^[>!] /.test(line)) return [line];
      return [
        PLACEMENT_PATTERNS.reduce(
          (text, [pattern, replacement]) => text.replaceAll(new RegExp(pattern, 'g'), replacement),
          line,
        ),
      ];
    });
    writeFileSync(join(target, file), adapted.join('\n'));
  }
  return target;
}
