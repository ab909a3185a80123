/** Goal: no probe of ottla becomes a finding or a warning on any kind of listener, while a misconfigured command still does. */
import { connect, createServer } from 'node:net';
import { connect as connectTls } from 'node:tls';
import { describe, expect, onTestFinished, test } from 'vitest';
import { AddressCheck } from '../../../src/admin/doctor/addresses.ts';
import { detectPortProtocol } from '../../../src/cli/connection/port-protocol.ts';
import { envConfigLayerFor } from '../../../src/cli/targeting/exported-file.ts';
import { detectTlsMismatch } from '../../../src/client/diagnostics/listener-probe.ts';
import { classifyClient, PROBE_ID } from '../../../src/common/base/client-ids.ts';
import { systemClock } from '../../../src/common/base/clock.ts';
import { systemRandom } from '../../../src/common/base/random.ts';
import { createCa } from '../../../src/common/security/certificates/certificates.ts';
import type { SettingsLayer } from '../../../src/common/security/client-settings/layers.ts';
import { getJson } from '../../../src/http/client.ts';
import type { BrokerView } from '../../../src/server/broker/broker-view.ts';
import { isProbeStart } from '../../../src/server/broker/listeners/own-probes.ts';
import { brokers } from '../../server/broker/harness.ts';
import { ottla } from '../../support/ottla.ts';
import { freePort } from '../../support/processes.ts';
import {
  certificateOf,
  clientOf,
  keyStore,
  plainUsers,
  saslSettingsOf,
  TRUST_STORE,
} from '../../support/secured-http.ts';
import { TestIo } from '../../support/tool-io.ts';
import { LONG_TIMEOUT } from '../../support/wait.ts';

const { start } = brokers();
const host = '127.0.0.1';
const TLS = { ...keyStore(certificateOf('CN=broker')), ...TRUST_STORE };
const SCRAM = {
  'sasl.enabled.mechanisms': 'SCRAM-SHA-256',
  'listener.name.probed.scram-sha-256.sasl.jaas.config':
    'org.apache.kafka.common.security.scram.ScramLoginModule required;',
};

const LISTENERS = {
  plaintext: { protocol: 'PLAINTEXT', config: {} },
  'plaintext without HTTP': { protocol: 'PLAINTEXT', config: {} },
  TLS: { protocol: 'SSL', config: TLS },
  mTLS: { protocol: 'SSL', config: { ...TLS, 'ssl.client.auth': 'required' } },
  'SASL/PLAIN': { protocol: 'SASL_PLAINTEXT', config: { 'sasl.enabled.mechanisms': 'PLAIN', ...plainUsers('PROBED') } },
  'SASL/SCRAM': { protocol: 'SASL_PLAINTEXT', config: SCRAM },
};
type ListenerKind = keyof typeof LISTENERS;

async function startListener(kind: ListenerKind) {
  const port = await freePort();
  const warnings: string[] = [];
  const warn = (message: string): void => void warnings.push(message);
  const broker = await start({
    page: kind !== 'plaintext without HTTP',
    logger: { info: () => {}, warn, error: warn },
    config: {
      listeners: `PLAINTEXT://${host}:0,PROBED://${host}:${port}`,
      'listener.security.protocol.map': `PLAINTEXT:PLAINTEXT,PROBED:${LISTENERS[kind].protocol}`,
      'connection.failed.authentication.delay.ms': 0,
      ...LISTENERS[kind].config,
    },
  });
  warnings.length = 0;
  const reported = async () => ({ rules: (await broker.doctor()).map(({ rule }) => rule), warnings });
  return { port, reported };
}

const PROBES: Readonly<Record<string, (port: number) => Promise<unknown>>> = {
  'TLS and HTTP at a slow port': (port) => detectPortProtocol(host, port, new TestIo()),
  'plaintext after a lost TLS handshake': async (port) => {
    const client = await clientOf(`${host}:${port}`, { 'security.protocol': 'SSL' });
    onTestFinished(() => client.close());
    await detectTlsMismatch(
      { id: -1, host, port, rack: null },
      client.config,
      client.environment,
      new AbortController().signal,
    );
  },
  'no credentials, where those of OTTLA_COMMAND_CONFIG are for another address': (port) => {
    const properties = new Map(Object.entries({ 'bootstrap.servers': `${host}:1`, 'security.protocol': 'SSL' }));
    const target = {
      bootstrapServers: `${host}:${port}`,
      origin: 'OTTLA_BOOTSTRAP_SERVERS',
    } as const;
    return envConfigLayerFor({ properties } as unknown as SettingsLayer, target, new TestIo());
  },
  "the cluster id at another broker's advertised address": (port) => {
    const firstListener = {
      type: 'broker',
      advertised: { host, port },
      boundHost: host,
      securityProtocol: 'PLAINTEXT',
    };
    const view = { firstListener, node: { nodeId: 1 }, port: () => 0 } as unknown as BrokerView;
    return new AddressCheck(view, systemClock).finding();
  },
  "the broker's own findings over HTTP": (port) =>
    getJson({ address: { host, port }, route: {}, clock: systemClock }, '/_/doctor?own', LONG_TIMEOUT.timeoutMs),
};

