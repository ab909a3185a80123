/** Goal: all brokers give a client the same address for a broker, and it works whether or not the host name resolves. */
import { hostname } from 'node:os';
import { expect, test } from 'vitest';
import { systemClock } from '../../../src/common/base/clock.ts';
import { tcpConnector } from '../../../src/common/network/connector.ts';
import { metadataRequest, metadataResponse } from '../../../src/common/protocol/messages/03-metadata.ts';
import {
  findCoordinatorRequest,
  findCoordinatorResponse,
} from '../../../src/common/protocol/messages/10-find-coordinator.ts';
import {
  describeClusterRequest,
  describeClusterResponse,
} from '../../../src/common/protocol/messages/60-describe-cluster.ts';
import { findDefaultHost } from '../../../src/server/broker/config/default-host.ts';
import type { BrokerEnvironment } from '../../../src/server/broker/config/environment.ts';
import { nodeConfig } from '../../../src/server/broker/config/node-config.ts';
import { BrokerConfig } from '../../../src/server/metadata/configs/broker-config.ts';
import { ottla } from '../../support/ottla.ts';
import { connectTo } from '../../support/raw-client.ts';
import { until } from '../../support/wait.ts';
import { clusters, settle } from './cluster-harness.ts';

const { startAll, connect } = clusters();

/** A controller, and a broker for each set of properties. Their machine's name resolves to `address`. */
async function startBrokers(address: string | undefined, ...all: Record<string, string>[]) {
  const dialed = new Set<string>();
  const environment: Partial<BrokerEnvironment> = {
    addressOfHost: (_name, done) => done(address),
    connector(host, port, receive) {
      dialed.add(host);
      return tcpConnector('localhost', port, receive);
    },
  };
  const brokers = all.map((own, id) => {
    const properties = { listeners: 'PLAINTEXT://:0', 'offsets.topic.num.partitions': '1', ...own };
    return { id, roles: 'broker', environment, properties };
  });
  const nodes = await startAll([...brokers, { id: 9, roles: 'controller' }]);
  return { brokers: [...nodes.values()].slice(0, -1), dialed };
}

test.each([
  ['resolves', '127.0.1.1', hostname()],
  ['does not resolve', undefined, 'localhost'],
  ['resolves to another machine', '192.0.2.7', 'localhost'],
])('the responses agree where the host name %s', async (_, address, host) => {
  const { brokers } = await startBrokers(
    address,
    {},
    { listeners: 'PLAINTEXT://0.0.0.0:0' },
    { 'advertised.listeners': 'PLAINTEXT://mapped:0' },
  );
  const expected = brokers.map((broker, id) => ({ host: id < 2 ? host : 'mapped', port: broker.port() }));
  for (const broker of brokers) {
    const connection = await connect(broker);
    expect((await connection.send(metadataRequest, metadataResponse, 12, { topics: [] })).brokers).toMatchObject(
      expected,
    );
    expect((await connection.send(describeClusterRequest, describeClusterResponse, 2, {})).brokers).toMatchObject(
      expected,
    );
    const coordinator = await until('there is a coordinator', async () => {
      const response = await connection.send(findCoordinatorRequest, findCoordinatorResponse, 3, { key: 'g' });
      return response.errorCode === 0 && response;
    });
    expect({ host: coordinator.host, port: coordinator.port }).toEqual(expected[coordinator.nodeId]);
  }
});

test('records are replicated where the host name does not resolve', async () => {
  const { brokers, dialed } = await startBrokers(undefined, {}, { 'advertised.listeners': 'PLAINTEXT://:0' });
  const address = `localhost:${brokers[0]?.port()}`;
  const create = 'kafka-topics --create --topic t --replica-assignment 0:1,1:0 --config min.insync.replicas=2';
  expect(await ottla(create, { address })).toMatchObject({ code: 0 });
  await settle(brokers);
  expect(await ottla('produce t', { address, stdin: 'a\nb\n' })).toMatchObject({ code: 0 });
  expect([...dialed]).toEqual(['localhost']);
});

test('the only broker of a cluster returns the address that the client has connected to', async () => {
  const { brokers } = await startBrokers('127.0.1.1', {});
  const connection = await connectTo(`127.0.0.1:${brokers[0]?.port()}`);
  const response = await connection.send(metadataRequest, metadataResponse, 12, { topics: [] });
  connection.close();
  expect(response.brokers).toMatchObject([{ host: '127.0.0.1' }]);
});

test.each([
  ['broker,controller', 'PLAINTEXT://:9092,CONTROLLER://:9093', '1@kafka-1:9093', 'kafka-1'],
  ['broker', 'PLAINTEXT://:9092', '2@another-machine:9093', hostname()],
])('a %s with remote peers does not fall back to localhost', async (roles, listeners, voters, host) => {
  const properties = new Map([
    ['node.id', '1'],
    ['process.roles', roles],
    ['listeners', listeners],
    ['controller.listener.names', 'CONTROLLER'],
    ['controller.quorum.voters', voters],
  ]);
  const node = nodeConfig(properties, new BrokerConfig(properties, new Map()));
  expect(await findDefaultHost(node, { clock: systemClock, addressOfHost: (_name, done) => done(undefined) })).toBe(
    host,
  );
});
