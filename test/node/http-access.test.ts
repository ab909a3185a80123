/** Goal: the HTTP checks that trust loopback addresses accept no wider meaning of "local host". */
import { connect } from 'node:net';
import { PassThrough } from 'node:stream';
import { expect, onTestFinished, test, vi } from 'vitest';
import { CONTAINER_LISTENER } from '../../src/common/configs/container-listener.ts';
import { HttpAcceptor } from '../../src/node/http/acceptor.ts';
import { testApiMount } from '../../src/services/test-api/http/mount.ts';
import { webUiAccess } from '../../src/services/web-ui/access.ts';

/** The wider predicates accept 0.0.0.0 on every machine. */
const OTHER_PEERS = ['192.0.2.7', '0.0.0.0'];
const PLAIN = { type: 'broker', name: 'PLAIN', securityProtocol: 'PLAINTEXT', boundHost: '' };

function acceptorWith(listeners: readonly object[], options: object) {
  const gateway = { serveHttp: vi.fn(), adoptSocket: vi.fn() };
  const view = { node: { listeners, interBrokerListenerName: 'INTERNAL' } };
  const acceptor = new HttpAcceptor({ view, gateway } as never, { logger: { error() {} }, ...options } as never);
  onTestFinished(() => acceptor.close());
  return { acceptor, gateway };
}

function connectionFrom(remoteAddress: string, options: object): PassThrough {
  const { acceptor, gateway } = acceptorWith([PLAIN], options);
  const connection = new PassThrough();
  vi.spyOn(connection, 'end');
  acceptor.open();
  gateway.serveHttp.mock.lastCall?.[0](connection, { listener: PLAIN, remoteAddress, localAddress: '192.0.2.1' });
  return connection;
}

/** Opens a registry port, and returns the name of the listener that gets its connections. */
async function registryListener(host: string, listeners: readonly object[], containers?: object): Promise<string> {
  const { acceptor, gateway } = acceptorWith(listeners, { registryPorts: [{ host, port: 0 }], containers });
  await acceptor.openRegistryPorts();
  return new Promise((resolve, reject) => {
    gateway.adoptSocket.mockImplementation((name, socket) => {
      socket.destroy();
      resolve(name);
    });
    connect(Number(new URL(acceptor.registryUrls[0] ?? '').port), '127.0.0.1').on('error', reject);
  });
}

test.each(OTHER_PEERS)('a broker that serves only diagnostics disconnects %s', (peer) => {
  expect(connectionFrom(peer, { isDiagnosticsOnly: true, allowsRemote: true }).destroyed).toBe(true);
});

test.each(OTHER_PEERS)('without --page, %s does not get the registry', (peer) => {
  expect(connectionFrom(peer, {}).end).toHaveBeenCalledWith(expect.stringContaining('served only to this machine'));
});

test.each([
  ['/ottla/v1/reset', testApiMount({} as never).access],
  ['/_/doctor', webUiAccess({ command: 'ottla', bootstrapServers: '' }, '')],
])('on a restricted listener, %s is open only to loopback peers', (path, access) => {
  const isOpenTo = (remoteAddress: string) =>
    access === 'everybody' || !access.isRestricted?.({ path } as never, { remoteAddress } as never);
  expect(['127.0.0.1', '::1', ...OTHER_PEERS].filter(isOpenTo)).toEqual(['127.0.0.1', '::1']);
});

test.each([
  ['127.0.0.1', CONTAINER_LISTENER, 1],
  ['0.0.0.0', 'PLAIN', 0],
])('a registry port on %s uses the listener %s', async (host, listener, bridgeCalls) => {
  const listenOnBridges = vi.fn(async () => ({ close() {} }));
  const listeners = [{ ...PLAIN, name: CONTAINER_LISTENER }, PLAIN];
  expect.soft(await registryListener(host, listeners, { listenOnBridges })).toBe(listener);
  expect(listenOnBridges).toHaveBeenCalledTimes(bridgeCalls);
});

test.each([
  ['', 'INTERNAL'],
  ['127.0.0.1', 'PLAIN'],
])('with a secured inter-broker listener on %j, a registry port uses %s', async (boundHost, listener) => {
  const internal = { ...PLAIN, name: 'INTERNAL', securityProtocol: 'SASL_PLAINTEXT', boundHost };
  expect(await registryListener('127.0.0.1', [PLAIN, internal])).toBe(listener);
});
