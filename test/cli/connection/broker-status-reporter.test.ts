/** Goal: a person at a terminal reads in one line why no broker answers, or that a broker was lost or is back. */

import { createServer } from 'node:http';
import { describe, expect, test } from 'vitest';
import { BrokerStatusReporter } from '../../../src/cli/connection/broker-status-reporter.ts';
import { connectionLogger } from '../../../src/cli/connection/connection-logger.ts';
import type { TerminalFlags } from '../../../src/cli/framework/context.ts';
import type { ConnectionEvent } from '../../../src/client/environment.ts';
import { unresponsivePeerError, wrongProtocolError } from '../../../src/common/network/connection.ts';
import { disconnectError } from '../../../src/common/network/errors.ts';
import { ManualClock } from '../../support/clock.ts';
import { TestIo } from '../../support/tool-io.ts';
import { untilTrue } from '../../support/wait.ts';

class TerminalIo extends TestIo {
  override readonly terminal: TerminalFlags = { stdin: true, stdout: true, stderr: true };
  override readonly clock = new ManualClock();
  readonly status: string[] = [];
  readonly ends: number[] = [];
  readonly showStatus = (line: string): void => {
    this.status.push(line);
  };
  readonly exit = (code: number): void => {
    this.ends.push(code);
  };
}

class PipedIo extends TerminalIo {
  override readonly terminal: TerminalFlags = { stdin: true, stdout: false, stderr: true };
}

function systemError(code: string): Error {
  return Object.assign(new Error(code), { code });
}

const refused = disconnectError('cannot be reached', systemError('ECONNREFUSED'));

function watching(io = new TerminalIo()) {
  const watch = new BrokerStatusReporter(io);
  const onConnectionEvent = (state: ConnectionEvent['state'], more: Partial<ConnectionEvent> = {}) =>
    watch.onConnectionEvent({ host: 'localhost', port: 9092, isTls: false, isBootstrap: true, state, ...more });
  /** Advances the clock in steps and lets promises settle between the steps. */
  const pass = async (ms: number) => {
    for (let passed = 0; passed < ms; passed += 100) {
      io.clock.advance(100);
      await new Promise((resolve) => setImmediate(resolve));
    }
  };
  return { io, onConnectionEvent, pass, end: watch.end };
}

describe('before a broker has answered', () => {
  test('without a server at the address, a line says so within a second, and the tool ends after ten', async () => {
    const { io, onConnectionEvent, pass } = watching();
    onConnectionEvent('connecting');
    onConnectionEvent('failed', { error: refused });
    await pass(900);
    expect(io.status).toEqual(['trying, 10 s left']);
    expect(io.stderr.text).toBe('no broker at localhost:9092. Start one with: ottla start\n');
    await pass(8000);
    expect(io.ends).toEqual([]);
    await pass(2000);
    expect(io.ends).toEqual([1]);
    expect(io.stderr.text).toBe('no broker at localhost:9092. Start one with: ottla start\n');
  });

  test.each([0, 3000])(
    'a client that is closed after %d ms leaves the reason on the screen, and no line after it',
    async (ms) => {
      const { io, onConnectionEvent, pass, end } = watching();
      onConnectionEvent('failed', { error: refused });
      await pass(ms);
      end();
      end();
      const shown = io.status.length;
      await pass(20_000);
      expect(io.stderr.text).toBe('no broker at localhost:9092. Start one with: ottla start\n');
      expect([io.status.length, io.ends]).toEqual([shown, []]);
    },
  );

  test('a client that is closed before any result prints nothing', async () => {
    const { io, onConnectionEvent, pass, end } = watching();
    onConnectionEvent('connecting');
    end();
    await pass(20_000);
    expect([io.stderr.text, io.status, io.ends]).toEqual(['', [], []]);
  });

  test('a broker that starts later is found, and the line disappears', async () => {
    const { io, onConnectionEvent, pass } = watching();
    onConnectionEvent('failed', { error: refused });
    await pass(3000);
    onConnectionEvent('serving');
    await pass(20_000);
    expect(io.status.at(-1)).toBe('');
    expect(io.ends).toEqual([]);
    expect(io.stderr.text).toBe(
      'no broker at localhost:9092. Start one with: ottla start\nconnected to localhost:9092\n',
    );
  });

  test.each([
    ['speaks-http', 'localhost:9092 is an HTTP server, not a Kafka broker\n'],
    ['speaks-tls', /^localhost:9092 speaks TLS: put security\.protocol=SSL/],
  ] as const)('a port that answers in another protocol (%s) ends the tool at once', (reason, expected) => {
    const { io, onConnectionEvent } = watching();
    onConnectionEvent('failed', {
      error: wrongProtocolError({ id: -1, host: 'localhost', port: 9092, rack: null }, reason),
    });
    expect(io.ends).toEqual([1]);
    expect(io.stderr.text).toMatch(expected);
  });

  test('a port that does not answer is tested for other protocols', async () => {
    const server = createServer((_, response) => response.end());
    await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
    const address = server.address();
    const port = typeof address === 'object' && address !== null ? address.port : 0;
    const { io, onConnectionEvent, pass } = watching();
    onConnectionEvent('accepted', { host: '127.0.0.1', port });
    await pass(600);
    await untilTrue(() => io.ends.length > 0);
    server.close();
    expect(io.stderr.text).toBe(`localhost:${port} is an HTTP server, not a Kafka broker\n`);
  });

  test('with stdout in a pipe, the reason is printed once, and the tool does not end early', async () => {
    const { io, onConnectionEvent, pass } = watching(new PipedIo());
    onConnectionEvent('failed', { error: refused });
    await pass(30_000);
    expect(io.stderr.text).toBe('no broker at localhost:9092. Start one with: ottla start\n');
    expect([io.status, io.ends]).toEqual([[], []]);
  });
});

test('a lost broker is reported once, and once when it is back', () => {
  const { io, onConnectionEvent } = watching();
  const broker = { host: '127.0.0.1', isBootstrap: false, error: refused };
  onConnectionEvent('serving');
  for (let i = 0; i < 5; i++) {
    onConnectionEvent('connecting', broker);
    onConnectionEvent('failed', broker);
    onConnectionEvent('failed', { error: refused });
  }
  onConnectionEvent('serving', broker);
  expect(io.stderr.text).toBe(
    'the broker at localhost:9092 cannot be reached; waiting for it\nthe broker at localhost:9092 is back\n',
  );
});

test('a broker with an unknown host name is reported with the reason', () => {
  const { io, onConnectionEvent } = watching();
  onConnectionEvent('serving');
  onConnectionEvent('failed', {
    host: 'kafka',
    isBootstrap: false,
    error: disconnectError('?', systemError('ENOTFOUND')),
  });
  expect(io.stderr.text).toBe('the broker at kafka:9092 cannot be reached: no host has that name; waiting for it\n');
});

test('a broker that has answered the handshake and keeps a request is not called lost', () => {
  const { io, onConnectionEvent } = watching();
  const node = { id: 1, host: 'localhost', port: 9092, rack: null };
  const news = { ...node, isTls: false, isBootstrap: false, isBroker: true, error: unresponsivePeerError(node) };
  onConnectionEvent('serving');
  onConnectionEvent('failed', news);
  const piped = new TestIo();
  connectionLogger(piped).onConnectionEvent?.({ ...news, state: 'failed' });
  expect(io.stderr.text + piped.stderr.text).toBe('');
});
