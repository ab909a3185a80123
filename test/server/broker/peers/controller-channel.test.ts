/** Goal: a request to the active controller reaches it, whichever node that is, and is answered exactly once. */

import { afterEach, beforeEach, describe, expect, test } from 'vitest';
import type { Callback } from '../../../../src/common/base/callback.ts';
import { systemClock } from '../../../../src/common/base/clock.ts';
import { KafkaError } from '../../../../src/common/base/kafka-error.ts';
import { silentLogger } from '../../../../src/common/base/logger.ts';
import { systemRandom } from '../../../../src/common/base/random.ts';
import { tcpConnector } from '../../../../src/common/network/connector.ts';
import { type NodeListenerAddress, NodeNetwork } from '../../../../src/common/network/node-network.ts';
import { ErrorCode } from '../../../../src/common/protocol/error-codes.ts';
import type { CreateTopicsResponseInput } from '../../../../src/common/protocol/messages/19-create-topics.ts';
import {
  createTopicsRequest,
  createTopicsResponse,
} from '../../../../src/common/protocol/messages/19-create-topics.ts';
import type { BrokerHeartbeatResponseInput } from '../../../../src/common/protocol/messages/63-broker-heartbeat.ts';
import {
  brokerHeartbeatRequest,
  brokerHeartbeatResponse,
} from '../../../../src/common/protocol/messages/63-broker-heartbeat.ts';
import { ControllerChannel } from '../../../../src/server/broker/peers/controller-channel.ts';
import { BrokerConfig } from '../../../../src/server/metadata/configs/broker-config.ts';
import { ControllerApi } from '../../../../src/server/metadata/controller/controller-api.ts';
import { FakeBroker } from '../../../client/fake-broker.ts';
import { until } from '../../../support/wait.ts';

const NODE_ID = 7;
const HEARTBEAT = {
  brokerId: NODE_ID,
  brokerEpoch: 5,
  currentMetadataOffset: 3,
  wantFence: false,
  wantShutDown: false,
  offlineLogDirs: [],
  cordonedLogDirs: null,
};

/** A controller that never becomes active. */
function idleController(): ControllerApi {
  return new ControllerApi({
    nodeId: NODE_ID,
    clusterId: 'AAAAAAAAAAAAAAAAAAABAA',
    clock: systemClock,
    random: systemRandom,
    logger: silentLogger,
    config: new BrokerConfig(new Map()),
    append: () => {
      throw new Error('nothing is to be appended');
    },
    logEndOffset: () => 0,
    quorumNodeIds: () => [],
    kraftVersion: { level: () => 1, upgrade: () => {} },
  });
}

let leader: NodeListenerAddress | undefined;
let network: NodeNetwork;
let channel: ControllerChannel;
const fakes: FakeBroker[] = [];
const addresses = new Map<number, { host: string; port: number }>();

beforeEach(() => {
  leader = undefined;
  addresses.clear();
  network = new NodeNetwork({
    clock: systemClock,
    connector: tcpConnector,
    addressesOf: (nodeId) => [...(addresses.has(nodeId) ? [addresses.get(nodeId)] : [])].flatMap((one) => one ?? []),
  });
  const controller = idleController();
  channel = new ControllerChannel({
    nodeId: NODE_ID,
    clock: systemClock,
    network,
    controller,
    leader: () => leader,
  });
});

afterEach(async () => {
  channel.close();
  network.close();
  for (const fake of fakes.splice(0)) await fake.close();
});

/** Starts a fake controller that is reached through a socket. */
async function remote(id: number): Promise<{ fake: FakeBroker; address: NodeListenerAddress }> {
  const fake = await FakeBroker.start();
  fakes.push(fake);
  const address = { id, host: '127.0.0.1', port: fake.port };
  addresses.set(id, address);
  return { fake, address };
}

