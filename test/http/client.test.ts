/** Goal: the HTTP client returns only complete answers, and gives up when it is told to. */
import { createServer, type Socket } from 'node:net';
import { expect, onTestFinished, test } from 'vitest';
import { systemClock } from '../../src/common/base/clock.ts';
import { listenOn } from '../../src/common/base/system/listen.ts';
import { type HttpCall, sendRequest } from '../../src/http/client.ts';

async function send(answer: (socket: Socket) => void, call: Partial<HttpCall> = {}) {
  const server = createServer((socket) => socket.on('error', () => {}).once('data', () => answer(socket)));
  onTestFinished(() => void server.close());
  const address = { host: '127.0.0.1', port: await listenOn(server, '127.0.0.1', 0) };
  return sendRequest({ address, route: {}, clock: systemClock }, { path: '/', timeoutMs: 60_000, ...call });
}

test('an answer without a length ends with its connection', async () => {
  const text = 'HTTP/1.1 403 Forbidden\r\nContent-Type: text/plain\r\nX-Ottla-Refusal: restricted\r\n\r\ngrüß\r\n\r\n';
  expect(await send((socket) => socket.end(text))).toEqual({
    status: 403,
    body: 'grüß\r\n\r\n',
    contentType: 'text/plain',
    rejection: 'restricted',
  });
});

test.each(['', 'no HTTP\r\n\r\n', 'HTTP/1.1 200 OK\r\nContent-', 'HTTP/1.1 200 OK\r\nContent-Length: 3\r\n\r\n{}'])(
  '%j is no answer',
  async (text) => {
    await expect(send((socket) => socket.end(text))).rejects.toThrow('closed before the response was complete');
  },
);

test('a silent server is left after the time, or at the signal', async () => {
  await expect(send(() => {}, { timeoutMs: 1 })).rejects.toThrow('no response within 1 ms');
  const stop = new AbortController();
  await expect(send(() => stop.abort(), { signal: stop.signal })).rejects.toThrow('aborted');
});

test('a header cannot begin another one', async () => {
  await expect(send(() => {}, { headers: { a: 'b\r\nc: d' } })).rejects.toThrow('contains a line break');
});
