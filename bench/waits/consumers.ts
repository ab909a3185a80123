/** Real consumers with their default timeouts. Each prints the values of its records. */
import { join } from 'node:path';
import { apacheKafka, BackgroundProcess, isInstalled, repository } from '../../test/support/processes.ts';
import { hasApacheKafka } from '../support.ts';

export interface Consumer {
  readonly name: string;
  readonly protocol: 'classic' | 'consumer';
  /** The group has the name of the topic. */
  start(bootstrap: string, topic: string): BackgroundProcess;
}

/** The environment of `.ci/install`, which has confluent-kafka. */
const PYTHON = join(repository, 'node_modules/.cache/ottla-python/bin/python');

const KAFKAJS = `
const [bootstrap, topic] = process.argv.slice(1);
const consumer = new (require('kafkajs').Kafka)({ brokers: [bootstrap], logLevel: 0 }).consumer({ groupId: topic });
const eachMessage = async ({ message }) => console.log(String(message.value));
consumer.subscribe({ topic, fromBeginning: true }).then(() => consumer.run({ eachMessage }));`;

const LIBRDKAFKA = `
import sys
from confluent_kafka import Consumer
bootstrap, topic, protocol = sys.argv[1:]
consumer = Consumer({'bootstrap.servers': bootstrap, 'group.id': topic, 'group.protocol': protocol, 'auto.offset.reset': 'earliest'})
consumer.subscribe([topic], on_assign=lambda _, added: added and print('assigned', file=sys.stderr, flush=True))
print('subscribed', file=sys.stderr, flush=True)
while True:
    message = consumer.poll(1)
    if message and not message.error(): print(message.value().decode(), flush=True)`;

function node(args: readonly string[]): BackgroundProcess {
  return new BackgroundProcess(process.execPath, [...args], { cwd: repository });
}

function consumersOf(protocol: Consumer['protocol']): Consumer[] {
  const property = `group.protocol=${protocol}`;
  const common = (bootstrap: string, topic: string): string[] => [
    '--bootstrap-server',
    bootstrap,
    '--group',
    topic,
    '--from-beginning',
  ];
  const toolArgs = (bootstrap: string, topic: string): string[] => [
    ...common(bootstrap, topic),
    '--topic',
    topic,
    '--command-property',
    property,
  ];
  const starts: Record<string, Consumer['start'] | false> = {
    kafkajs: protocol === 'classic' && ((...target) => node(['-e', KAFKAJS, ...target])),
    librdkafka:
      isInstalled(PYTHON) && ((...target) => new BackgroundProcess(PYTHON, ['-c', LIBRDKAFKA, ...target, protocol])),
    Java:
      hasApacheKafka &&
      ((...target) => new BackgroundProcess(apacheKafka, ['kafka-console-consumer', ...toolArgs(...target)])),
    'kafka-console-consumer': (...target) => node(['bin/kafka-console-consumer', ...toolArgs(...target)]),
    'ottla consume': (bootstrap, topic) =>
      node(['bin/ottla', 'consume', topic, ...common(bootstrap, topic), '-X', property]),
  };
  return Object.entries(starts).flatMap(([name, start]) => (start ? { name, protocol, start } : []));
}

export function installedConsumers(): Consumer[] {
  if (!isInstalled(PYTHON)) process.stderr.write('librdkafka is left out; .ci/install installs it\n');
  return [...consumersOf('classic'), ...consumersOf('consumer')];
}

/** Resolves to the time of the first output that contains `text`. Call it before that can be printed. */
export function timeOfOutput(consumer: BackgroundProcess, stream: 'stdout' | 'stderr', text = ''): Promise<number> {
  return new Promise((resolve, reject) => {
    const fail = (what: string) => () => reject(new Error(`the consumer ${what}: ${consumer.stderr.slice(-2000)}`));
    consumer.child[stream]?.on('data', () => consumer[stream].includes(text) && resolve(performance.now()));
    consumer.child.once('exit', fail('has ended'));
    setTimeout(fail('prints nothing'), 120_000).unref();
  });
}
