/** Goal: a write is retried after a lost connection, however long its schema took to check, and still ends at its deadline. */
import { expect, onTestFinished, test, vi } from 'vitest';
import { defaultEnvironment } from '../../src/client/environment.ts';
import { KafkaClient } from '../../src/client/index.ts';
import { ClusterMetadata } from '../../src/client/metadata.ts';
import { systemClock } from '../../src/common/base/clock.ts';
import { namedError, timeoutError } from '../../src/common/network/errors.ts';
import { startBroker } from '../../src/index.ts';
import { SchemasTopic } from '../../src/schema-registry/store/schemas-topic.ts';
import { ask, avroRecord, registryAt, requestOf } from './harness.ts';

const REGISTERED = { status: 200, body: expect.stringContaining('"id":1') };

async function startRegistry() {
  const broker = await startBroker();
  const time = { nowMs: 0 };
  const clock = { ...systemClock, monotonicMs: () => time.nowMs };
  const registry = registryAt(broker.bootstrapServers, { clientEnvironment: { ...defaultEnvironment, clock } });
  onTestFinished(async () => {
    vi.restoreAllMocks();
    registry.close();
    await broker.close();
  });
  await ask(registry, 'PUT /config', { compatibility: 'FULL' });
  await ask(registry, 'GET /config');
  /** `duringCheck` runs when the registry has caught up with its topic and reads the schema. */
  const register = (duringCheck = (): unknown => undefined) => {
    const request = requestOf('POST /subjects/orders/versions', { schema: avroRecord('Order') });
    return registry.handle({
      ...request,
      get body() {
        duringCheck();
        return request.body;
      },
    });
  };
  return { broker, time, register };
}

test('an append is retried after a check that took a minute', async () => {
  const { broker, time, register } = await startRegistry();
  broker.fail('Produce', 'NOT_LEADER_OR_FOLLOWER');
  expect(await register(() => Object.assign(time, { nowMs: 60_000 }))).toMatchObject(REGISTERED);
});

test('an append is retried when its reconnect times out', async () => {
  const { register } = await startRegistry();
  const connect = vi.spyOn(KafkaClient.prototype, 'assignNode');
  expect(await register(() => connect.mockRejectedValueOnce(timeoutError('no connection')))).toMatchObject(REGISTERED);
});

test.each(['Produce', 'ListOffsets'] as const)(
  '%s is retried when the leader lookup loses its connection',
  async (api) => {
    const { broker, register } = await startRegistry();
    broker.fail(api, 'NOT_LEADER_OR_FOLLOWER');
    vi.spyOn(SchemasTopic.prototype, 'refreshLeader').mockRejectedValueOnce(namedError('NETWORK_EXCEPTION'));
    expect(await register()).toMatchObject(REGISTERED);
  },
);

test('later appends do not extend the deadline', async () => {
  const { time, register } = await startRegistry();
  const append = vi.spyOn(SchemasTopic.prototype, 'append').mockImplementation(async () => {
    time.nowMs += 10_000;
    return 'rejected';
  });
  expect(await register()).toMatchObject({ status: 500, body: expect.stringContaining('50002') });
  expect(append).toHaveBeenCalledTimes(2);
});

test('an append that times out at the broker is not retried', async () => {
  const { broker, register } = await startRegistry();
  broker.fail('Produce', 'REQUEST_TIMED_OUT');
  expect(await register()).toMatchObject({ status: 500, body: expect.stringContaining('50002') });
});

test('a leader lookup that cannot authenticate fails the write', async () => {
  const { broker, register } = await startRegistry();
  broker.fail('Produce', 'NOT_LEADER_OR_FOLLOWER');
  vi.spyOn(SchemasTopic.prototype, 'refreshLeader').mockRejectedValueOnce(namedError('SASL_AUTHENTICATION_FAILED'));
  expect(await register()).toMatchObject({ status: 500, body: expect.stringContaining('50001') });
});

test('a write survives a lost connection during a leader election', async () => {
  const { broker, register } = await startRegistry();
  broker.fail('ListOffsets', 'NOT_LEADER_OR_FOLLOWER');
  const refresh = vi.spyOn(SchemasTopic.prototype, 'refreshLeader').mockImplementationOnce(async () => {
    vi.spyOn(ClusterMetadata.prototype, 'leader').mockReturnValueOnce(undefined);
    refresh.mockRejectedValueOnce(namedError('NETWORK_EXCEPTION'));
  });
  expect(await register()).toMatchObject(REGISTERED);
  expect(refresh).toHaveBeenCalled();
});
