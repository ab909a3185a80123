/** Compares a running instance with the model, as a client that knows only its ports and credentials. */
import { once } from 'node:events';
import { request as httpRequest, type IncomingMessage } from 'node:http';
import { connect, type Socket } from 'node:net';
import { connect as connectTls } from 'node:tls';
import { expect, vi } from 'vitest';
import { metadataRequest, metadataResponse } from '../../../../src/common/protocol/messages/03-metadata.ts';
import {
  createTopicsRequest,
  createTopicsResponse,
} from '../../../../src/common/protocol/messages/19-create-topics.ts';
import {
  describeConfigsRequest,
  describeConfigsResponse,
} from '../../../../src/common/protocol/messages/32-describe-configs.ts';
import { KafkaConnection, produceBatch, readAll } from '../../../support/raw-client.ts';
import { saslHandshake, scramAuthenticate, sendToken } from '../../../support/raw-sasl.ts';
import { LONG_TIMEOUT } from '../../../support/wait.ts';
import { ADMIN_PASSWORD, BOB_PASSWORDS, hasBob, type ModelInstance } from './model.ts';
import { CONFIGS } from './setups.ts';

/** Each broker has the only replica of one partition, so no other broker can hide a loss. */
const LEDGER = 'ledger';
const BROKER_RESOURCE = 4;

/** A broker learns of a change, or becomes a leader, a moment after the command has returned. */
const eventually = <T>(check: () => Promise<T>): Promise<T> => vi.waitFor(check, { timeout: LONG_TIMEOUT.timeoutMs });

async function openSocket({ port, security }: ModelInstance, id: number): Promise<Socket> {
  const address = { host: '127.0.0.1', port: port + id - 1 };
  const socket = security === 'tls' ? connectTls({ ...address, rejectUnauthorized: false }) : connect(address);
  await once(socket, security === 'tls' ? 'secureConnect' : 'connect');
  return socket.setNoDelay();
}

async function withConnection<T>(
  instance: ModelInstance,
  id: number,
  use: (connection: KafkaConnection) => Promise<T>,
): Promise<T> {
  const connection = new KafkaConnection(await openSocket(instance, id));
  return use(connection).finally(() => connection.close());
}

async function acceptsPlain(connection: KafkaConnection, user: string, password: string): Promise<boolean> {
  expect((await saslHandshake(connection, 'PLAIN')).errorCode, 'the error code of the SASL handshake').toBe(0);
  return (await sendToken(connection, `\0${user}\0${password}`)).errorCode === 0;
}

async function metadataOf(connection: KafkaConnection): Promise<{ clusterId: string | null; topics: unknown[] }> {
  const { clusterId, topics } = await connection.send(metadataRequest, metadataResponse, 9, { topics: null });
  return { clusterId, topics: topics.flatMap(({ name, isInternal }) => (isInternal ? [] : name)).sort() };
}

/** Only Bob's current password works, and he has no ACL that shows him a topic. */
async function checkBob(instance: ModelInstance, id: number): Promise<void> {
  const [original] = BOB_PASSWORDS;
  const scram = BOB_PASSWORDS.map((password) =>
    withConnection(instance, id, async (connection) => {
      const isAccepted = (await scramAuthenticate(connection, 'SCRAM-SHA-256', 'bob', password)).errorCode === 0;
      expect(isAccepted, `SCRAM accepts bob:${password}`).toBe(password === instance.bobPassword);
      if (isAccepted) expect((await metadataOf(connection)).topics, 'the topics that bob sees').toEqual([]);
    }),
  );
  const plain = withConnection(instance, id, (connection) => acceptsPlain(connection, 'bob', original));
  const [isAccepted] = await Promise.all([plain, ...scram]);
  expect(isAccepted, `PLAIN accepts bob:${original}`).toBe(instance.bobPassword === original);
}

async function checkConfigs(instance: ModelInstance, id: number, connection: KafkaConnection): Promise<void> {
  const configurationKeys = instance.setup.configSources.map((source) => CONFIGS[source]);
  const resources = [{ resourceType: BROKER_RESOURCE, resourceName: String(id), configurationKeys }];
  const { results } = await connection.send(describeConfigsRequest, describeConfigsResponse, 4, { resources });
  expect(results[0]?.configs.map(({ name, value }) => `${name}=${value}`).sort(), 'the configs').toEqual(
    configurationKeys.map((name) => `${name}=${instance.configValue}`).sort(),
  );
}

async function checkControl(instance: ModelInstance, id: number): Promise<void> {
  const socket = await openSocket(instance, id);
  const request = httpRequest(`http://127.0.0.1:${socket.remotePort}/ottla/v1/faults`, {
    method: 'DELETE',
    createConnection: () => socket,
    ...(instance.security !== 'plaintext' && { auth: `admin:${ADMIN_PASSWORD}` }),
  });
  const [response]: IncomingMessage[] = await once(request.end(), 'response');
  socket.destroy();
  expect(response?.statusCode, 'a call that needs --allow-control').toBe(instance.allowsControl ? 200 : 403);
}

async function createLedger(connection: KafkaConnection, ids: readonly number[]): Promise<void> {
  const assignments = ids.map((id) => ({ partitionIndex: id - 1, brokerIds: [id] }));
  const topics = [{ name: LEDGER, numPartitions: -1, replicationFactor: -1, assignments }];
  const response = await connection.send(createTopicsRequest, createTopicsResponse, 7, { topics, ...LONG_TIMEOUT });
  expect(response.topics).toMatchObject([{ errorCode: 0 }]);
}

/** Checks the authentication, configs, topics and records of each broker, and gives each a new record. */
export async function checkAsClient(instance: ModelInstance): Promise<void> {
  const { setup, security, clusterId, records } = instance;
  const ids = Array.from({ length: setup.brokerCount }, (_, i) => i + 1);
  const topics = [LEDGER, ...instance.topics].sort();
  const value = `${setup.label}-${records.length}`;
  for (const id of ids) {
    await withConnection(instance, id, async (connection) => {
      if (security !== 'plaintext')
        expect(await acceptsPlain(connection, 'admin', ADMIN_PASSWORD), 'PLAIN accepts admin').toBe(true);
      await checkConfigs(instance, id, connection);
      if (records.length === 0 && id === 1) await createLedger(connection, ids);
      await eventually(async () => expect(await metadataOf(connection)).toEqual({ clusterId, topics }));
      await eventually(() => produceBatch(connection, LEDGER, id - 1, [value]));
      expect(await eventually(() => readAll(connection, LEDGER, id - 1)), 'the records').toEqual([...records, value]);
    });
    if (hasBob(instance)) await eventually(() => checkBob(instance, id));
  }
  if (setup.family !== 'scripts') await checkControl(instance, 1);
  records.push(value);
}
