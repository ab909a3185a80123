/**
 * Goal: HTTP on the broker's port is safe. Each rule has the raw request that an attacker, or the user's own browser on behalf of
 * a website, would send.
 */
import { connect } from 'node:net';
import { describe, expect, test } from 'vitest';
import { type Broker, startBroker } from '../../src/index.ts';
import { connectTo } from '../support/raw-client.ts';
import { sharedSetup } from '../support/shared-setup.ts';
import { until } from '../support/wait.ts';

let broker: Broker;
sharedSetup(async () => {
  broker = await startBroker({ page: true, topics: ['orders'] });
  return async () => {
    await broker.close();
  };
});

/** Sends bytes to the broker's port and returns everything that comes back until the connection closes. */
function exchange(bytes: string | Buffer): Promise<string> {
  return new Promise((resolve) => {
    const socket = connect(broker.port, '127.0.0.1');
    const chunks: Buffer[] = [];
    socket.on('data', (chunk) => chunks.push(chunk));
    socket.on('error', () => {});
    socket.on('close', () => resolve(Buffer.concat(chunks).toString()));
    socket.write(bytes);
  });
}

/** A request with its headers; the connection closes after the answer. */
function http(method: string, path: string, headers: readonly string[], body = ''): Promise<string> {
  const all = [...headers, 'Connection: close', `Content-Length: ${Buffer.byteLength(body)}`];
  return exchange(`${method} ${path} HTTP/1.1\r\n${all.join('\r\n')}\r\n\r\n${body}`);
}

function statusOf(answer: string): number {
  return Number(answer.split(' ')[1]);
}

const here = (): string => `Host: localhost:${broker.port}`;

describe('the name in the Host header', () => {
  test.each([
    'localhost',
    'LOCALHOST',
    'orders.localhost',
    '127.0.0.1',
    '192.168.1.20',
    '[::1]',
    'host.docker.internal',
  ])('%s is this machine', async (name) => {
    expect(statusOf(await http('GET', '/_/hello', [`Host: ${name}:${broker.port}`]))).toBe(200);
  });

  test.each([
    'attacker.example',
    'localhost.attacker.example',
    '127.0.0.1.nip.io',
    'localhost@attacker.example',
    'localhost attacker',
    '[::1',
    '',
  ])('"%s" is rejected, so that a website cannot point its own name to this machine', async (name) => {
    expect([400, 403]).toContain(statusOf(await http('GET', '/_/hello', [`Host: ${name}`])));
  });

  test('a request without it is rejected', async () => {
    expect(statusOf(await http('GET', '/_/hello', []))).toBe(400);
    expect(statusOf(await exchange('GET /_/hello HTTP/1.0\r\n\r\n'))).toBe(403);
  });

  test('the rejection says how to allow a name', async () => {
    expect(await http('GET', '/', ['Host: kafka.test'])).toContain('--allowed-host kafka.test');
  });
});

describe('requests of other websites', () => {
  const written = () => broker.records('orders');
  const body = JSON.stringify({ topic: 'orders', partition: null, key: null, value: { text: 'x' }, headers: [] });

  test.each([
    ['Sec-Fetch-Site: cross-site'],
    ['Sec-Fetch-Site: same-site'],
    ['Origin: http://attacker.example'],
    ['Origin: null'],
    ['Origin: http://localhost:1'],
  ])('a request that writes is rejected with %s', async (header) => {
    const answer = await http('POST', '/_/records', [here(), header, 'Content-Type: text/plain'], body);
    expect(statusOf(answer)).toBe(403);
    expect(await written()).toEqual([]);
  });

  test('the data of the web UI is rejected, too', async () => {
    expect(statusOf(await http('GET', '/_/hello', [here(), 'Sec-Fetch-Site: cross-site']))).toBe(403);
  });

  test.each([
    ['of the page itself', 'Sec-Fetch-Site: same-origin'],
    ['of an address that was typed', 'Sec-Fetch-Site: none'],
    ['of a program', 'X-Nothing: 1'],
  ])('a request %s is answered', async (_who, header) => {
    expect(statusOf(await http('GET', '/_/hello', [here(), header]))).toBe(200);
  });

  test('an old browser without Sec-Fetch-Site is recognised by its Origin', async () => {
    const origin = `Origin: http://localhost:${broker.port}`;
    expect(statusOf(await http('GET', '/_/hello', [here(), origin]))).toBe(200);
  });

  test('no answer allows other websites to read it', async () => {
    const answer = await http('OPTIONS', '/_/records', [here(), 'Origin: http://attacker.example']);
    expect(answer.toLowerCase()).not.toContain('access-control-allow');
    expect((await http('GET', '/', [here()])).toLowerCase()).not.toContain('access-control-allow');
  });
});

