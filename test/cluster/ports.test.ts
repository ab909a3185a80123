/** Goal: the check for free ports ends although clients connect to them, and no command ends with 0 before its work is done. */
import { connect, type Socket } from 'node:net';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { claimPorts } from '../../src/cluster/spec/ports.ts';
import { freePort, repository, run } from '../support/processes.ts';

test('a client that waits for the cluster does not hold up the check', async () => {
  const port = await freePort();
  const sockets: Socket[] = [];
  try {
    for (let i = 0; i < 20; i++) {
      // The other ports keep the first one open while the client connects.
      const claimed = claimPorts([port, ...Array<number>(20).fill(0)]);
      sockets.push(connect(port, '127.0.0.1').on('error', () => {}));
      expect((await claimed)[0]).toBe(port);
    }
  } finally {
    for (const socket of sockets) socket.destroy();
  }
});

test('a command that waits for something that cannot come ends with 1', async () => {
  const script = "require('node:net').Server.prototype._listen2 = function () { return this; };";
  const args = [
    '-e',
    `${script} process.argv.splice(1, 0, process.env.BIN); require(process.env.BIN)`,
    'serve',
    '--ephemeral',
  ];
  const { code, stderr } = await run(process.execPath, args, { env: { BIN: join(repository, 'bin/ottla') } });
  expect({ code, stderr }).toEqual({ code: 1, stderr: expect.stringContaining('ended before its work was done') });
});
