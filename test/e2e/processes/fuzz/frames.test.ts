/**
 * Goal: whatever bytes a client sends, the broker does not crash or fill a small heap, and other clients are served.
 * The test sends random, mutated and truncated frames. It prints its seed; OTTLA_FUZZ_SEED repeats one.
 */

import { connect } from 'node:net';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { type Random, seededRandom } from '../../../../src/common/base/random.ts';
import { encodeRequest } from '../../../../src/common/protocol/header.ts';
import { apis } from '../../../../src/common/protocol/messages/all.ts';
import { type ServedBroker, serve, withHeapOf } from '../../../support/processes.ts';
import { connectTo, type KafkaConnection, produceBatch, readAll } from '../../../support/raw-client.ts';
import { seedOf } from '../../../support/seeds.ts';

const SEED = seedOf(20261124, 'OTTLA_FUZZ_SEED');
const FRAMES = Number(process.env['OTTLA_FUZZ_FRAMES'] ?? 6000);

let broker: ServedBroker;
let bystander: KafkaConnection;
beforeAll(async () => {
  broker = await serve(['--topic', 'fuzzed:2'], withHeapOf(100));
  bystander = await connectTo(broker.bootstrap);
});
afterAll(async () => {
  bystander.close();
  await broker.stop('SIGKILL');
});

/** A valid request of a random API and version, with default values. */
function validFrame(random: Random): Buffer {
  const all = [...apis.values()];
  const api = all[random.int(all.length)];
  if (api === undefined) throw new RangeError('there is no API');
  const { min, max } = api.request.knownVersions;
  const version = min + random.int(max - min + 1);
  return Buffer.concat(encodeRequest(api.request, version, random.int(1 << 30), 'fuzz', {}));
}

function mutate(frame: Buffer, random: Random): Buffer {
  switch (random.int(6)) {
    case 0: {
      for (let i = random.int(8); i >= 0; i--) frame[4 + random.int(Math.max(1, frame.length - 4))] = random.int(256);
      return frame;
    }
    case 1: {
      const cut = frame.subarray(0, 4 + random.int(frame.length - 3));
      cut.writeInt32BE(cut.length - 4, 0);
      return cut;
    }
    case 2: {
      const longer = Buffer.concat([frame, random.bytes(random.int(64))]);
      longer.writeInt32BE(longer.length - 4, 0);
      return longer;
    }
    case 3: {
      // A length in the body that is much larger than the frame.
      if (frame.length > 16) frame.writeInt32BE(0x7fffff00, 12 + random.int(frame.length - 16));
      return frame;
    }
    case 4: {
      const noise = random.bytes(4 + random.int(200));
      noise.writeInt32BE(noise.length - 4, 0);
      if (noise.length > 8) noise.writeInt16BE(random.int(96), 4);
      if (noise.length > 8) noise.writeInt16BE(random.int(14), 6);
      return noise;
    }
    default:
      return random.bytes(random.int(100));
  }
}

/** Sends bytes over a new connection, and gives the broker a moment to close it. */
async function send(bytes: Buffer): Promise<void> {
  const at = broker.bootstrap.lastIndexOf(':');
  const socket = connect(Number(broker.bootstrap.slice(at + 1)), broker.bootstrap.slice(0, at));
  socket.on('error', () => {});
  await new Promise<void>((resolve) => {
    socket.on('close', () => resolve());
    socket.on('data', () => socket.destroy());
    socket.on('connect', () => socket.end(bytes));
    socket.setTimeout(500, () => socket.destroy());
  });
}

test(`after ${FRAMES} broken frames (seed ${SEED}) the broker runs, and others are served`, async () => {
  const random = seededRandom(SEED);
  let sent = 0;
  const values: string[] = [];
  while (sent < FRAMES) {
    const connections = Array.from({ length: 20 }, () => {
      const frames: Buffer[] = [];
      for (let i = 0; i < 10; i++)
        frames.push(random.int(4) === 0 ? validFrame(random) : mutate(validFrame(random), random));
      sent += frames.length;
      return send(Buffer.concat(frames));
    });
    await Promise.all(connections);
    values.push(`bystander ${sent}`);
    await produceBatch(bystander, 'fuzzed', 0, [`bystander ${sent}`]);
    expect(broker.process.exit, broker.process.stderr).toBeUndefined();
  }
  expect(await readAll(bystander, 'fuzzed', 0)).toEqual(values);
});

test('impossible frame sizes close the connection before the frame has arrived', async () => {
  for (const size of [-1, 0x7fffffff, 104_857_601]) {
    const bytes = Buffer.alloc(8);
    bytes.writeInt32BE(size, 0);
    const connection = await connectTo(broker.bootstrap);
    connection.socket.write(bytes);
    await connection.closed;
  }
  await produceBatch(bystander, 'fuzzed', 1, ['still here']);
  expect(await readAll(bystander, 'fuzzed', 1)).toContain('still here');
});
