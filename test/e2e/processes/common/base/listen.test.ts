/** Goal: a port is in use when a program answers on a loopback address, also where the system would allow the bind, and only then. */
import { once } from 'node:events';
import { connect, createServer, Server } from 'node:net';
import { describe, expect, onTestFinished, test, vi } from 'vitest';
import { type BoundPort, bindServer, bindUnused, listenOn } from '../../../../../src/common/base/system/listen.ts';
import { startBroker, startCluster } from '../../../../../src/index.ts';
import { isPortFree, probePorts } from '../../../../../src/local/cluster/spec/ports.ts';
import { ottla } from '../../../../support/ottla.ts';
import { BackgroundProcess } from '../../../../support/processes.ts';
import { IS_WINDOWS } from '../../../../support/system.ts';

const IN_USE = { code: 'EADDRINUSE' };
const HAS_IPV6 = await bindServer(createServer(), { host: '::1', port: 0 }).then(
  (bound) => {
    bound.close();
    return true;
  },
  () => false,
);
/** A machine without IPv6 does not have these cases. */
const testWithIpv6 = (name: string, check: () => Promise<void>): void => (HAS_IPV6 ? test(name, check) : undefined);

function newServer(): Server {
  const server = createServer((socket) => socket.on('error', () => {}).end('hello'));
  onTestFinished(() => void server.close());
  return server;
}

/** A port outside the ephemeral range, so that no other test gets it meanwhile. */
async function lastingPort(): Promise<number> {
  return (await probePorts([0]))[0] ?? 0;
}

/** Starts another program's server, and returns its port. */
async function other(host: string): Promise<number> {
  return (await bindServer(newServer(), { host, port: await lastingPort() })).port;
}

/** The bind of macOS and Windows beside a listener on all addresses: it succeeds. For port 0 it gives these ports in turn. */
function lenientBind(...freePorts: number[]) {
  return vi.fn(async (port: number): Promise<BoundPort> => ({ port: port || (freePorts.shift() ?? 0), close() {} }));
}

test.each(['127.0.0.1', 'localhost'])('%s accepts a client, and rejects a used or impossible port', async (host) => {
  const port = await listenOn(newServer(), host, 0);
  expect(String(await once(connect(port, host), 'data'))).toBe('hello');
  await expect(listenOn(createServer(), host, port)).rejects.toMatchObject({ ...IN_USE, port });
  await expect(listenOn(createServer(), host, 65_536)).rejects.toThrow(RangeError);
});

describe.each([
  ['exclusive', true],
  ['lenient', false],
])('where binds are %s', (_, hasExclusiveBinds) => {
  test.each(HAS_IPV6 ? ['127.0.0.1', '0.0.0.0', '::1', '::'] : ['127.0.0.1', '0.0.0.0'])(
    'a program on %s has the port for every host that gets clients of localhost',
    async (itsHost) => {
      const port = await other(itsHost);
      const bind = lenientBind();
      for (const host of ['127.0.0.1', '::1', 'localhost', '0.0.0.0', '::'])
        await expect(bindUnused({ host, port }, bind, hasExclusiveBinds)).rejects.toMatchObject({ ...IN_USE, port });
      expect(bind).not.toHaveBeenCalled();
      expect(await bindUnused({ host: '127.0.0.2', port }, bind, hasExclusiveBinds)).toMatchObject({ port });
    },
  );

  test('a server gets its own port again at once, although its last connection lingers', async () => {
    const address = { host: '127.0.0.1', port: await lastingPort() };
    for (let start = 0; start < 3; start++) {
      const bound = await bindUnused(address, () => bindServer(newServer(), address), hasExclusiveBinds);
      await once(connect(address).resume(), 'close');
      bound.close();
    }
    expect(await isPortFree(address.port)).toBe(true);
  });

  testWithIpv6('an outgoing connection from the port on ::1 is no answer', async () => {
    const port = await lastingPort();
    const socket = connect({ host: '::1', port: await other('::1'), localAddress: '::1', localPort: port });
    onTestFinished(() => void socket.resetAndDestroy());
    await once(socket, 'connect');
    expect(await bindUnused({ host: '127.0.0.1', port }, lenientBind(), hasExclusiveBinds)).toMatchObject({ port });
  });

  testWithIpv6('port 0 passes over a port whose twin on ::1 is taken', async () => {
    const [taken, port] = [await other('::1'), await lastingPort()];
    const bind = lenientBind(taken, port);
    expect(await bindUnused({ host: '127.0.0.1', port: 0 }, bind, hasExclusiveBinds)).toMatchObject({ port });
  });

  test.skipIf(IS_WINDOWS)('a paused program has its port, also when its backlog is full', async () => {
    const port = await lastingPort();
    const script = `require('net').createServer().listen({ host: '0.0.0.0', port: ${port}, backlog: 1 }, () => {
      require('fs').writeSync(1, 'ready\\n');
      Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0);
    })`;
    const paused = new BackgroundProcess(process.execPath, ['-e', script]);
    onTestFinished(async () => void (await paused.stop('SIGKILL')));
    await paused.untilPrinted(/ready/);
    // Each check leaves a connection in the backlog, which has room for two.
    for (let check = 0; check < 3; check++) {
      const bound = bindUnused({ host: '127.0.0.1', port }, lenientBind(), hasExclusiveBinds);
      await expect(bound).rejects.toMatchObject(IN_USE);
    }
  });
});

