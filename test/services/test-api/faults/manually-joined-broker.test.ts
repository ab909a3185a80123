/** Goal: a broker that shares no directory with the others takes only rules for itself, also for requests that it forwards. */
import { expect, test } from 'vitest';
import {
  createTopicsRequest,
  createTopicsResponse,
} from '../../../../src/common/protocol/messages/19-create-topics.ts';
import { clusters } from '../../../server/broker/cluster-harness.ts';
import { untilTrue } from '../../../support/wait.ts';

const { startAll, connect } = clusters();

test('a rule must name the node, and fails one topic of a forwarded request', async () => {
  const nodes = await startAll([
    { id: 1, roles: 'broker,controller' },
    { id: 2, roles: 'broker' },
  ]);
  const broker = nodes.get(2);
  if (broker === undefined) throw new Error('node 2 has not started');
  await untilTrue(() => broker.view.metadata.brokers.size === 2);
  const rule = { api: 'CreateTopics', topic: 'rejected', error: 'POLICY_VIOLATION' };
  expect(() => broker.operations.addFault(rule)).toThrow('do not share fault rules; give the rule the node 2');
  broker.operations.addFault({ ...rule, node: 2 });
  const topics = ['made', 'rejected'].map((name) => ({ name, numPartitions: 1, replicationFactor: 1 }));
  const connection = await connect(broker);
  const created = await connection.send(createTopicsRequest, createTopicsResponse, 7, { topics, timeoutMs: 60_000 });
  expect(created.topics.map(({ name, errorCode }) => `${name} ${errorCode}`)).toEqual(['made 0', 'rejected 44']);
  await untilTrue(() => broker.view.metadata.topic('made') !== undefined);
  expect(broker.view.metadata.topic('rejected')).toBeUndefined();
  // Its clean stop needs the controller.
  await broker.close();
});
