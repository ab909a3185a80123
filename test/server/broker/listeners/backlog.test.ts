/** Goal: a listener asks the system for the backlog that `socket.listen.backlog.size` names. */
import { Server } from 'node:net';
import { expect, test, vi } from 'vitest';
import { startBroker } from '../../../../src/index.ts';

test.each([
  [{}, 4096],
  [{ 'socket.listen.backlog.size': 7 }, 7],
])('with %j the listen backlog is %i', async (config, backlog) => {
  const listen = vi.spyOn(Server.prototype, 'listen');
  await using broker = await startBroker({ host: '0.0.0.0', config });
  const index = listen.mock.contexts.findIndex((server) => Object((server as Server).address()).port === broker.port);
  expect(listen.mock.calls[index]?.[0]).toMatchObject({ backlog });
});
