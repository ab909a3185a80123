/** Goal: the log and the doctor say once what Kafka 4 does with an old client, with advice for its library. */
import { expect, test } from 'vitest';
import { type Broker, startBroker } from '../../../src/index.ts';
import { ClientProblems } from '../../../src/server/broker/diagnostics/problem-tracker.ts';
import { ManualClock } from '../../support/clock.ts';
import { connectTo } from '../../support/raw-client.ts';

/** API key and version, and a body without topics. */
const REQUESTS = {
  ListOffsets: ['00020000', 'ffffffff00000000'],
  OffsetCommit: ['00080001', '000167ffffffff000000000000'],
  ZooKeeperOffsetFetch: ['00090000', '000167000000010001740000000100000000'],
} as const;

/** Sends a request on a new connection. Returns true when it gets a response. */
async function isServed(broker: Broker, clientId: string, api: keyof typeof REQUESTS = 'ListOffsets') {
  const { socket, closed } = await connectTo(broker.bootstrapServers);
  const [start, body] = REQUESTS[api];
  const frame = Buffer.from(`00000000${start}000000010000${Buffer.from(clientId).toString('hex')}${body}`, 'hex');
  frame.writeInt32BE(frame.length - 4);
  frame.writeInt16BE(clientId.length, 12);
  socket.once('data', () => socket.destroy()).write(frame);
  await closed;
  return socket.bytesRead > 0;
}

function capturedWarnings() {
  const warnings: string[] = [];
  const warn = (message: string): void => void warnings.push(message);
  return { warnings, logger: { info() {}, warn, error: warn } };
}

test.each([
  [false, 'note', 'That works here, but Kafka 4'],
  [true, 'problem', 'Like Kafka 4, this broker'],
])('with likeKafka %s, an old client is logged once, and is a %s', async (likeKafka, severity, outcome) => {
  const { warnings, logger } = capturedWarnings();
  await using broker = await startBroker({ likeKafka, logger });
  const client = 'kafka-python-2.0.2';
  const text = `"${client}" at 127.0.0.1 sends ListOffsets version 0. ${outcome} closes the connection. Remove api_version if it is set; otherwise upgrade kafka-python`;
  for (let round = 0; round < 2; round++) {
    for (let n = 0; n < 3; n++) expect(await isServed(broker, client)).toBe(!likeKafka);
    const sentence = expect.stringContaining(text);
    expect(await broker.doctor()).toMatchObject([{ rule: 'old-client', severity, about: { client }, sentence }]);
    await broker.clear();
    expect(await broker.doctor()).toEqual([]);
  }
  expect(warnings).toEqual([`client ${text}`]);
});

test.each([false, true])('a failed wait blames an old client only if it is rejected: %s', async (likeKafka) => {
  await using broker = await startBroker({ likeKafka, topics: ['orders'] });
  await isServed(broker, 'pykafka');
  const message = String(await broker.waitForRecords('orders', 1, { timeoutMs: 1 }).catch((error) => error));
  expect(message).toContain('orders');
  expect(message.includes('pykafka'), message).toBe(likeKafka);
});

test.each([
  ['sarama', 'OffsetCommit', 'Set Config.Consumer.Offsets.Retention'],
  ['sarama', 'ListOffsets', 'Raise Config.Version if'],
  ['app@host (github.com/segmentio/kafka-go)', 'ListOffsets', 'Upgrade kafka-go'],
  ['kafka-node-client', 'ListOffsets', 'No release of kafka-node'],
  ['kafkajs', 'ListOffsets', 'Upgrade kafkajs'],
  ['rdkafka', 'ListOffsets', 'Remove api.version.request=false'],
  ['consumer-1', 'OffsetCommit', 'In Java, upgrade kafka-clients'],
  ['consumer-billing', 'OffsetCommit', 'Remove any setting'],
  ['', 'ListOffsets', 'Remove any setting'],
] as const)('the advice for client "%s" and %s is: %s', async (clientId, api, advice) => {
  const { warnings, logger } = capturedWarnings();
  await using broker = await startBroker({ logger });
  await isServed(broker, clientId, api);
  expect(warnings).toEqual([expect.stringContaining(advice)]);
});

test('a request for offsets in ZooKeeper is not said to work', async () => {
  const { warnings, logger } = capturedWarnings();
  await using broker = await startBroker({ logger });
  expect(await isServed(broker, 'billing', 'ZooKeeperOffsetFetch')).toBe(true);
  expect(warnings.join()).not.toContain('works here');
  expect(JSON.stringify(await broker.doctor())).toContain('let the client store them in Kafka');
});

function tracker() {
  const { warnings, logger } = capturedWarnings();
  const clock = new ManualClock(0);
  const problems = new ClientProblems(clock);
  const client = { remoteAddress: '::1', clientSoftwareName: 'unknown', clientSoftwareVersion: 'unknown' };
  const report = (clientId: string, connectedMs = 0, advice = '') =>
    problems.reportRemovedFeature(logger, { ...client, connectedMs }, clientId, {
      id: 'request-version',
      describe: () => ({ action: '', onKafka4: '', advice }),
    });
  return { warnings, clock, problems, client, report };
}

test("the finding has the advice for a client's newest connection", () => {
  const { warnings, problems, report } = tracker();
  report('sarama', 1, 'first');
  report('sarama', 2, 'second');
  report('sarama', 1, 'first');
  expect(problems.all()).toMatchObject([{ message: expect.stringMatching(/second$/), count: 3 }]);
  expect(warnings).toHaveLength(1);
});

test('many old clients need bounded memory, displace no other problem, and are not logged again', () => {
  const { warnings, clock, problems, client, report } = tracker();
  problems.report({ kind: 'tls-client', client, clientId: '', describe: () => 'uses TLS' });
  const [other] = problems.all();
  for (let round = 0; round < 2; round++) {
    for (let n = 0; n < 2000; n++) report(`client-${n}`);
    clock.advance(3_600_000);
  }
  expect(problems.all()).toHaveLength(202);
  expect(problems.all()).toContain(other);
  expect(warnings).toHaveLength(20);
});