/** Turns the callback of a request into a promise. */
function resultOf<T>(ask: (reply: Callback<T>) => void): Promise<T> {
  return new Promise((resolve, reject) =>
    ask((result) => (result instanceof KafkaError ? reject(result) : resolve(result))),
  );
}

function heartbeat(timeoutMs?: number) {
  return resultOf<BrokerHeartbeatResponseInput>((reply) => channel.heartbeat(HEARTBEAT, reply, timeoutMs));
}

describe('a request to the active controller', () => {
  test('goes to the leader of the quorum, with the node id as the client id', async () => {
    const { fake, address } = await remote(1);
    const clientIds: (string | null)[] = [];
    fake.on(brokerHeartbeatRequest, brokerHeartbeatResponse, (_body, header) => {
      clientIds.push(header.clientId);
      return { isCaughtUp: true, isFenced: false };
    });
    leader = address;
    expect(await heartbeat()).toMatchObject({ isCaughtUp: true, isFenced: false });
    expect(clientIds).toEqual(['7']);
    expect(fake.bodies(brokerHeartbeatRequest)[0]).toMatchObject({ brokerId: NODE_ID, currentMetadataOffset: 3 });
  });

  test('waits until there is a leader', async () => {
    const answer = heartbeat();
    const { fake, address } = await remote(1);
    fake.on(brokerHeartbeatRequest, brokerHeartbeatResponse, () => ({ isFenced: false }));
    leader = address;
    channel.leaderChanged({ leaderId: leader?.id, epoch: 2 });
    expect(await answer).toMatchObject({ isFenced: false });
  });

  test('is repeated while the leader is not active yet', async () => {
    const { fake, address } = await remote(1);
    let asked = 0;
    fake.on(brokerHeartbeatRequest, brokerHeartbeatResponse, () => {
      asked++;
      return asked < 3 ? { errorCode: ErrorCode.NOT_CONTROLLER } : { isFenced: false };
    });
    leader = address;
    expect(await heartbeat()).toMatchObject({ isFenced: false });
    expect(asked).toBe(3);
  });

  test('is repeated when the error NOT_CONTROLLER stands in every topic of the response', async () => {
    const { fake, address } = await remote(1);
    let asked = 0;
    fake.on(createTopicsRequest, createTopicsResponse, ({ topics }) => {
      asked++;
      const errorCode = asked === 1 ? ErrorCode.NOT_CONTROLLER : ErrorCode.INVALID_TOPIC_EXCEPTION;
      return { topics: topics.map(({ name }) => ({ name, errorCode })) };
    });
    leader = address;
    const topic = { name: 'bad name', numPartitions: 1, replicationFactor: 1, assignments: [], configs: [] };
    const request = { topics: [topic], timeoutMs: 1000, validateOnly: false };
    const response = await resultOf<CreateTopicsResponseInput>((reply) => channel.createTopics(request, reply));
    expect(response.topics?.[0]?.errorCode).toBe(ErrorCode.INVALID_TOPIC_EXCEPTION);
    expect(asked).toBe(2);
  });

  test('is sent to the next leader when a frozen leader does not answer', async () => {
    const old = await remote(1);
    old.fake.on(brokerHeartbeatRequest, brokerHeartbeatResponse, () => 'silence');
    leader = old.address;
    const answer = heartbeat();
    await until('the old leader was asked', () => old.fake.bodies(brokerHeartbeatRequest).length === 1);
    const next = await remote(2);
    next.fake.on(brokerHeartbeatRequest, brokerHeartbeatResponse, () => ({ isFenced: false }));
    leader = next.address;
    channel.leaderChanged({ leaderId: leader?.id, epoch: 2 });
    expect(await answer).toMatchObject({ isFenced: false });
    await until('the old connection is closed', () => old.fake.sockets.size === 0);
  });

  test('is sent again when a controller that has lost its power is elected again', async () => {
    const { fake, address } = await remote(1);
    let asked = 0;
    fake.on(brokerHeartbeatRequest, brokerHeartbeatResponse, () => (++asked === 1 ? 'silence' : { isFenced: false }));
    leader = address;
    channel.leaderChanged({ leaderId: address.id, epoch: 1 });
    const answer = heartbeat();
    await until('the leader was asked', () => asked === 1);
    channel.leaderChanged({ leaderId: address.id, epoch: 1 });
    channel.leaderChanged({ leaderId: undefined, epoch: 2 });
    expect(fake.sockets.size).toBe(1);
    channel.leaderChanged({ leaderId: address.id, epoch: 2 });
    expect([await answer, asked]).toMatchObject([{ isFenced: false }, 2]);
  });

  test('is repeated when the connection breaks', async () => {
    const { fake, address } = await remote(1);
    let asked = 0;
    fake.on(brokerHeartbeatRequest, brokerHeartbeatResponse, () => (++asked < 3 ? 'close' : { isFenced: false }));
    leader = address;
    expect(await heartbeat()).toMatchObject({ isFenced: false });
    expect(fake.connections).toBe(3);
  });

  test('fails with the error of the controller', async () => {
    const { fake, address } = await remote(1);
    fake.on(brokerHeartbeatRequest, brokerHeartbeatResponse, () => ({ errorCode: ErrorCode.STALE_BROKER_EPOCH }));
    leader = address;
    await expect(heartbeat()).rejects.toMatchObject({ errorName: 'STALE_BROKER_EPOCH' });
  });

  // A repetition would time out at once, and close the connection that later requests share.
  test('is not repeated when its attempt fails after its timeout', async () => {
    leader = (await remote(1)).address;
    const attempts: Callback<object>[] = [];
    const result = resultOf<object>((reply) =>
      channel.send({ local: () => {}, remote: (onResult) => attempts.push(onResult), reply, timeoutMs: 1 }),
    );
    await expect(result).rejects.toMatchObject({ errorName: 'REQUEST_TIMED_OUT' });
    attempts[0]?.(new KafkaError('REQUEST_TIMED_OUT'));
    channel.leaderChanged({ leaderId: leader?.id, epoch: 2 });
    expect(attempts).toHaveLength(1);
  });

  test('fails after its timeout, with or without a leader', async () => {
    await expect(heartbeat(50)).rejects.toMatchObject({ errorName: 'REQUEST_TIMED_OUT' });
    const { fake, address } = await remote(1);
    fake.on(brokerHeartbeatRequest, brokerHeartbeatResponse, () => 'silence');
    leader = address;
    await expect(heartbeat(50)).rejects.toMatchObject({ errorName: 'REQUEST_TIMED_OUT' });
  });

  test('fails exactly once when the node is closed', async () => {
    const results: unknown[] = [];
    channel.heartbeat(HEARTBEAT, (result) => results.push(result));
    channel.close();
    await expect(heartbeat()).rejects.toMatchObject({ errorName: 'BROKER_NOT_AVAILABLE' });
    expect(results).toMatchObject([{ errorName: 'BROKER_NOT_AVAILABLE' }]);
  });
});

describe('a node that is cut off from others', () => {
  test('has no connections to them until the cut is removed, and still reaches all other nodes', async () => {
    const [near, far] = [await remote(1), await remote(2)];
    for (const { fake } of [near, far]) {
      fake.on(brokerHeartbeatRequest, brokerHeartbeatResponse, () => ({ isFenced: false }));
    }
    leader = far.address;
    await heartbeat();
    expect(far.fake.connections).toBe(1);
    network.isolateFrom([2]);
    await until('the connection is gone', () => far.fake.sockets.size === 0);
    await expect(heartbeat(100)).rejects.toMatchObject({ errorName: 'REQUEST_TIMED_OUT' });
    expect(far.fake.connections).toBe(1);
    leader = near.address;
    await heartbeat(5000);
    leader = far.address;
    network.isolateFrom([]);
    await heartbeat(5000);
    expect(far.fake.connections).toBe(2);
  });
});
