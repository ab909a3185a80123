/**
 * Tools of the fairness test: a broker process, an ordinary client (the bystander) whose waiting times are measured, and
 * hostile peers. The peers only send, and read nothing unless a test makes them.
 */
import { readFileSync } from 'node:fs';
import { connect, type Socket } from 'node:net';
import { encodeRequest } from '../../../../../src/common/protocol/header.ts';
import { fetchRequest, fetchResponse } from '../../../../../src/common/protocol/messages/01-fetch.ts';
import { metadataRequest, metadataResponse } from '../../../../../src/common/protocol/messages/03-metadata.ts';
import type { Fields, InputFields, MessageSchema } from '../../../../../src/common/protocol/schema.ts';
import { PLAIN_MODULE } from '../../../../../src/common/security/sasl/jaas.ts';
import { type ServedBroker, serve } from '../../../../support/processes.ts';
import { connectTo, type KafkaConnection, produceBatch } from '../../../../support/raw-client.ts';
import { saslHandshake, sendToken } from '../../../../support/raw-sasl.ts';

const MIB = 1024 * 1024;
/** The minimum number of rounds of the bystander; fewer would give no useful median. */
const MIN_ROUNDS = 20;
/** The topic of the bystander. */
const QUIET_TOPIC = 'quiet';
/**
 * Makes glibc return freed buffers to the system. Otherwise it keeps between 0 and 200 MiB of them, by chance, and the
 * resident memory does not show what the broker holds.
 */
const FREES_AT_ONCE = { MALLOC_MMAP_THRESHOLD_: String(128 * 1024) };

/** The arguments of a broker at which everybody has to log in. The bystander knows its password. */
export const WITH_LOGINS = [
  'listener.security.protocol.map=PLAINTEXT:SASL_PLAINTEXT',
  'sasl.enabled.mechanisms=PLAIN',
  'sasl.mechanism.inter.broker.protocol=PLAIN',
  `listener.name.plaintext.plain.sasl.jaas.config=${PLAIN_MODULE} required user_bystander="secret";`,
].flatMap((override) => ['--override', override]);

async function connectBystander(broker: ServedBroker, logsIn: boolean): Promise<KafkaConnection> {
  const connection = await connectTo(broker.bootstrap);
  if (logsIn) await saslHandshake(connection, 'PLAIN').then(() => sendToken(connection, '\0bystander\0secret'));
  return connection;
}

/** The bytes of a request. */
export function frame<F extends Fields>(schema: MessageSchema<F>, version: number, body: InputFields<F>): Buffer {
  return Buffer.concat(encodeRequest(schema, version, 1, 'hostile', body));
}

/** A fetch request for one partition. The broker answers it at once with all records, unless `minBytes` is given. */
export function fetchFrame(topic: string, options: { minBytes?: number; fetchOffset?: number } = {}): Buffer {
  return frame(fetchRequest, 11, {
    maxWaitMs: options.minBytes === undefined ? 0 : 60_000,
    minBytes: options.minBytes ?? 0,
    topics: [
      { topic, partitions: [{ partition: 0, fetchOffset: options.fetchOffset ?? 0, partitionMaxBytes: 0x7fffffff }] },
    ],
  });
}

/** The waiting times for one kind of request, in milliseconds. */
export interface Waits {
  readonly count: number;
  readonly medianMs: number;
  readonly worstMs: number;
}

/** A broker under test, and all its clients. */
export class Scenario {
  readonly broker: ServedBroker;
  readonly #bystander: KafkaConnection;
  readonly #peers = new Set<Socket>();
  readonly #logsIn: boolean;
  #isOver = false;

  private constructor(broker: ServedBroker, bystander: KafkaConnection, logsIn: boolean) {
    this.#logsIn = logsIn;
    this.broker = broker;
    this.#bystander = bystander;
  }

  static async open(args: readonly string[]): Promise<Scenario> {
    const broker = await serve(['--topic', QUIET_TOPIC, ...args], { env: FREES_AT_ONCE });
    const logsIn = WITH_LOGINS.every((arg) => args.includes(arg));
    const scenario = new Scenario(broker, await connectBystander(broker, logsIn), logsIn);
    // These rounds are not measured: the first record creates the partition's files, and the first requests are compiled.
    await scenario.bystander(100, 60_000);
    return scenario;
  }

  get isOver(): boolean {
    return this.#isOver;
  }

  /** The number of open connections of hostile peers. */
  get peerCount(): number {
    return this.#peers.size;
  }

  /** The broker's resident memory; 0 on systems without /proc. */
  get residentMiB(): number {
    try {
      const status = readFileSync(`/proc/${this.broker.ready.pid}/status`, 'utf8');
      return Number(/VmRSS:\s+(\d+) kB/.exec(status)?.[1] ?? 0) / 1024;
    } catch {
      return 0;
    }
  }

