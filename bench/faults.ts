/** Measures what faults cost a request: nothing on a broker that keeps its data, the recording on a test broker, and a rule. */
import { produceRequest, produceResponse } from '../src/common/protocol/messages/00-produce.ts';
import { createTopicsRequest, createTopicsResponse } from '../src/common/protocol/messages/19-create-topics.ts';
import { batchOf } from '../test/support/batches.ts';
import { connectTo } from '../test/support/raw-client.ts';
import { median, type Row, startBroker } from './support.ts';

const WARM_UP_REQUESTS = 20_000;
const REQUESTS = 100_000;
const IN_FLIGHT = 100;
const CASES: Readonly<Record<string, readonly string[]>> = {
  'no rule, no recording': [],
  'recorded, as on a test broker': ['--allow-control'],
  'recorded, and a rule for another topic': ['--allow-control', '--fault', '{"topic":"other","disconnect":true}'],
};

/** The broker's processor time for a Produce request with one small record, in microseconds. */
async function costOf(options: readonly string[]): Promise<number> {
  const broker = await startBroker('ottla', { options });
  const connection = await connectTo(broker.bootstrap);
  const topics = [{ name: 'faults', numPartitions: 1, replicationFactor: 1 }];
  await connection.send(createTopicsRequest, createTopicsResponse, 5, { topics, timeoutMs: 10_000 });
  const records = batchOf(['x'.repeat(100)], {}, Date.now());
  const body = { acks: 1, timeoutMs: 10_000, topicData: [{ name: 'faults', partitionData: [{ index: 0, records }] }] };
  const send = async (count: number): Promise<void> => {
    for (let sent = 0; sent < count; sent += IN_FLIGHT) {
      connection.socket.cork();
      const answers = Array.from({ length: IN_FLIGHT }, () =>
        connection.send(produceRequest, produceResponse, 9, body),
      );
      connection.socket.uncork();
      const errorCode = (await Promise.all(answers)).at(-1)?.responses[0]?.partitionResponses[0]?.errorCode;
      if (errorCode !== 0) throw new Error(`Produce has failed with ${errorCode}`);
    }
  };
  await send(WARM_UP_REQUESTS);
  const before = broker.cpuSeconds();
  await send(REQUESTS);
  const seconds = broker.cpuSeconds() - before;
  connection.close();
  await broker.stop();
  return (seconds * 1e6) / REQUESTS;
}

export async function costOfFaults(runs: number): Promise<Row[]> {
  const cases = Object.entries(CASES).map(([name, options]) => ({ name, options, costs: [] as number[] }));
  for (let run = 0; run < runs; run++) for (const { options, costs } of cases) costs.push(await costOf(options));
  return cases.map(({ name, costs }) => ({
    name: `CPU of a small Produce: ${name}`,
    unit: 'µs',
    ottla: median(costs),
  }));
}
