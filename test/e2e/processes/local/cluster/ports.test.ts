/**
 * Goal: a node gets ports that outgoing connections cannot take,
 * the check for free ports ends although clients connect to them, and no command ends with 0 before its work is done.
 */
import { connect, createServer, type Socket } from 'node:net';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { ephemeralPorts } from '../../../../../src/common/base/system/ephemeral-ports.ts';
import { listenOn } from '../../../../../src/common/base/system/listen.ts';
import { choosePorts } from '../../../../../src/local/cluster/spec/plan.ts';
import { nonEphemeralPorts, probePorts } from '../../../../../src/local/cluster/spec/ports.ts';
import { freePort, repository, run } from '../../../../support/processes.ts';

const ephemeral = ephemeralPorts();
const isEphemeral = (port: number): boolean => port >= ephemeral.first && port <= ephemeral.last;
const hasRoom = nonEphemeralPorts(ephemeral) !== undefined;

test.runIf(hasRoom)('free ports differ, and none is ephemeral', async () => {
  const ports = await probePorts(Array<number>(6).fill(0));
  expect(new Set(ports).size).toBe(6);
  expect(ports.filter(isEphemeral)).toEqual([]);
});

test('a new controller whose usual port is in use gets a free one', async () => {
  const port = await freePort();
  const other = createServer();
  const taken = await listenOn(other, '127.0.0.1', port + 10_000);
  onTestFinished(() => void other.close());
  const { brokers, controllers } = await choosePorts(port, 2, 2);
  expect(brokers).toEqual([port, port + 1]);
  expect([0, taken]).not.toContain(controllers[0]);
  expect(controllers[1]).toBe(taken + 1);
});

test.each([
  [32_768, 60_999, { first: 61_000, last: 65_535 }],
  [49_152, 65_535, { first: 33_152, last: 49_151 }],
  [15_000, 65_000, { first: 10_100, last: 14_999 }],
  [1024, 65_535, undefined],
])('the choice beside the ephemeral ports %i to %i is %j', (first, last, expected) => {
  expect(nonEphemeralPorts({ first, last })).toEqual(expected);
});

test('a client that waits for the cluster does not hold up the check', async () => {
  const port = await freePort();
  const sockets: Socket[] = [];
  try {
    for (let i = 0; i < 20; i++) {
      // The other ports keep the first one open while the client connects.
      const claimed = probePorts([port, ...Array<number>(20).fill(0)]);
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
