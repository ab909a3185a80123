/** Goal: a negative retention means unlimited in every unit, and topics show it as -1, as in Apache Kafka. */
import { expect, test } from 'vitest';
import { startBroker } from '../../../src/index.ts';
import { ottla } from '../../support/ottla.ts';

test.each([
  ['hours', -1, -1],
  ['minutes', -1, -1],
  ['hours', -5, -1],
  ['ms', -5, -1],
  ['minutes', 2, 120_000],
])('with log.retention.%s=%i, a topic has retention.ms=%i and can be altered', async (unit, value, retentionMs) => {
  await using broker = await startBroker({ topics: ['t'], config: { [`log.retention.${unit}`]: value } });
  const address = broker.bootstrapServers;
  const { stdout } = await ottla('kafka-configs --describe --all --topic t', { address });
  expect(stdout).toContain(` retention.ms=${retentionMs} `);
  expect(await ottla('configs set -t t max.message.bytes=5000', { address })).toMatchObject({ code: 0 });
});
