/** Quotas: the same responses are throttled, with the same errors, and for about the same time. */
import { expect, test } from 'vitest';
import { QuotaClient } from '../../../../support/quota-client.ts';
import { connectTo } from '../../../../support/raw-client.ts';
import { type BrokerPair, expectSameRecording, type ResponseRecorder } from '../../../../support/side-by-side.ts';
import { until } from '../../../../support/wait.ts';

/** The pauses of these scripts lie in the middle between two powers of ten, or are exactly one second. */
const magnitude = (timeMs: number): number => (timeMs === 0 ? 0 : String(timeMs).length);

/** Each request gets a new connection, because the last one may be muted. */
async function ask<T>(bootstrap: string, clientId: string, send: (client: QuotaClient) => Promise<T>): Promise<T> {
  const client = new QuotaClient(await connectTo(bootstrap), clientId);
  return send(client).finally(() => client.connection.close());
}

async function script(bootstrap: string, note: ResponseRecorder): Promise<void> {
  const as = <T>(clientId: string, send: (client: QuotaClient) => Promise<T>) => ask(bootstrap, clientId, send);
  const see = async (
    what: string,
    clientId: string,
    send: (client: QuotaClient) => Promise<{ throttleTimeMs: number }>,
  ) => {
    const response = await as(clientId, send);
    note(what, { ...response, throttleTimeMs: magnitude(response.throttleTimeMs) });
  };
  await as('admin', async (admin) => {
    await admin.create(7, { 'quota-t': 1 });
    await admin.setQuotas({ 'client-id': 'bytes' }, { producer_byte_rate: 1000, consumer_byte_rate: 1000 });
    await admin.setQuotas({ 'client-id': 'topics' }, { controller_mutation_rate: 0.002 });
    await admin.setQuotas({ 'client-id': 'time' }, { request_percentage: 0.000001 });
  });
  await until('the last quota applies', async () => (await as('time', (c) => c.metadata())).throttleTimeMs > 0);
  await until('the topic has a leader', async () => {
    const { responses } = await as('admin', (c) => c.produce('quota-t', 500));
    return responses[0]?.partitionResponses[0]?.errorCode === 0;
  });
  await see('a small batch', 'bytes', (c) => c.produce('quota-t', 100));
  await see('a large batch', 'bytes', (c) => c.produce('quota-t', 50_000));
  await see('a fetch within the quota', 'bytes', (c) => c.fetch('quota-t', 0, { maxBytes: 1 }));
  await see('a fetch above the quota', 'bytes', (c) => c.fetch('quota-t', 2, { sessionEpoch: 0 }));
  await see('the fetch after it', 'bytes', (c) => c.fetch('quota-t', 0, { maxBytes: 1 }));
  await see('a follower', 'time', (c) => c.fetch('quota-t', 2, { replicaId: 7 }));
  await see('the time of a fetch', 'time', (c) => c.fetch('quota-t', 0));
  await see('the time of a produce', 'time', (c) => c.produce('quota-t', 1));
  await see('the time of a forwarded request', 'time', (c) => c.delete(5, 'quota-none'));
  await see('a validation overdraws the bucket', 'topics', (c) => c.create(6, { 'quota-a': 1 }, true));
  await see('a new CreateTopics', 'topics', (c) => c.create(6, { 'quota-a': 1 }));
  await see('an invalid CreateTopics', 'topics', (c) => c.create(6, { 'quota-t': 1 }));
  await see('a new CreatePartitions', 'topics', (c) => c.createPartitions(3, 'quota-t', 2));
  await see('a new DeleteTopics', 'topics', (c) => c.delete(5, 'quota-t'));
  await see('an old CreateTopics', 'topics', (c) => c.create(4, { 'quota-a': 4 }));
  await see('an old CreatePartitions', 'topics', (c) => c.createPartitions(2, 'quota-a', 5));
  await see('an old DeleteTopics', 'topics', (c) => c.delete(4, 'quota-a'));
  const { topics } = await as('topics', (c) => c.metadata('quota-auto'));
  expect(topics[0]?.errorCode).not.toBe(0);
  await see('a topic that was not created automatically', 'admin', (c) => c.create(4, { 'quota-auto': 1 }));
}

export function quotaAnswers(pair: BrokerPair): void {
  test('bytes, time and changes of topics', () => expectSameRecording(pair, script, ['configSource', 'value']));
}
