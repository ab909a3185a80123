/** Goal: a broker limits the rate of new connections: by address, by listener, and for all listeners. */
import { expect, test } from 'vitest';
import {
  incrementalAlterConfigsRequest,
  incrementalAlterConfigsResponse,
} from '../../../../src/common/protocol/messages/44-incremental-alter-configs.ts';
import { hasDiagnostics } from '../../../support/listener-modes.ts';
import { QuotaClient } from '../../../support/quota-client.ts';
import { connectTo } from '../../../support/raw-client.ts';
import { until } from '../../../support/wait.ts';
import { throttlingBrokers } from './harness.ts';

const start = throttlingBrokers();
/** A rate of 1 then allows two connections at once. */
const WINDOWS = { 'quota.window.num': '3' };

test.each(['127.0.0.1', 'localhost', null])(
  'a connection above the connection_creation_rate of %s is held unread, and then closed',
  async (ip) => {
    const { broker, setQuotas, isWaiting, advance } = await start(WINDOWS);
    await setQuotas({ ip }, { connection_creation_rate: 1 });
    const { clientQuotas } = broker.internals.listeners;
    await until('the name has an address', () => clientQuotas.tables.connection_creation_rate.sensorFor('127.0.0.1'));
    const ask = async () => {
      const client = new QuotaClient(await connectTo(`127.0.0.1:${broker.port()}`), 'app');
      await client.metadata().finally(() => client.connection.close());
    };
    await ask();
    await ask();
    const third = ask();
    await until('the broker has seen the connection', () =>
      clientQuotas.all().some(({ throttleTimeMs }) => throttleTimeMs > 0),
    );
    if (hasDiagnostics()) expect(broker.view.clientProblems()).toMatchObject([{ kind: 'throttled' }]);
    expect(await isWaiting(third)).toBe(true);
    advance(1000);
    await expect(third).rejects.toThrow('closed');
    advance(2000);
    await ask();
  },
);

test.each(['max.connection.creation.rate', 'listener.name.plaintext.max.connection.creation.rate'])(
  'connections above %s wait, and are accepted one by one',
  async (name) => {
    const { broker, admin, client, isWaiting, advance } = await start(WINDOWS);
    const resources = [{ resourceType: 4, resourceName: '', configs: [{ name, value: '1' }] }];
    await admin.connection.send(incrementalAlterConfigsRequest, incrementalAlterConfigsResponse, 1, { resources });
    for (let i = 0; i < 2; i++) await (await client('app')).metadata();
    const third = (await client('app')).metadata();
    const throttle = broker.internals.listeners.acceptThrottles.get('PLAINTEXT');
    await until('the broker has seen the connection', () => throttle?.throttleTimeMs === 1000);
    const fourth = (await client('app')).metadata();
    expect(await isWaiting(third)).toBe(true);
    advance(1000);
    await third;
    expect(await isWaiting(fourth)).toBe(true);
    await broker.close();
    await expect(fourth).rejects.toThrow('closed');
  },
);
