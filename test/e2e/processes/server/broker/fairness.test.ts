/**
 * Goal: no peer can end the broker or keep it from serving other clients. It does not matter what the peer sends, or that
 * it does not read. Each entry of the table is something that peers do while an ordinary client (the bystander) works.
 * OTTLA_FAIRNESS_SECONDS sets the length of a run, and prints the waits and the memory. The tests in
 * `test/server/broker/listeners` guard both, by counting turns and bytes.
 */
import { afterEach, describe, expect, test } from 'vitest';
import { fetchRequest } from '../../../../../src/common/protocol/messages/01-fetch.ts';
import { listOffsetsRequest } from '../../../../../src/common/protocol/messages/02-list-offsets.ts';
import { metadataRequest } from '../../../../../src/common/protocol/messages/03-metadata.ts';
import { saslHandshakeRequest } from '../../../../../src/common/protocol/messages/17-sasl-handshake.ts';
import { apiVersionsRequest } from '../../../../../src/common/protocol/messages/18-api-versions.ts';
import { saslAuthenticateRequest } from '../../../../../src/common/protocol/messages/36-sasl-authenticate.ts';
import { fetchFrame, frame, Scenario, WITH_LOGINS } from './fairness-harness.ts';

/** A bystander that waits so long is not served at all. */
const PATIENCE_MS = 60_000;
const SECONDS = Number(process.env['OTTLA_FAIRNESS_SECONDS'] ?? 2);
const SHOWS_FIGURES = process.env['OTTLA_FAIRNESS_SECONDS'] !== undefined;

const MIB = 1024 * 1024;
/** The smallest value that Kafka allows with the default of `socket.request.max.bytes`. */
const LIMIT_MIB = 100;
const LIMITS = ['--override', `queued.max.request.bytes=${LIMIT_MIB * MIB}`];

const MANY_PARTITIONS = [
  { topic: 'many', partitions: Array.from({ length: 100 }, (_, partition) => ({ partition, partitionMaxBytes: MIB })) },
];
/** A request with nearly the largest number of array elements: a broker accepts 100,000. */
const WIDE_REQUEST = frame(listOffsetsRequest, 7, {
  topics: [{ name: 'quiet', partitions: Array.from({ length: 99_000 }, (_, partitionIndex) => ({ partitionIndex })) }],
});

interface Disturbance {
  readonly what: string;
  /** Arguments of the broker. */
  readonly args?: readonly string[];
  /** Resolves when the disturbance has begun. It may go on until the scenario is closed. */
  begin(scenario: Scenario): Promise<unknown>;
}

function announced(sizeBytes: number): Buffer {
  const size = Buffer.alloc(4);
  size.writeInt32BE(sizeBytes);
  return size;
}

/** Repeats a step until the scenario is closed. The pauses let the bystander work, which runs in this process, too. */
function repeatStep(scenario: Scenario, step: () => void, everyMs = 10): void {
  const timer = setInterval(() => {
    if (scenario.isOver) clearInterval(timer);
    else step();
  }, everyMs);
}

