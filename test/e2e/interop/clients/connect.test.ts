/** Goal: Apache Kafka's Connect workers run against ottla with the properties of docs/reference/broker.md, and move each record exactly once. */
import { existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { homedir } from 'node:os';
import { join } from 'node:path';
import { afterAll, afterEach, beforeAll, describe, expect, test } from 'vitest';
import { codeBlocks } from '../../../support/doc-pages.ts';
import {
  apacheKafka,
  BackgroundProcess,
  createTempDir,
  isMissing,
  ottla,
  removeTempDir,
  repository,
  run,
  type ServedBroker,
  serve,
} from '../../../support/processes.ts';
import { until } from '../../../support/wait.ts';

const WAIT_MS = 180_000;
const COUNT = 1000;
// connect-runtime is among the jars, because Kafka's tools depend on it.
const jars = join(process.env['KAFKA_REFERENCE_HOME'] ?? join(homedir(), '.cache/ottla-kafka-4.4.0'), 'libs/*');
const [DISTRIBUTED = '', STANDALONE = ''] = codeBlocks('reference/broker.md', 'properties', '## Kafka Connect');

const numbersBelow = (count: number): string[] => Array.from({ length: count }, (_, i) => String(i));
const linesOf = (text: string): string[] => text.split('\n').slice(0, -1);

const sourceOf = (topic: string, count: number) => ({ 'connector.class': 'Numbers$Source', topic, count: `${count}` });
const sinkOf = (topic: string) => ({ 'connector.class': 'Numbers$Sink', topics: topic, file: `${topic}.txt` });

describe.skipIf(isMissing(apacheKafka, 'javac'))('Kafka Connect 4.4', { timeout: 600_000 }, () => {
  let directory: string;
  let broker: ServedBroker;
  let worker: BackgroundProcess | undefined;

  beforeAll(async () => {
    directory = createTempDir();
    const plugin = join(directory, 'plugins/numbers');
    mkdirSync(join(plugin, 'META-INF/services'), { recursive: true });
    for (const kind of ['Source', 'Sink']) {
      const service = `org.apache.kafka.connect.${kind.toLowerCase()}.${kind}Connector`;
      writeFileSync(join(plugin, 'META-INF/services', service), `Numbers$${kind}\n`);
    }
    await run(apacheKafka, ['install'], { timeoutMs: 600_000 });
    const javac = [
      '-J-XX:TieredStopAtLevel=1',
      '-proc:none',
      '-cp',
      jars,
      '-d',
      plugin,
      'test/e2e/interop/clients/connect/Numbers.java',
    ];
    expect(await run('javac', javac, { timeoutMs: WAIT_MS })).toMatchObject({ code: 0 });
    broker = await serve();
  }, 900_000);
  afterEach(async () => void (await worker?.stop('SIGKILL')));
  afterAll(async () => {
    await broker.stop();
    removeTempDir(directory);
  });

  function startWorker(mainClass: string, properties: string, ...connectorFiles: string[]): BackgroundProcess {
    const here = properties.replace('localhost:9092', broker.bootstrap).replace(':8083', ':0');
    // A search for plug-ins in all classes takes long, and a busy machine must not end the worker's session.
    const patient =
      'plugin.discovery=service_load\nsession.timeout.ms=60000\ntask.shutdown.graceful.timeout.ms=60000\n';
    writeFileSync(join(directory, 'worker.properties'), here + patient);
    const java = [
      ...['-Xmx512m', '-XX:+UseSerialGC', '-XX:TieredStopAtLevel=1', '-cp', jars],
      ...[
        `-Dlog4j2.configurationFile=${join(repository, 'test/support/apache-kafka/log4j2.xml')}`,
        '-Dkafka.log.level=INFO',
      ],
    ];
    const main = [`org.apache.kafka.connect.cli.${mainClass}`, 'worker.properties', ...connectorFiles];
    worker = new BackgroundProcess('java', [...java, ...main], { cwd: directory });
    return worker;
  }

  async function untilWorker<T>(what: string, check: () => T | undefined | Promise<T | undefined>): Promise<T> {
    return until(
      what,
      () => {
        if (worker?.exit !== undefined) throw new Error('the worker has ended');
        return check();
      },
      WAIT_MS,
    ).catch((error: Error) => Promise.reject(new Error(`${error.message}: ${worker?.stderr.slice(-6000)}`)));
  }

  async function expectNumbers(topic: string, count: number): Promise<void> {
    const path = join(directory, `${topic}.txt`);
    const sunk = await untilWorker(`the sink has the number ${count - 1}`, () => {
      const lines = existsSync(path) ? linesOf(readFileSync(path, 'utf8')) : [];
      return lines.includes(String(count - 1)) ? lines : undefined;
    });
    expect(sunk).toEqual(numbersBelow(count));
    const read = [
      '--topic',
      topic,
      '--from-beginning',
      '--isolation-level',
      'read_committed',
      '--max-messages',
      `${count}`,
    ];
    const { stdout } = await ottla('kafka-console-consumer', ['--bootstrap-server', broker.bootstrap, ...read]);
    expect(linesOf(stdout)).toEqual(numbersBelow(count));
  }

  test('a distributed worker writes in transactions, and its restarted source continues at the stored offset', async () => {
    const started = startWorker('ConnectDistributed', DISTRIBUTED);
    const url = await untilWorker('the worker has started', () =>
      started.stderr.includes('Kafka Connect started')
        ? /REST server listening at (http\S+\/),/.exec(started.stderr)?.[1]
        : undefined,
    );
    // A worker rejects changes while it joins its group.
    const put = (name: string, config: object) =>
      untilWorker(`the worker takes the connector ${name}`, async () => {
        const request = {
          method: 'PUT',
          headers: { 'Content-Type': 'application/json' },
          body: JSON.stringify(config),
        };
        const response = await fetch(`${url}connectors/${name}/config`, request);
        const text = await response.text();
        if (response.status === 400) throw new Error(text);
        return response.ok || undefined;
      });
    await put('sink', sinkOf('counted'));
    for (const count of [COUNT, 2 * COUNT]) {
      await put('source', { ...sourceOf('counted', count), 'exactly.once.support': 'required' });
      await expectNumbers('counted', count);
    }
    const { stdout } = await ottla('kafka-transactions', ['--bootstrap-server', broker.bootstrap, 'list']);
    expect(stdout).toContain('connect-source-0');
  });

  test('a standalone worker moves the records of its source to its sink', async () => {
    for (const [name, config] of Object.entries({ reader: sourceOf('alone', COUNT), writer: sinkOf('alone') }))
      writeFileSync(join(directory, `${name}.json`), JSON.stringify({ name, config }));
    startWorker('ConnectStandalone', STANDALONE, 'reader.json', 'writer.json');
    await expectNumbers('alone', COUNT);
  });
});
