import { afterEach } from 'vitest';
import { errorNameOf } from '../../../../src/common/protocol/error-codes.ts';
import { produceRequest, produceResponse } from '../../../../src/common/protocol/messages/00-produce.ts';
import { heartbeatRequest, heartbeatResponse } from '../../../../src/common/protocol/messages/12-heartbeat.ts';
import { type Broker, type StartBrokerOptions, startBroker } from '../../../../src/index.ts';
import { batchOf } from '../../../support/batches.ts';
import { connectTo, type KafkaConnection } from '../../../support/raw-client.ts';
import { sharedSetup } from '../../../support/shared-setup.ts';

/** One broker for the tests of a file. After each test it is cleared, and the connections are closed. */
export function sharedBroker(options: StartBrokerOptions) {
  const connections: KafkaConnection[] = [];
  const shared = {
    broker: undefined as unknown as Broker,
    async connect(clientId = 'raw'): Promise<KafkaConnection> {
      const connection = Object.assign(await connectTo(shared.broker.bootstrapServers), { clientId });
      connections.push(connection);
      return connection;
    },
    values: async (topic: string) => (await shared.broker.records(topic)).map(({ value }) => value).sort(),
  };
  sharedSetup(async () => {
    shared.broker = await startBroker(options);
    return () => shared.broker.close();
  });
  afterEach(async () => {
    for (const connection of connections.splice(0)) connection.close();
    await shared.broker.clear();
  });
  return shared;
}

/** Writes a record to each of some partitions, named like `orders-0`, in one request. Returns their errors in this order. */
export async function write(connection: KafkaConnection, places: readonly string[], value = '', acks = -1) {
  const topicData = places.map((place) => {
    const [name, index] = place.split('-');
    return { name, partitionData: [{ index: Number(index), records: batchOf([value || place], {}, Date.now()) }] };
  });
  const body = { acks, timeoutMs: 60_000, topicData };
  const { responses } = await connection.send(produceRequest, produceResponse, 9, body);
  const errors = new Map<string, string>(
    responses.flatMap(({ name, partitionResponses }) =>
      partitionResponses.map(({ index, errorCode }) => [`${name}-${index}`, errorNameOf(errorCode)] as const),
    ),
  );
  return places.map((place) => errors.get(place));
}

/** Sends a request that every broker answers at once. Returns its error. */
export async function beat(connection: KafkaConnection, groupId = 'nobody'): Promise<string> {
  return errorNameOf((await connection.send(heartbeatRequest, heartbeatResponse, 4, { groupId })).errorCode);
}