test.each(Object.keys(LISTENERS) as ListenerKind[])('a listener with %s reports no probe', async (kind) => {
  const { port, reported } = await startListener(kind);
  for (const [name, probe] of Object.entries(PROBES)) {
    await probe(port);
    expect.soft(await reported(), name).toEqual({ rules: [], warnings: [] });
  }
});

test('the SASL probe after a dropped connection is not reported', async () => {
  const { port, reported } = await startListener('plaintext');
  const [apiVersions, saslHandshake] = [18, 17];
  let hasProbed = false;
  const proxy = createServer((client) => {
    const broker = connect(port, host).on('error', () => {});
    broker.pipe(client);
    client.on('error', () => {}).on('close', () => broker.destroy());
    client.on('data', (request: Buffer) => {
      hasProbed ||= request.readInt16BE(4) === saslHandshake;
      if (hasProbed || request.readInt16BE(4) === apiVersions) broker.write(request);
      else client.destroy();
    });
  });
  const proxyPort = await freePort();
  await new Promise<void>((resolve) => proxy.listen(proxyPort, host, resolve));
  onTestFinished(() => void proxy.close());
  expect(await ottla('kafka-topics --list', { address: `${host}:${proxyPort}` })).toMatchObject({ code: 0 });
  expect(await reported()).toEqual({ rules: [], warnings: [] });
});

describe('a misconfigured command is reported once', () => {
  test.each<[ListenerKind, string, Record<string, string>]>([
    ['plaintext', 'tls-client', { 'security.protocol': 'SSL' }],
    ['plaintext', 'needless-login', saslSettingsOf('admin', 'SASL_PLAINTEXT')],
    ['TLS', 'tls-client', {}],
    ['mTLS', 'tls-client', { 'security.protocol': 'SSL', ...TRUST_STORE }],
    ['SASL/SCRAM', 'missing-login', {}],
    ['SASL/SCRAM', 'wrong-mechanism', saslSettingsOf('admin', 'SASL_PLAINTEXT')],
    // The name of a probe must not hide somebody who guesses passwords.
    [
      'SASL/PLAIN',
      'wrong-password',
      { ...saslSettingsOf('admin', 'SASL_PLAINTEXT', 'wrong'), 'client.id': 'ottla-probe' },
    ],
  ])('%s: %s', async (kind, rule, settings) => {
    const { port, reported } = await startListener(kind);
    const args = Object.entries(settings).flatMap(([name, value]) => ['-X', `${name}=${value}`]);
    expect(await ottla('topics', { address: `${host}:${port}`, args })).toMatchObject({ code: 1 });
    expect((await reported()).rules).toEqual([rule]);
  });
});

test("a rejected certificate is reported, even with a probe's mark", async () => {
  const { port, reported } = await startListener('mTLS');
  const { key, certificate: cert } = createCa({ subject: 'CN=stranger', nowMs: Date.now(), random: systemRandom });
  const socket = connectTls({ host, port, key, cert, ALPNProtocols: [PROBE_ID], rejectUnauthorized: false });
  socket.on('error', () => {}).resume();
  await new Promise((resolve) => socket.once('close', resolve));
  expect((await reported()).rules).toEqual(['tls-client']);
});

test.each(['GET / HTTP/1.1\r\nUser-Agent: ottla-shop\r\n\r\n', '\x00\x0cottla-prober'])(
  '%j only resembles a probe',
  (text) => {
    expect(isProbeStart(Buffer.from(text))).toBe(false);
  },
);

test('a probe is an internal client', () => {
  expect(classifyClient(PROBE_ID)).toBe('internal');
});
