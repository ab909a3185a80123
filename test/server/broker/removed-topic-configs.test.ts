/** Goal: the topic configs that Kafka 4.0 has removed work as in 3.9.1 (recorded), and with `likeKafka` as in 4.4. */
import { afterEach, beforeEach, expect, onTestFinished, test } from 'vitest';
import { lenienciesOf } from '../../../src/common/configs/leniencies.ts';
import { produceRequest, produceResponse } from '../../../src/common/protocol/messages/00-produce.ts';
import { alterConfigsRequest, alterConfigsResponse } from '../../../src/common/protocol/messages/33-alter-configs.ts';
import { startBroker } from '../../../src/index.ts';
import { Nodes } from '../../common/security/sasl/harness.ts';
import { batchOf } from '../../support/batches.ts';
import { hasDiagnostics } from '../../support/listener-modes.ts';
import { ottla } from '../../support/ottla.ts';
import { connectTo } from '../../support/raw-client.ts';

const FORMAT = 'message.format.version';
const CONVERSION = 'message.downconversion.enable';
const DIFFERENCE = 'message.timestamp.difference.max.ms';
const [BEFORE, AFTER] = ['message.timestamp.before.max.ms', 'message.timestamp.after.max.ms'];
const ANY_REMOVED = /format\.version|downconversion|difference/;
const [HOUR, DAY, MAX] = [3_600_000, 86_400_000, '9223372036854775807'];
const INVALID_TIMESTAMP = 32;

let nodes: Nodes;
beforeEach(() => {
  nodes = new Nodes();
});
afterEach(() => nodes.close());

async function start(isLikeKafka = false) {
  const { server, open: address } = await nodes.start(
    { listeners: 'PLAINTEXT://localhost:0', 'log.dirs': nodes.directory },
    { environment: { leniencies: lenienciesOf(isLikeKafka) } },
  );
  const connection = await connectTo(address);
  onTestFinished(() => connection.close());
  const run = (line: string) => ottla(line, { address });
  const output = async (line: string): Promise<string> => {
    const result = await run(line);
    expect(result, line).toMatchObject({ code: 0 });
    return result.stdout;
  };
  /** Replaces the configs of the topic `t`. Returns the error message, or null. */
  const replace = async (values: Record<string, string | number>) => {
    const configs = Object.entries(values).map(([name, value]) => ({ name, value: String(value) }));
    const resources = [{ resourceType: 2, resourceName: 't', configs }];
    return (await connection.send(alterConfigsRequest, alterConfigsResponse, 2, { resources })).responses[0]
      ?.errorMessage;
  };
  const produce = async (aheadMs: number) => {
    const topicData = [{ name: 't', partitionData: [{ index: 0, records: batchOf(['a'], {}, Date.now() + aheadMs) }] }];
    const { responses } = await connection.send(produceRequest, produceResponse, 9, { acks: 1, topicData });
    return responses[0]?.partitionResponses[0]?.errorCode;
  };
  const converts = () => server.internals.replicaManager.get('t', 0)?.log.config.isDownConversionEnabled;
  return { server, run, output, replace, produce, converts };
}

test('values are validated, and only an accepted one is reported', async () => {
  const { output, replace } = await start();
  await output('topics create t');
  const versions = ['2', '', '0.10', '4.0', '2.8.', '2.8-IV2', '2.9', '0.9.0-IV0'];
  for (const [name = '', value = '', reason] of [
    ...versions.map((version) => [FORMAT, version, `Version ${version} is not a valid version`]),
    [DIFFERENCE, '-1', 'Value must be at least 0'],
    [DIFFERENCE, 'x', 'Not a number of type LONG'],
    [CONVERSION, 'x', 'Expected value to be either true or false'],
  ])
    expect(await replace({ [name]: value })).toBe(`Invalid value ${value} for configuration ${name}: ${reason}`);
  expect(nodes.linesWith(/Kafka 4/)).toEqual([]);
  for (const version of ['0.10.0', '0.9.0.1', '2.8.x.y', '4.0-IV0', ' 2.8-IV1 ', '3.7-IV4', '1.0.2'])
    expect(await replace({ [FORMAT]: version })).toBeNull();
  if (hasDiagnostics())
    expect(nodes.linesWith(/Kafka 4/)).toEqual([
      expect.stringMatching(
        /^WARN client "raw".* sets the topic config message.format.version.*Kafka 4 answers INVALID_CONFIG/,
      ),
    ]);
});

