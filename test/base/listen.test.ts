/** Goal: the short way to a loopback address behaves like `server.listen`, which takes all other hosts. */
import { once } from 'node:events';
import { connect, createServer } from 'node:net';
import { expect, onTestFinished, test } from 'vitest';
import { listenOn, startListening } from '../../src/base/system/listen.ts';

test.each(['127.0.0.1', 'localhost'])('%s accepts a client, and refuses a used or impossible port', async (host) => {
  const server = createServer((socket) => socket.end('hello'));
  onTestFinished(() => void server.close());
  const port = await listenOn(server, host, 0);
  expect(String(await once(connect(port, host), 'data'))).toBe('hello');
  await expect(listenOn(createServer(), host, port)).rejects.toMatchObject({ code: 'EADDRINUSE', port });
  expect(() => startListening(createServer(), { host, port: 65_536 }, () => {})).toThrow(RangeError);
});
