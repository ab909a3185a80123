/** Goal: the library, HTTP and the command line pass the same scenarios, on one broker and on three. */
import { readFileSync } from 'node:fs';
import { type Consumer, Partitioners } from 'kafkajs';
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from 'vitest';
import { startBroker, startCluster } from '../../../../../src/index.ts';
import {
  commandLine,
  type Fields,
  type Front,
  http,
  library,
  type Steered,
} from '../../../../services/test-api/interfaces.ts';
import { IS_FULL_RUN } from '../../../../support/full-run.ts';
import { createKafka } from '../../../../support/kafkajs.ts';
import { createTempDir, removeTempDir } from '../../../../support/processes.ts';

const { scenarios }: { scenarios: { name: string; brokers?: number; steps: Fields[] }[] } = JSON.parse(
  readFileSync(new URL('../../../../services/test-api/scenarios.json', import.meta.url), 'utf8'),
);
const directory = createTempDir();
afterAll(() => removeTempDir(directory));
let runCount = 0;

/** The steps of a Kafka client. */
function clientSteps({ bootstrapServers }: Steered): (step: Fields) => Promise<void> {
  const retry = { retries: 100, initialRetryTime: 20, maxRetryTime: 500 };
  const kafka = createKafka(bootstrapServers, { clientId: 'app', retry });
  let consumer: Consumer | undefined;
  onTestFinished(() => consumer?.disconnect());
  return async ({ client: action, topic, value, group, transactionalId, fails = false }) => {
    if (action === 'leave') return consumer?.disconnect();
    if (action === 'join') {
      consumer = kafka.consumer({ groupId: group, heartbeatInterval: 100, maxWaitTimeInMs: 50 });
      await consumer.subscribe({ topic, fromBeginning: true });
      return consumer.run({ eachMessage: async () => {} });
    }
    const producer = kafka.producer({ transactionalId, createPartitioner: Partitioners.DefaultPartitioner, retry });
    onTestFinished(() => producer.disconnect());
    await producer.connect();
    const sent = (action === 'begin' ? await producer.transaction() : producer).send({ topic, messages: [{ value }] });
    await (fails ? expect(sent).rejects.toThrow() : sent);
  };
}

async function play(steps: Fields[], front: Front, steered: Steered, hasErrorNames: boolean): Promise<void> {
  const variables: Fields = {};
  const name = `scenario-${++runCount}`;
  const client = clientSteps(steered);
  await front('clear', {});
  for (const written of steps) {
    const text = JSON.stringify(written).replaceAll('$name', name);
    const step = JSON.parse(text, (_, value) => (/^\$\w+$/.test(value) ? variables[value.slice(1)] : value));
    if (step.client !== undefined) await client(step);
    else if (step.error !== undefined) {
      const message = expect.stringContaining(step.error.message);
      await expect(front(step.call, step.input), text).rejects.toMatchObject({
        ...(hasErrorNames && step.error),
        message,
      });
    } else {
      const answer = await front(step.call, step.input);
      if (step.result !== undefined) expect(answer, text).toMatchObject(step.result);
      for (const [variable, member] of Object.entries<string>(step.save ?? {})) variables[variable] = answer[member];
    }
  }
}

describe.each([
  { where: 'one broker', brokers: 1, start: () => startBroker({ page: true }) },
  // A busy machine must not cost a broker its session.
  { where: 'three brokers', brokers: 3, start: () => startCluster({ config: { 'broker.session.timeout.ms': 6000 } }) },
])('each scenario passes on $where', ({ brokers, start }) => {
  const interfaces = [
    { name: 'the library', frontOf: library },
    { name: 'HTTP', frontOf: http },
    { name: 'the command line', frontOf: commandLine },
  ];
  describe.each(brokers === 1 || IS_FULL_RUN ? interfaces : interfaces.slice(0, 1))('$name', ({ frontOf }) => {
    let steered: Steered;
    beforeAll(async () => {
      steered = await start();
    });
    afterAll(() => steered.close());

    test.each(scenarios.filter((scenario) => (scenario.brokers ?? 1) <= brokers))('$name', ({ steps }) =>
      play(steps, frontOf(steered, directory), steered, frontOf !== commandLine),
    );
  });
});