const DISTURBANCES: readonly Disturbance[] = [
  {
    what: 'a dozen consumers do not read their large responses',
    args: ['--topic', 'large'],
    async begin(scenario) {
      await scenario.fill('large', 60);
      await scenario.sendFrom(12, Buffer.concat(Array<Buffer>(20).fill(fetchFrame('large'))));
    },
  },
  {
    what: 'a thousand consumers do not read their responses',
    args: ['--topic', 'large'],
    async begin(scenario) {
      await scenario.fill('large', 8);
      await scenario.sendFrom(1000, fetchFrame('large'));
    },
  },
  {
    what: 'a dozen requests of 100 MB are never completed',
    async begin(scenario) {
      const part = Buffer.alloc(8 * MIB);
      await scenario.sendFrom(12, announced(99 * MIB), ...Array<Buffer>(8).fill(part));
    },
  },
  {
    what: 'a hundred requests of 10 MB arrive at once and are never completed',
    async begin(scenario) {
      await scenario.sendFrom(100, announced(10 * MIB), Buffer.alloc(9 * MIB));
    },
  },
  {
    what: 'two thousand clients announce a request of 100 MB and never send it',
    begin: (scenario) => scenario.sendFrom(2000, announced(99 * MIB), Buffer.alloc(100)),
  },
  {
    what: 'requests arrive one byte at a time',
    async begin(scenario) {
      const request = frame(apiVersionsRequest, 3, {});
      const peers = await scenario.sendFrom(50);
      let at = 0;
      repeatStep(scenario, () => {
        for (const peer of peers) peer.write(request.subarray(at, at + 1));
        at = (at + 1) % request.length;
      });
    },
  },
  {
    what: 'two hundred consumers wait for more bytes than the topic has',
    async begin(scenario) {
      await scenario.fill('quiet', 8);
      await scenario.sendFrom(200, fetchFrame('quiet', { minBytes: 10 * MIB }));
    },
  },
  {
    what: 'a thousand new consumers wait for more bytes than the topic has',
    args: ['--topic', 'large'],
    async begin(scenario) {
      await scenario.fill('large', 32);
      await scenario.sendFrom(1000, fetchFrame('large', { minBytes: 50 * MIB }));
    },
  },
  {
    what: 'a hundred clients send many requests and do not read the responses',
    async begin(scenario) {
      const many = Buffer.concat(Array.from({ length: 20_000 }, () => frame(apiVersionsRequest, 3, {})));
      await scenario.sendFrom(100, many);
    },
  },
  {
    what: 'hundreds of clients request the metadata of thousands of partitions and do not read it',
    args: ['--topic', 'wide:2500'],
    async begin(scenario) {
      await scenario.sendFrom(500, Buffer.concat(Array<Buffer>(20).fill(frame(metadataRequest, 12, { topics: null }))));
    },
  },
  {
    what: 'thousands of consumers wait for records of many partitions',
    args: ['--topic', 'many:100'],
    begin: (scenario) =>
      scenario.sendFrom(2000, frame(fetchRequest, 11, { maxWaitMs: 30_000, minBytes: 1, topics: MANY_PARTITIONS })),
  },
  {
    what: 'hundreds of consumers read large responses at a few KB per second',
    args: ['--topic', 'large'],
    async begin(scenario) {
      await scenario.fill('large', 8);
      const peers = await scenario.sendFrom(200, Buffer.concat(Array<Buffer>(20).fill(fetchFrame('large'))));
      repeatStep(scenario, () => peers.map((peer) => peer.read(Math.min(peer.readableLength, 64))));
    },
  },
  {
    what: 'a dozen clients keep sending requests with 99,000 elements',
    async begin(scenario) {
      for (const peer of await scenario.sendFrom(12, WIDE_REQUEST, WIDE_REQUEST)) {
        // After each response, the next request follows.
        let answeredBytes = 0;
        peer.on('data', (chunk: Buffer) => {
          answeredBytes += chunk.length;
          if (answeredBytes < WIDE_REQUEST.length) return;
          answeredBytes = 0;
          peer.write(WIDE_REQUEST);
        });
        peer.resume();
      }
    },
  },
  {
    what: 'three hundred new clients send one request with 99,000 elements each',
    begin: (scenario) => scenario.sendFrom(300, WIDE_REQUEST),
  },
  {
    what: 'clients keep connecting and disconnecting',
    begin: async (scenario) => {
      repeatStep(scenario, () => {
        if (scenario.peerCount < 500) void scenario.sendFrom(20).then((peers) => peers.map((peer) => peer.destroy()));
      });
    },
  },
  {
    what: 'strangers stay silent, log in one byte at a time, send too much, and guess passwords',
    args: WITH_LOGINS,
    async begin(scenario) {
      const handshake = frame(saslHandshakeRequest, 1, { mechanism: 'PLAIN' });
      const guess = frame(saslAuthenticateRequest, 2, { authBytes: Buffer.from('\0bystander\0guess') });
      await scenario.sendFrom(500);
      await scenario.sendFrom(100, announced(99 * MIB), Buffer.alloc(MIB));
      await scenario.sendFrom(200, handshake, Buffer.concat(Array<Buffer>(1000).fill(guess)));
      const slow = await scenario.sendFrom(50, handshake, announced(500_000));
      repeatStep(scenario, () => slow.map((peer) => peer.write('x')));
    },
  },
  {
    what: 'three thousand connections stay idle',
    begin: (scenario) => scenario.sendFrom(3000),
  },
];

let scenario: Scenario | undefined;
afterEach(async () => {
  await scenario?.close();
  scenario = undefined;
});

describe('an ordinary client is served while', () => {
  test.each(DISTURBANCES)('$what', async ({ what, args = [], begin }) => {
    scenario = await Scenario.open([...LIMITS, ...args]);
    const { broker } = scenario;
    let mostMiB = 0;
    const here = scenario;
    const measure = (): void => {
      mostMiB = Math.max(mostMiB, here.residentMiB);
    };
    if (SHOWS_FIGURES) repeatStep(here, measure);
    await begin(scenario);
    const waits = await scenario.bystander(SECONDS * 1000, PATIENCE_MS);
    if (SHOWS_FIGURES) process.stderr.write(`${what}: ${mostMiB.toFixed(0)} MiB ${JSON.stringify([...waits])}\n`);
    expect(broker.process.exit).toBeUndefined();
  });
});
