/** Goal: nodes talk to each other by TLS, say why they cannot, and take over new stores while they run. */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, describe, expect, test } from 'vitest';
import { metadataRequest, metadataResponse } from '../../../../src/common/protocol/messages/03-metadata.ts';
import {
  createTopicsRequest,
  createTopicsResponse,
} from '../../../../src/common/protocol/messages/19-create-topics.ts';
import {
  describeConfigsRequest,
  describeConfigsResponse,
} from '../../../../src/common/protocol/messages/32-describe-configs.ts';
import type { CertifiedKey } from '../../../../src/common/security/certificates/certificates.ts';
import type { BrokerServer } from '../../../../src/server/broker/broker-server.ts';
import { createTempDir, removeTempDir } from '../../../support/processes.ts';
import { produceBatch } from '../../../support/raw-client.ts';
import { until } from '../../../support/wait.ts';
import {
  alter,
  authority,
  certified,
  Log,
  otherAuthority,
  secured,
  serverKey,
  showing,
  stores,
  tlsBrokers,
} from './harness.ts';

const { plan, start, connectTls } = tlsBrokers();
const directory = createTempDir();
afterAll(() => removeTempDir(directory));

const usersOf = (node: BrokerServer): string[] =>
  [...node.internals.listeners.connections()].map(({ info }) => info.principal.name);

describe('between nodes', () => {
  test('a follower replicates by TLS, with the certificate that its node has at that time', async () => {
    const log = new Log();
    const planned = await plan([
      secured(1, 'broker,controller', stores(certified('CN=one'))),
      secured(2, 'broker', { ...stores(certified('CN=two')), 'ssl.allow.dn.changes': 'true' }, log),
    ]);
    const [leader, follower] = await Promise.all([planned.start(1), planned.start(2)]);
    const { connection } = await connectTls(leader, showing(serverKey), 'PLAINTEXT');
    await connection.send(createTopicsRequest, createTopicsResponse, 5, {
      timeoutMs: 30_000,
      topics: [
        {
          name: 't',
          numPartitions: -1,
          replicationFactor: -1,
          assignments: [{ partitionIndex: 0, brokerIds: [1, 2] }],
        },
      ],
    });
    await until('the follower fetches', () => usersOf(leader).includes('CN=two'));
    await produceBatch(connection, 't', 0, ['x'.repeat(500_000), 'y']);
    await until('it has the records', () =>
      [...follower.internals.logManager.logs()].some((one) => one.topic === 't' && one.logEndOffset === 2),
    );

    const admin = await connectTls(follower, showing(serverKey), 'PLAINTEXT');
    expect(
      await alter(admin.connection, stores(certified('CN=new'), undefined, 'listener.name.plaintext.'), 2),
    ).toBeNull();
    await until('the stores are replaced', () => log.with('uses its new key store').length === 1);
    for (const open of [...leader.internals.listeners.connections()]) open.close();
    await until('the follower is back with its new name', () => usersOf(leader).includes('CN=new'));
  });

  const elsewhere = certified('CN=one', { hosts: ['kafka.example'] });
  test.each([
    ["is not signed by an authority in this node's trust store", stores(certified('CN=one', {}, otherAuthority))],
    ['its certificate is for another host', stores(elsewhere)],
    ["its log says why it rejects this node's certificate", stores(serverKey, otherAuthority.certificate)],
    ['its listener may not speak TLS', { 'listener.security.protocol.map': 'CONTROLLER:PLAINTEXT' }],
  ])('a broker that cannot reach the controller logs it once: %s', async (why, controllerConfigs) => {
    const log = new Log();
    const planned = await plan([
      secured(1, 'controller', controllerConfigs),
      secured(2, 'broker', stores(serverKey), log),
    ]);
    const controller = await planned.start(1);
    planned.start(2).catch(() => {});
    await until('it has tried several times', () => {
      const attempts = controller.internals.diagnostics.problems.all().reduce((sum, { count }) => sum + count, 0);
      return log.with(why).length > 0 && (attempts === 0 || attempts > 4);
    });
    expect(log.with('TLS')).toEqual([
      expect.stringMatching(/^TLS to the listener CONTROLLER at localhost:\d+ fails: /),
    ]);
  });

  test('an empty ssl.endpoint.identification.algorithm accepts any host name', async () => {
    const configs = { ...stores(serverKey), 'ssl.endpoint.identification.algorithm': '' };
    const planned = await plan([secured(1, 'controller', stores(elsewhere)), secured(2, 'broker', configs)]);
    await expect(Promise.all([planned.start(1), planned.start(2)])).resolves.toHaveLength(2);
  });
});

