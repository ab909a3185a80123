/** Goal: pressing Enter at the prompts for a new topic gives the cluster's defaults, and never an unreplicated topic. */
import { expect, onTestFinished, test } from 'vitest';
import { startBroker } from '../../../src/index.ts';
import { clusters, THREE_COMBINED } from '../../server/broker/cluster-harness.ts';
import { ottla } from '../../support/ottla.ts';
import { answerPrompts } from '../../support/prompts.ts';
import { InteractiveIo } from '../../support/tool-io.ts';

const { startAll } = clusters();
let topic = '';
let offered: string[] = [];

answerPrompts((question: { readonly default?: string; readonly validate: (text: string) => unknown }) => {
  if (question.default === undefined) return topic;
  expect(question.validate(question.default)).toBe(true);
  offered.push(question.default);
  return question.default;
});

async function createWithEnter(line: string, address: string, name: string): Promise<unknown> {
  [topic, offered] = [name, []];
  expect((await ottla(line, { address, io: new InteractiveIo() })).code).toBe(0);
  const { stdout } = await ottla(['topics', name, '--json'], { address });
  return { offered, ...JSON.parse(stdout)[0] };
}

test("Enter takes the cluster's defaults", async () => {
  const properties = { 'num.partitions': '4', 'default.replication.factor': '3', 'broker.session.timeout.ms': '9000' };
  const nodes = await startAll(THREE_COMBINED.map((node) => ({ ...node, properties })));
  const address = `localhost:${nodes.get(1)?.port()}`;
  const expected = { offered: ['4', '3'], partitions: 4, replicationFactor: 3 };
  expect(await createWithEnter('topics create', address, 'a')).toMatchObject(expected);
  expect(await createWithEnter('kafka-topics --create', address, 'b')).toMatchObject(expected);
});

test('Enter leaves the number to a broker that does not report its default', async () => {
  const broker = await startBroker({ config: { 'num.partitions': 4 } });
  onTestFinished(() => broker.close());
  await broker.fault({ api: 'DescribeConfigs', error: 'CLUSTER_AUTHORIZATION_FAILED', times: 1 });
  const created = await createWithEnter('topics create -X client.id=operator', broker.bootstrapServers, 'a');
  expect(created).toMatchObject({ offered: ['broker default'], partitions: 4 });
});