  connect(): Promise<KafkaConnection> {
    return connectBystander(this.broker, this.#logsIn);
  }

  /** Fills partition 0 of a topic. Each batch has one record of half a MiB. */
  async fill(topic: string, mebibytes: number): Promise<void> {
    const connection = await this.connect();
    const value = 'x'.repeat(MIB / 2);
    for (let i = 0; i < mebibytes * 2; i++) await produceBatch(connection, topic, 0, [value]);
    connection.close();
  }

  /**
   * Connects peers that read nothing, and sends the same bytes on each connection. Resolves when all are connected or
   * rejected.
   */
  async sendFrom(count: number, ...bytes: readonly Uint8Array[]): Promise<Socket[]> {
    const peers = Array.from({ length: count }, () => this.peer());
    await Promise.all(
      peers.map((peer) => {
        for (const chunk of bytes) peer.write(chunk);
        return new Promise((resolve) => peer.once('connect', resolve).once('close', resolve));
      }),
    );
    return peers;
  }

  /** Opens the connection of a hostile peer. It reads nothing until it is resumed. */
  peer(): Socket {
    const at = this.broker.bootstrap.lastIndexOf(':');
    const peer = connect(Number(this.broker.bootstrap.slice(at + 1)), this.broker.bootstrap.slice(0, at));
    peer.pause();
    peer.on('error', () => {});
    peer.on('close', () => this.#peers.delete(peer));
    this.#peers.add(peer);
    return peer;
  }

  /**
   * Works like an ordinary client for `durationMs`, or longer if that is too short for a median. It produces a record,
   * fetches it, and requests metadata over a new connection. Throws an Error when a response takes longer than
   * `patienceMs`.
   */
  async bystander(durationMs: number, patienceMs: number): Promise<Map<string, Waits>> {
    const waits = new Map<string, number[]>();
    const timed = async <T>(what: string, work: Promise<T>): Promise<T> => {
      const startedMs = performance.now();
      const result = await within(patienceMs, `the bystander waited to ${what}`, work);
      const waitsMs = waits.get(what);
      if (waitsMs === undefined) waits.set(what, [performance.now() - startedMs]);
      else waitsMs.push(performance.now() - startedMs);
      return result;
    };
    const connection = this.#bystander;
    const endMs = performance.now() + durationMs;
    for (let round = 0; round < MIN_ROUNDS || performance.now() < endMs; round++) {
      const fetchOffset = await timed('produce', produceBatch(connection, QUIET_TOPIC, 0, ['a record']));
      const fetched = await timed('fetch', fetchOne(connection, fetchOffset));
      if (fetched === 0) throw new Error(`the bystander did not get its record ${fetchOffset}`);
      const newcomer = await timed('connect and ask for metadata', this.#requestMetadata());
      newcomer.close();
      await new Promise((resolve) => setTimeout(resolve, 5));
    }
    return new Map([...waits].map(([what, waitsMs]) => [what, summary(waitsMs)]));
  }

  async #requestMetadata(): Promise<KafkaConnection> {
    const connection = await this.connect();
    await connection.send(metadataRequest, metadataResponse, 9, { topics: [{ name: QUIET_TOPIC }] });
    return connection;
  }

  /** Closes the connections of all hostile peers. */
  dismissPeers(): void {
    for (const peer of this.#peers) peer.destroy();
  }

  async close(): Promise<void> {
    this.#isOver = true;
    this.dismissPeers();
    this.#bystander.close();
    await this.broker.stop('SIGKILL');
  }
}

async function within<T>(patienceMs: number, what: string, work: Promise<T>): Promise<T> {
  let timer: NodeJS.Timeout | undefined;
  const late = new Promise<never>((_resolve, reject) => {
    timer = setTimeout(() => reject(new Error(`${what} for more than ${patienceMs} ms`)), patienceMs);
  });
  try {
    return await Promise.race([work, late]);
  } finally {
    clearTimeout(timer);
  }
}

async function fetchOne(connection: KafkaConnection, fetchOffset: number): Promise<number> {
  const { responses } = await connection.send(fetchRequest, fetchResponse, 11, {
    maxWaitMs: 1000,
    minBytes: 1,
    topics: [{ topic: QUIET_TOPIC, partitions: [{ partition: 0, fetchOffset, partitionMaxBytes: MIB }] }],
  });
  return responses[0]?.partitions[0]?.records?.length ?? 0;
}

function summary(waitsMs: readonly number[]): Waits {
  const sorted = waitsMs.toSorted((a, b) => a - b);
  return {
    count: sorted.length,
    medianMs: sorted[sorted.length >> 1] ?? 0,
    worstMs: sorted.at(-1) ?? 0,
  };
}
