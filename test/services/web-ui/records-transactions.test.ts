/** Goal: the page tells whether the transaction of a record is open, committed or aborted, in the list and at the record. */
import { describe, expect, test } from 'vitest';
import type { RecordsHistory } from '../../../src/services/web-ui/api.ts';
import { brokers } from '../../server/broker/harness.ts';
import { RawProducer } from '../../support/raw-transactions.ts';
import { EventReader } from './event-reader.ts';
import { pageServers } from './web-ui-server.ts';

const { start } = brokers();
const servePage = pageServers();

/** The transaction of `slow` stays open at offset 1. Two transactions of `quick` end after it. */
async function withLedger(isInside: boolean) {
  const broker = await start({ page: true, topics: [{ name: 'ledger', partitions: 1, records: ['plain'] }] });
  const slow = await RawProducer.start(broker.bootstrapServers, 'slow');
  const quick = await RawProducer.start(broker.bootstrapServers, 'quick');
  await slow.untilWritten('ledger', 'waiting');
  await quick.untilWritten('ledger', 'dropped');
  await quick.end(false);
  await quick.untilWritten('ledger', 'kept');
  await quick.end(true);
  await quick.untilWritten('ledger', 'next');
  return { slow, url: `${isInside ? broker.url : await servePage(broker.bootstrapServers)}/_/records` };
}

describe.each([
  ['in the broker', true],
  ['outside the broker', false],
])('a web UI %s', (_where, isInside) => {
  test('lists records with the states of their transactions, and learns when one ends', async () => {
    const { slow, url } = await withLedger(isInside);
    const stream = await EventReader.open(`${url}/search?q=topic:ledger`);
    const records: RecordsHistory['records'][number][] = [];
    while (records.length < 5) records.push(...(await stream.next<RecordsHistory>('records')).records);
    await stream.close();
    expect(Object.fromEntries(records.map(({ value, transaction }) => [value, transaction?.state]))).toEqual({
      plain: undefined,
      waiting: 'open',
      dropped: 'aborted',
      kept: 'committed',
      next: 'open',
    });

    const body = JSON.stringify({
      records: [
        { topic: 'ledger', partition: 0, offset: 1, producerId: slow.producerId },
        { topic: 'deleted', partition: 0, offset: 1, producerId: slow.producerId },
      ],
    });
    await slow.end(false);
    const states = await fetch(`${url}/transactions`, { method: 'POST', body });
    expect(await states.json()).toEqual(['aborted', 'unknown']);
  });

  test('names the transactional id of an open transaction', async () => {
    const { url } = await withLedger(isInside);
    const transactionAt = async (offset: number) => (await fetch(`${url}/ledger/0/${offset}/transaction`)).json();
    expect(await transactionAt(0)).toBeNull();
    expect(await transactionAt(1)).toEqual({ state: 'open', transactionalId: 'slow' });
    expect(await transactionAt(2)).toEqual({ state: 'aborted', transactionalId: null });
  });
});

test('a question about transactions must be a list of records', async () => {
  const { url } = await start({ page: true });
  expect((await fetch(`${url}/_/records/transactions`, { method: 'POST', body: '{"records":[null]}' })).status).toBe(
    400,
  );
});