test('every answer forbids foreign scripts, frames and guessed content types', async () => {
  for (const path of ['/', '/_/hello', '/nothing-here', '/healthz']) {
    const answer = await http('GET', path, [here()]);
    expect(answer).toMatch(/^Content-Security-Policy: .*default-src 'none'/m);
    expect(answer).not.toMatch(/unsafe|script-src 'self'/);
    expect(answer).toContain("frame-ancestors 'none'");
    expect(answer).toContain('X-Content-Type-Options: nosniff');
    expect(answer).toContain('Cross-Origin-Resource-Policy: same-origin');
    expect(answer).toContain('Referrer-Policy: no-referrer');
  }
});

describe('broken and hostile requests', () => {
  test('an address that is too long gets the limit as its answer', async () => {
    const answer = await http('GET', `/subjects/${'s'.repeat(40_000)}/versions`, [here()]);
    expect(statusOf(answer)).toBe(431);
    expect(answer).toContain('limited to 32768 bytes');
  });

  test.each([
    ['a method that does not exist', 'GET / HTTP/9.9\r\n\r\n'],
    ['bytes that are no header', `GET / HTTP/1.1\r\n\0\0\0: x\r\n\r\n`],
    ['headers of a megabyte', `GET / HTTP/1.1\r\nHost: localhost\r\nX: ${'x'.repeat(1_000_000)}\r\n\r\n`],
    [
      'a path that cannot be decoded',
      'GET /_/topics/%E0%A4%A HTTP/1.1\r\nHost: localhost\r\nConnection: close\r\n\r\n',
    ],
    ['two lengths', 'POST /_/records HTTP/1.1\r\nHost: localhost\r\nContent-Length: 1\r\nContent-Length: 2\r\n\r\nab'],
    [
      'a body that is no JSON',
      'POST /_/records HTTP/1.1\r\nHost: localhost\r\nConnection: close\r\nContent-Length: 1\r\n\r\n{',
    ],
  ])('%s gets an error, and the broker goes on', async (_what, request) => {
    const status = statusOf(await exchange(request));
    expect(status).toBeGreaterThanOrEqual(400);
    expect(status).toBeLessThan(500);
    expect(statusOf(await http('GET', '/healthz', [here()]))).toBe(200);
  });

  test('a body of a gigabyte is rejected before it is read', async () => {
    expect(
      statusOf(await exchange(`POST /_/records HTTP/1.1\r\n${here()}\r\nContent-Length: 1000000000\r\n\r\n`)),
    ).toBe(413);
  });

  test('a client that leaves in the middle of a body harms nobody', async () => {
    const socket = connect(broker.port, '127.0.0.1');
    socket.write(`POST /_/records HTTP/1.1\r\n${here()}\r\nContent-Length: 100\r\n\r\n{`, () => socket.destroy());
    await new Promise((resolve) => socket.once('close', resolve));
    expect(statusOf(await http('GET', '/healthz', [here()]))).toBe(200);
  });
});

describe('one port for two protocols', () => {
  test('a request whose first bytes come one by one is served', async () => {
    const socket = connect({ port: broker.port, host: '127.0.0.1', noDelay: true });
    let answer = '';
    socket.on('data', (chunk) => {
      answer += chunk.toString();
    });
    for (const letter of `GET /healthz HTTP/1.1\r\n${here()}\r\n\r\n`) {
      await new Promise((resolve) => socket.write(letter, resolve));
    }
    await until('the answer comes', () => answer.startsWith('HTTP/1.1 200'));
    socket.destroy();
  });

  test('Kafka clients and HTTP clients work side by side', async () => {
    const kafka = await connectTo(broker.bootstrapServers);
    const [answer] = await Promise.all([http('GET', '/healthz', [here()]), broker.produce('orders', ['one'])]);
    expect(statusOf(answer)).toBe(200);
    expect(await broker.records('orders')).toMatchObject([{ value: 'one' }]);
    kafka.close();
  });

  test('a broker with page: false closes the connection of an HTTP client', async () => {
    const plain = await startBroker({ page: false });
    try {
      await expect(fetch(`http://${plain.bootstrapServers}/`)).rejects.toThrow();
      expect(() => plain.url).toThrow('schemaRegistry: true');
    } finally {
      await plain.close();
    }
  });
});