test('the difference limits timestamps on each side that has no limit of its own', async () => {
  const { output, replace, produce } = await start();
  await output('topics create t');
  for (const [configs, past, future] of [
    [{ [DIFFERENCE]: 1000 }, INVALID_TIMESTAMP, INVALID_TIMESTAMP],
    [{ [DIFFERENCE]: MAX }, 0, 0],
    [{ [DIFFERENCE]: DAY }, 0, 0],
    [{ [DIFFERENCE]: 1000, [BEFORE]: DAY }, 0, INVALID_TIMESTAMP],
    [{ [DIFFERENCE]: 1000, [AFTER]: DAY }, INVALID_TIMESTAMP, 0],
    [{ [DIFFERENCE]: 1000, [BEFORE]: MAX, [AFTER]: MAX }, INVALID_TIMESTAMP, INVALID_TIMESTAMP],
    // The defaults of 4.4.
    [{}, 0, INVALID_TIMESTAMP],
  ] as const) {
    await replace(configs);
    expect([await produce(-2 * HOUR), await produce(2 * HOUR)], JSON.stringify(configs)).toEqual([past, future]);
  }
});

test.each([
  [`kafka-topics --create --topic t --config ${CONVERSION}=FALSE`],
  [`topics create t ${CONVERSION}=false`],
  ['topics create t', `kafka-configs --alter --topic t --add-config ${CONVERSION}=false`],
  ['topics create t', `topics alter t ${CONVERSION}=false`],
  ['topics create t', `configs set --topic t ${CONVERSION}=false`],
])('a topic shows and applies a config only while it is set, case %#', async (...lines) => {
  const { output, converts } = await start();
  for (const line of lines) await output(line);
  expect(await output('kafka-topics --describe --topic t')).toContain(`${CONVERSION}=false`);
  expect(converts()).toBe(false);
  await output(`topics alter t --delete-config ${CONVERSION} -X client.id=other`);
  expect(await output('kafka-configs --describe --all --topic t')).not.toMatch(ANY_REMOVED);
  expect(converts()).toBe(true);
  if (hasDiagnostics()) expect(nodes.linesWith(/Kafka 4/)).toHaveLength(1);
});

test('like Kafka 4.4, a broker rejects them and ignores stored ones, which stay', async () => {
  const first = await start();
  await first.output(`topics create t ${FORMAT}=2.8 ${DIFFERENCE}=1000 ${CONVERSION}=false`);
  await first.server.close();
  const { server, run, output, replace, produce } = await start(true);
  expect(await output('kafka-configs --describe --all --topic t')).not.toMatch(ANY_REMOVED);
  expect(await produce(-HOUR)).toBe(0);
  await output(`kafka-configs --alter --topic t --add-config retention.ms=${DAY}`);
  expect(await replace({ [FORMAT]: '2.8' })).toBe(`Unknown topic config name: ${FORMAT}`);
  expect(await run(`kafka-topics --create --topic u --config ${FORMAT}=x`)).toMatchObject({
    code: 1,
    stdout: `Error while executing topic command : Unknown topic config name: ${FORMAT}\n`,
  });
  await server.close();
  expect(await (await start()).produce(-HOUR)).toBe(INVALID_TIMESTAMP);
});

test('a seed is checked against the difference', async () => {
  await using broker = await startBroker();
  const seed = (name: string, aheadMs: number) =>
    broker.seed({
      topics: [{ name, configs: { [DIFFERENCE]: DAY }, records: [{ value: 'a', timestamp: Date.now() + aheadMs }] }],
    });
  await seed('soon', 2 * HOUR);
  await expect(seed('old', -2 * DAY)).rejects.toThrow(DIFFERENCE);
});