test('where binds are lenient, port 0 passes over the port of a program on all addresses', async () => {
  const [taken, port] = [await other('0.0.0.0'), await lastingPort()];
  expect(await bindUnused({ host: '127.0.0.1', port: 0 }, lenientBind(taken, port), false)).toMatchObject({ port });
});

testWithIpv6('brokers, clusters and commands reject the port of a program on ::1', async () => {
  const port = await other('::1');
  for (const host of ['localhost', '127.0.0.1', '0.0.0.0'])
    await expect(startBroker({ host, port })).rejects.toThrow(`cannot listen on ${host}:${port}: the port is in use`);
  await expect(startCluster({ brokers: 1, port })).rejects.toThrow(new RegExp(`${port}.* is in use`));
  await using broker = await startBroker();
  for (const line of [
    `serve --ephemeral --port ${port}`,
    `serve --ephemeral --port 0 --schema-registry ${port}`,
    `serve --ephemeral --port 0 --containers-port ${port}`,
    `ui --bootstrap-server ${broker.bootstrapServers} --port ${port}`,
  ]) {
    const { code, stderr } = await ottla(line);
    expect([line, code, stderr]).toEqual([line, 1, expect.stringContaining('is in use')]);
  }
});

describe('a port that Windows has reserved', () => {
  /** Rejects each bind with EACCES. The process counts as one on `platform` from the first failure on. Returns the tried ports. */
  function rejectBinds(platform: NodeJS.Platform): number[] {
    const [ports, realPlatform]: [number[], string] = [[], process.platform];
    const listen = vi.spyOn(Server.prototype, 'listen').mockImplementation(function (this: Server, options) {
      if (options.host === '127.0.0.1') ports.push(options.port);
      Object.defineProperty(process, 'platform', { value: platform });
      queueMicrotask(() => this.emit('error', Object.assign(new Error('permission denied'), { code: 'EACCES' })));
      return this;
    });
    onTestFinished(() => {
      listen.mockRestore();
      Object.defineProperty(process, 'platform', { value: realPlatform });
    });
    return ports;
  }

  test.each([
    ['win32', /the port is reserved by Windows.*--port 0 for any free port/],
    ['linux', /this user may not bind the port\n$/],
  ] as const)('gives EACCES, which ottla serve explains on %s', async (platform, message) => {
    const port = await lastingPort();
    rejectBinds(platform);
    const { code, stderr } = await ottla(['serve', '--ephemeral', '--port', String(port)]);
    expect(code).toBe(1);
    expect(stderr).toMatch(message);
  });

  test('is passed over by ottla ui', async () => {
    await using broker = await startBroker();
    const ports = rejectBinds('win32');
    const { code, stderr } = await ottla(['ui', '--bootstrap-server', broker.bootstrapServers]);
    expect(code).toBe(1);
    expect(new Set(ports).size).toBeGreaterThan(1);
    expect(stderr).toContain('the port is reserved by Windows');
  });
});

testWithIpv6('two listeners of a broker share a port, one for each family', async () => {
  const port = await lastingPort();
  const config = {
    listeners: `SIX://[::1]:${port},PLAINTEXT://127.0.0.1:${port}`,
    'listener.security.protocol.map': 'SIX:PLAINTEXT,PLAINTEXT:PLAINTEXT,CONTROLLER:PLAINTEXT',
  };
  await using broker = await startBroker({ config });
  expect(broker.port).toBe(port);
});
