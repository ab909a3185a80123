/**
 * The clients of healthy-members.test.ts, with their default session timeouts and heartbeat intervals.
 *
 * A program runs all members of one group, whose topic has the group's name. The line `join NAME` on its stdin starts a member with that
 * client id. A member commits each record before it takes the next one or gives up the partition, so no rebalance of its own causes a
 * failed commit or a duplicate. It works on the record `slow` until the line `release`.
 *
 * The program prints `NAME record VALUE`, then `NAME committed` or `NAME failed ERROR`; and `NAME lost COUNT` for lost partitions.
 * Its stderr has the client's warnings.
 */
import { delimiter, join } from 'node:path';
import { createInterface } from 'node:readline';
import { setTimeout as sleep } from 'node:timers/promises';
import { type Consumer, type EachMessagePayload, type LogEntry, logLevel } from 'kafkajs';
import { FAST_JVM, KAFKA_LIBRARIES, linesOf } from '../../../../support/java.ts';
import { createKafka, DEFAULT_FETCH_WAIT } from '../../../../support/kafkajs.ts';
import { apacheKafka, BackgroundProcess, repository } from '../../../../support/processes.ts';

export interface Output {
  onEvent(line: string): void;
  onWarning(line: string): void;
}

export interface Members {
  join(name: string): void;
  release(): void;
  stop(): Promise<unknown>;
}

export interface Client {
  /** It also names the group. */
  readonly name: string;
  readonly needs: readonly string[];
  /** Compiles the program into `directory`. */
  build?(directory: string): Promise<unknown>;
  start(target: { bootstrap: string; group: string; directory: string }, output: Output): Members;
}

const CLIENTS_DIR = join(repository, 'test/e2e/interop/clients');
const PYTHON = process.env['OTTLA_PYTHON'] ?? join(repository, 'node_modules/.cache/ottla-python/bin/python');
const KAFKA_PYTHON = join(repository, 'node_modules/.cache/ottla-old-clients/kafka-python-3.0.12');
const LOG4J_CONFIG = join(repository, 'test/support/apache-kafka/log4j2.xml');

const source = (name: string): string => join(CLIENTS_DIR, 'healthy-members', name);

function membersIn(program: BackgroundProcess, { onEvent, onWarning }: Output): Members {
  const { stdin, stdout, stderr } = program.child;
  createInterface(stdout).on('line', onEvent);
  createInterface(stderr).on('line', onWarning);
  return {
    join: (name) => stdin.write(`join ${name}\n`),
    release: () => stdin.write('release\n'),
    stop: () => program.stop('SIGKILL'),
  };
}

function python(name: string, packages?: string): Client {
  const env = { PYTHONPATH: packages };
  return {
    name,
    needs: packages === undefined ? [PYTHON] : [PYTHON, packages],
    start: ({ bootstrap, group }, output) =>
      membersIn(new BackgroundProcess(PYTHON, [source('member.py'), name, bootstrap, group], { env }), output),
  };
}

function java(protocol: 'classic' | 'consumer'): Client {
  return {
    name: `java-${protocol}`,
    needs: [apacheKafka],
    async build(directory) {
      await linesOf(apacheKafka, ['install']);
      const options = FAST_JVM.map((option) => `-J${option}`);
      await linesOf('javac', [
        ...options,
        '-proc:none',
        '-cp',
        KAFKA_LIBRARIES,
        '-d',
        directory,
        source('Member.java'),
      ]);
    },
    start({ bootstrap, group, directory }, output) {
      const classPath = [KAFKA_LIBRARIES, directory].join(delimiter);
      const options = [...FAST_JVM, '-Xmx128m', `-Dlog4j2.configurationFile=${LOG4J_CONFIG}`, '-cp', classPath];
      return membersIn(new BackgroundProcess('java', [...options, 'Member', protocol, bootstrap, group]), output);
    },
  };
}

/** @param module the directory, below that of the clients, of the module that pins the client's version */
function go(name: string, module: string, modFile: string): Client {
  const options = ['-C', join(CLIENTS_DIR, module), '-modfile', modFile];
  const files = [source('go/main.go'), source(`go/${name}.go`)];
  return {
    name,
    needs: ['go'],
    build: (directory) => linesOf('go', ['build', ...options, '-o', join(directory, name), ...files]),
    start: ({ bootstrap, group, directory }, output) =>
      membersIn(new BackgroundProcess(join(directory, name), [bootstrap, group]), output),
  };
}

const RELEASE_CHECK_MS = 500;

/** kafkajs runs in the test's process, and reports what a program would print. */
class KafkajsMembers implements Members {
  readonly #bootstrap: string;
  readonly #group: string;
  readonly #output: Output;
  readonly #consumers: Consumer[] = [];
  #isReleased = false;

  constructor(bootstrap: string, group: string, output: Output) {
    this.#bootstrap = bootstrap;
    this.#group = group;
    this.#output = output;
  }

  join(name: string): void {
    const { onWarning } = this.#output;
    const onLog = ({ log }: LogEntry): void => onWarning(`${name}: ${log.message}: ${log['error']}`);
    const kafka = createKafka(this.#bootstrap, { clientId: name, logLevel: logLevel.WARN, logCreator: () => onLog });
    const consumer = kafka.consumer({ groupId: this.#group, ...DEFAULT_FETCH_WAIT });
    this.#consumers.push(consumer);
    consumer
      .subscribe({ topic: this.#group, fromBeginning: true })
      .then(() => consumer.run({ autoCommit: false, eachMessage: (payload) => this.#handle(name, consumer, payload) }))
      .catch((error) => onWarning(`${name}: ${error}`));
  }

  release(): void {
    this.#isReleased = true;
  }

  stop(): Promise<unknown> {
    this.release();
    return Promise.all(this.#consumers.map((consumer) => consumer.disconnect()));
  }

  async #handle(name: string, consumer: Consumer, payload: EachMessagePayload): Promise<void> {
    const { topic, partition, message, heartbeat } = payload;
    const { onEvent } = this.#output;
    onEvent(`${name} record ${message.value}`);
    while (String(message.value) === 'slow' && !this.#isReleased) {
      // kafkajs has no heartbeats in the background. This one throws during a rebalance, which must wait for the commit.
      await heartbeat().catch(() => {});
      await sleep(RELEASE_CHECK_MS);
    }
    await consumer.commitOffsets([{ topic, partition, offset: String(Number(message.offset) + 1) }]).then(
      () => onEvent(`${name} committed`),
      (error) => onEvent(`${name} failed ${error}`),
    );
  }
}

export const LIBRDKAFKA_KIP_848 = python('librdkafka-consumer');

export const MAIN_CLIENTS: readonly Client[] = [
  python('librdkafka-classic'),
  LIBRDKAFKA_KIP_848,
  { name: 'kafkajs', needs: [], start: ({ bootstrap, group }, output) => new KafkajsMembers(bootstrap, group, output) },
];

export const OTHER_CLIENTS: readonly Client[] = [
  java('classic'),
  java('consumer'),
  go('franz-go', 'franz-go', 'go.mod'),
  go('sarama', 'old-clients/go', 'newer.mod'),
  go('kafka-go', 'old-clients/go', 'newer.mod'),
  python('kafka-python', KAFKA_PYTHON),
  python('aiokafka'),
];
