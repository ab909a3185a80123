/** Goal: a consumer's terminal learns of a failed broker in time, with its start command when no failover can help. */
import { expect, test, vi } from 'vitest';
import { ConsumerNotices } from '../../../src/cli/connection/consumer-notices.ts';
import { KafkaError } from '../../../src/common/base/kafka-error.ts';
import { ManualClock } from '../../support/clock.ts';
import { InteractiveIo } from '../../support/tool-io.ts';

// A cluster's id is its number of controllers, of which one is stopped.
vi.mock('../../../src/cli/instances/offline-nodes.ts', () => ({
  stoppedNodeOf: () => ({ command: 'ottla cluster start 1' }),
  localControllers: (id: string) => ({ all: Number(id), present: Number(id) - 1 }),
}));

/** The notices within `elapsedMs` after the leader of the only partition has failed. */
async function noticesOf(
  brokerIds: number[],
  replicaNodes: number[],
  elapsedMs: number,
  error = new KafkaError('NETWORK_EXCEPTION'),
): Promise<string[]> {
  const clock = new ManualClock();
  const notices = new ConsumerNotices(Object.assign(new InteractiveIo(), { clock }), {} as never);
  const brokers = new Map(brokerIds.map((id) => [id, { id, host: '127.0.0.1', port: id }]));
  const client = {
    metadata: {
      isReady: true,
      clusterId: `${brokers.size}`,
      brokers,
      partition: () => ({ leaderId: 1, replicaNodes }),
    },
    network: { connect: () => Promise.reject(error) },
    fetchMetadata: () => Promise.reject(error),
    sleep: (ms: number) => new Promise<void>((resolve) => clock.schedule(ms, resolve)),
  };
  const texts: string[] = [];
  const partitions = () => [{ topic: 't', partition: 0 }];
  void notices.watch(client as never, { partitions, warn: (text) => void texts.push(`${text}`) });
  notices.logger.onConnectionEvent?.({ state: 'failed', host: 'localhost', port: 1, error } as never);
  for (let ms = 0; ms < elapsedMs; ms += 250) {
    clock.advance(250);
    await new Promise(setImmediate);
  }
  return texts;
}

const DOWN = 'broker 1 is down; waiting for t-0';
const WITH_HINT = `${DOWN}; to start it: ottla cluster start 1`;

test.each([
  ['a single broker is reported at once', [1], [1], 250, [WITH_HINT]],
  ['a cluster gets time for a failover', [1, 2, 3], [1, 2], 1000, []],
  ['a possible failover needs no hint', [1, 2, 3], [1, 2], 3000, [DOWN]],
  ['a lost quorum gets a hint', [1, 2], [1, 2], 3000, [WITH_HINT]],
  ['the last replica gets a hint', [1, 2, 3], [1], 3000, [WITH_HINT]],
])('%s', async (_, brokerIds, replicaIds, elapsedMs, expected) => {
  expect(await noticesOf(brokerIds, replicaIds, elapsedMs)).toEqual(expected);
});

test('a broker that rejects the credentials is not called down', async () => {
  expect(await noticesOf([1], [1], 3000, new KafkaError('SASL_AUTHENTICATION_FAILED'))).toEqual([]);
});