describe('new stores', () => {
  const PREFIX = 'listener.name.ssl.';
  const certificateOf = async (broker: BrokerServer, options = {}) =>
    (await connectTls(broker, options)).socket.getPeerX509Certificate()?.toString();

  test('a file with new content is read when its path is set again, and a bad one changes nothing', async () => {
    const file = join(directory, 'server.pem');
    const write = ({ key, certificate }: CertifiedKey): void => writeFileSync(file, key + certificate);
    write(serverKey);
    const { broker, log } = await start({}, { 'ssl.keystore.type': 'PEM', 'ssl.keystore.location': file });
    const { connection } = await connectTls(broker);
    const samePath = { [`${PREFIX}ssl.keystore.location`]: file };
    for (const count of [1, 2]) {
      const renewed = certified('CN=server', { hosts: ['localhost', 'one.more'] });
      write(renewed);
      expect(await alter(connection, samePath)).toBeNull();
      await until('the stores are replaced', () => log.with('uses its new key store').length === count);
      expect(await certificateOf(broker)).toBe(renewed.certificate);
    }
    const before = await certificateOf(broker);
    writeFileSync(file, 'half a file');
    expect(await alter(connection, samePath)).toContain('is not a JKS, PKCS12 or PEM file');
    expect(await alter(connection, { 'log.retention.ms': '5000' })).toBeNull();
    await until('it is logged', () => log.with('listener SSL keeps its key store').length === 1);
    expect(await certificateOf(broker)).toBe(before);
  });

  test('the subject and the host names change only where the configs allow it', async () => {
    const renamed = stores(certified('CN=other'), undefined, PREFIX);
    const moved = stores(certified('CN=server', { hosts: ['kafka.example'] }), undefined, PREFIX);
    const strict = await connectTls((await start()).broker);
    expect(await alter(strict.connection, renamed)).toContain(
      'from CN=server to CN=other, and ssl.allow.dn.changes is false',
    );
    expect(await alter(strict.connection, moved)).toContain('lacks DNS:localhost, and ssl.allow.san.changes is false');
    const free = await connectTls(
      (await start({ 'ssl.allow.dn.changes': 'true', 'ssl.allow.san.changes': 'true' })).broker,
    );
    expect([await alter(free.connection, renamed), await alter(free.connection, moved)]).toEqual([null, null]);
  });

  test('brokers move to another authority in steps, and a restart ends at the last step', async () => {
    const { broker, log, restart } = await start({
      'inter.broker.listener.name': 'SSL',
      'ssl.client.auth': 'requested',
    });
    const { connection } = await connectTls(broker);
    const next = certified('CN=server', {}, otherAuthority);
    const both = authority.certificate + otherAuthority.certificate;
    const last = stores(next, otherAuthority.certificate, PREFIX);
    expect(await alter(connection, last)).toContain('could not connect to each other');
    for (const [i, step] of [stores(serverKey, both, PREFIX), stores(next, both, PREFIX), last].entries()) {
      expect(await alter(connection, step)).toBeNull();
      await until('the stores are replaced', () => log.with('uses its new key store').length === i + 1);
    }
    const trusting = { ca: otherAuthority.certificate };
    await expect(connectTls(broker, { ...trusting, ...showing(serverKey) })).rejects.toThrow();
    await connection.send(metadataRequest, metadataResponse, 9, { topics: [] });

    const described = await connection.send(describeConfigsRequest, describeConfigsResponse, 4, {
      resources: [{ resourceType: 4, resourceName: '1', configurationKeys: null }],
      includeSynonyms: true,
    });
    const shown = described.results[0]?.configs.find(({ name }) => name === `${PREFIX}ssl.keystore.key`);
    expect(shown).toMatchObject({ value: null, isSensitive: true });
    expect(JSON.stringify([described, log.lines])).not.toContain('PRIVATE KEY');

    await broker.close();
    expect(await certificateOf(await restart(), trusting)).toBe(next.certificate);
  });
});
