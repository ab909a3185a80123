import { Duplex } from 'node:stream';
import type { Random } from '../../../src/common/base/random.ts';
import type { Connector } from '../../../src/common/network/connector.ts';
import type { AcceptedStream, ListenFunction, ListenOptions } from '../../../src/server/broker/listeners/tcp-server.ts';
import type { ProcessClock, SimulatedClock } from './simulated-clock.ts';

/** The conditions of a simulated network. */
export interface LinkConditions {
  readonly minDelayMs: number;
  readonly maxDelayMs: number;
  /** The chance that a piece of a stream takes `stallMs` longer, as when packets are lost and sent again. */
  readonly stallChance: number;
  readonly stallMs: number;
}

/** Half of the requests or responses of these APIs take up to `maxDelayMs` longer, so that others overtake them. */
export interface SlowApis {
  readonly apiKeys: readonly number[];
  readonly delaysRequests: boolean;
  readonly maxDelayMs: number;
}

const RETRANSMISSION_MS = 1000;

export const CALM_LINKS: LinkConditions = { minDelayMs: 0.1, maxDelayMs: 2, stallChance: 0, stallMs: 0 };

/** A process that can use the simulated network. */
export interface SimulatedProcess {
  readonly host: string;
  readonly clock: ProcessClock;
}

interface BoundPort {
  readonly process: SimulatedProcess;
  readonly options: ListenOptions;
}

function refused(code: string, where: string): Error {
  return Object.assign(new Error(`${code} ${where}`), { code });
}

/** Data that was written at one moment, and travels together. */
interface Segment {
  readonly sentAtMs: number;
  readonly chunks: Uint8Array[];
  /** True when the sender has ended the stream after this data. */
  isLast: boolean;
}

/**
 * One end of a connection. It has the type and the events of a Duplex, but none of Node's buffering, so that everything
 * happens on the simulated clock.
 */
export class SimulatedSocket extends Duplex implements AcceptedStream {
  readonly process: SimulatedProcess;
  readonly localAddress: string;
  readonly localPort: number;
  readonly remoteAddress: string;
  readonly remotePort: number;
  readonly #network: SimulatedInternet;
  peer: SimulatedSocket | undefined;
  /** Data that is written before this is true waits. */
  isConnected = false;
  #segment: Segment | undefined;
  readonly #waiting: Segment[] = [];
  #arrivesAtMs = 0;
  #isReading = true;
  #received: Uint8Array[] = [];
  #hasEnded = false;
  apiKey: number | undefined;

  constructor(network: SimulatedInternet, process: SimulatedProcess, localPort: number, host: string, port: number) {
    super();
    this.#network = network;
    this.process = process;
    this.localAddress = process.host;
    this.localPort = localPort;
    this.remoteAddress = host;
    this.remotePort = port;
  }

  override write(chunk: Uint8Array, encodingOrDone?: unknown, done?: unknown): boolean {
    const sent = typeof encodingOrDone === 'function' ? encodingOrDone : done;
    if (!this.destroyed && !this.process.clock.isDead) this.#send(chunk);
    if (typeof sent === 'function') sent();
    return true;
  }

  #send(chunk: Uint8Array | undefined): void {
    const nowMs = this.#network.clock.monotonicMs();
    // The kernel copies the data, too: the caller may use its buffer again.
    const copy = chunk === undefined ? undefined : Buffer.from(chunk);
    const known = this.#segment;
    if (known !== undefined && known.sentAtMs === nowMs && !known.isLast) {
      if (copy === undefined) known.isLast = true;
      else known.chunks.push(copy);
      return;
    }
    const segment: Segment = { sentAtMs: nowMs, chunks: copy === undefined ? [] : [copy], isLast: copy === undefined };
    this.#segment = segment;
    if (this.isConnected) this.#deliver(segment);
    else this.#waiting.push(segment);
  }

  /** Marks the connection as made, and sends the waiting data. */
  opened(): void {
    this.isConnected = true;
    for (const segment of this.#waiting.splice(0)) this.#deliver(segment);
  }

  #deliver(segment: Segment): void {
    const { clock } = this.#network;
    const nowMs = clock.monotonicMs();
    // A stream keeps its order: later data never arrives earlier.
    this.#arrivesAtMs = Math.max(this.#arrivesAtMs, nowMs + this.#network.delayMs() + this.#apiDelayMs(segment));
    clock.schedule(this.#arrivesAtMs - nowMs, () => this.#arrive(segment));
  }

  // A request begins with its size and its API key. A response belongs to the last request of the other side.
  #apiDelayMs({ chunks }: Segment): number {
    const isClient = this.localPort >= FIRST_EPHEMERAL_PORT;
    if (isClient && chunks[0] !== undefined) {
      this.apiKey = chunks[0][5];
      this.#network.onRequest?.(this, chunks);
    }
    return this.#network.apiDelayMs(isClient ? this.apiKey : this.peer?.apiKey, isClient);
  }

  #arrive(segment: Segment): void {
    if (this.#segment === segment) this.#segment = undefined;
    const { peer } = this;
    if (peer === undefined) return;
    this.#network.whenOpen(this.process.host, peer.process.host, () => {
      if (peer.process.clock.isDead) {
        // If the machine has restarted, it does not know this connection and resets it. While the machine is down, nobody
        // answers, and TCP sends the data again.
        if (this.#network.isUp(peer.process.host)) this.#network.later(() => this.reset('ECONNRESET'));
        else if (!this.destroyed) this.process.clock.schedule(RETRANSMISSION_MS, () => this.#arrive(segment));
        return;
      }
      peer.process.clock.run(() => {
        for (const chunk of segment.chunks) peer.#receive(chunk);
        if (segment.isLast) peer.#receiveEnd();
      });
    });
  }

  #receive(chunk: Uint8Array): void {
    if (this.destroyed) return;
    if (this.#isReading && this.#received.length === 0) this.#emitData(chunk);
    else this.#received.push(chunk);
  }

  #emitData(chunk: Uint8Array): void {
    const at = this.#network.splitAt(chunk.length);
    if (at === 0) {
      this.emit('data', chunk);
      return;
    }
    this.emit('data', chunk.subarray(0, at));
    if (this.destroyed) return;
    if (this.#isReading) this.emit('data', chunk.subarray(at));
    else this.#received.unshift(chunk.subarray(at));
  }

  #receiveEnd(): void {
    if (this.destroyed) return;
    this.#hasEnded = true;
    if (this.#received.length === 0) this.#close();
  }

  override resume(): this {
    this.#isReading = true;
    if (this.#received.length > 0) this.process.clock.schedule(0, () => this.#emitWaiting());
    return this;
  }

  #emitWaiting(): void {
    while (this.#isReading && !this.destroyed) {
      const chunk = this.#received.shift();
      if (chunk === undefined) break;
      this.#emitData(chunk);
    }
    if (this.#hasEnded && this.#received.length === 0 && !this.destroyed) this.#close();
  }

  override pause(): this {
    this.#isReading = false;
    return this;
  }

  /** Ends the connection with an error, on behalf of the other side or the network. */
  reset(code: string): void {
    this.process.clock.run(() => {
      if (this.destroyed) return;
      this.destroyed = true;
      this.emit('error', refused(code, `${this.remoteAddress}:${this.remotePort}`));
      this.#forget();
      this.emit('close');
    });
  }

  #close(): void {
    if (!this.destroyed) this.#send(undefined);
    this.destroyed = true;
    this.#forget();
    this.emit('close');
  }

  #forget(): void {
    this.#network.forget(this);
    this.#received = [];
  }

  override destroy(error?: Error): this {
    if (this.destroyed) return this;
    this.#send(undefined);
    this.destroyed = true;
    this.#forget();
    this.process.clock.schedule(0, () => {
      if (error !== undefined) this.emit('error', error);
      this.emit('close');
    });
    return this;
  }

  destroySoon(): void {
    this.destroy();
  }

  setNoDelay(): this {
    return this;
  }

  override cork(): void {}

  override uncork(): void {}
}

const FIRST_EPHEMERAL_PORT = 32_768;

/**
 * TCP between simulated processes. Streams keep their order, but can be slow, stall or break, and hosts can be cut off
 * from each other. Data that is sent over a cut link arrives when the link works again, unless the connection has ended by
 * then.
 */
export class SimulatedInternet {
  readonly clock: SimulatedClock;
  readonly #random: Random;
  conditions: LinkConditions = CALM_LINKS;
  slowApis: SlowApis | undefined;
  /** Gets the bytes that a client sends at one moment. More may be added to them during that moment. */
  onRequest: ((socket: SimulatedSocket, chunks: readonly Uint8Array[]) => void) | undefined;
  readonly #ports = new Map<string, BoundPort>();
  readonly #sockets = new Set<SimulatedSocket>();
  readonly #cuts = new Set<string>();
  readonly #held = new Map<string, (() => void)[]>();
  readonly #down = new Set<string>();
  readonly #refusedLinks = new Set<readonly string[]>();
  #nextPort = FIRST_EPHEMERAL_PORT;

  constructor(clock: SimulatedClock, random: Random) {
    this.clock = clock;
    this.#random = random;
  }

  delayMs(): number {
    const { minDelayMs, maxDelayMs, stallChance, stallMs } = this.conditions;
    const delayMs = minDelayMs + this.#random.float() * (maxDelayMs - minDelayMs);
    return stallChance > 0 && this.#random.float() < stallChance ? delayMs + stallMs : delayMs;
  }

  apiDelayMs(apiKey: number | undefined, isRequest: boolean): number {
    const slow = this.slowApis;
    const isSlow = slow?.delaysRequests === isRequest && slow.apiKeys.includes(apiKey ?? -1);
    return isSlow ? this.#random.int(2) * this.#random.int(slow.maxDelayMs) : 0;
  }

  /** The position at which a piece is split in two; 0 = it stays whole. */
  splitAt(length: number): number {
    return length > 1 && this.#random.int(32) === 0 ? 1 + this.#random.int(length - 1) : 0;
  }

  later(run: () => void): void {
    this.clock.schedule(this.delayMs(), run);
  }

  /** Runs the function at once, or when the link from one host to the other works again. */
  whenOpen(from: string, to: string, run: () => void): void {
    const way = `${from}>${to}`;
    const held = this.#held.get(way);
    if (held === undefined && !this.#cuts.has(way)) run();
    else if (held === undefined) this.#held.set(way, [run]);
    else held.push(run);
  }

  /** Cuts one direction. */
  cut(from: string, to: string): void {
    if (from !== to) this.#cuts.add(`${from}>${to}`);
  }

  /** Cuts a host off from `others`, both ways. */
  isolate(host: string, others: Iterable<string>): void {
    for (const other of others) {
      this.cut(host, other);
      this.cut(other, host);
    }
  }

  /** Removes all cuts. Held data is delivered in its order. */
  heal(): void {
    this.#cuts.clear();
    for (const [way, held] of [...this.#held]) {
      this.later(() => {
        if (this.#cuts.has(way)) return;
        this.#held.delete(way);
        for (const run of held) run();
      });
    }
  }

  get hasCuts(): boolean {
    return this.#cuts.size > 0;
  }

  isCut(from: string, to: string): boolean {
    return this.#cuts.has(`${from}>${to}`);
  }

  isUp(host: string): boolean {
    return !this.#down.has(host);
  }

  setUp(host: string): void {
    this.#down.delete(host);
  }

  /**
   * Removes a process from the network. With `isMachine` its whole machine stopped, and the other side of its connections
   * gets no notice.
   */
  processEnded(process: SimulatedProcess, isMachine: boolean): void {
    for (const [address, bound] of this.#ports) if (bound.process.clock === process.clock) this.#ports.delete(address);
    if (isMachine) this.#down.add(process.host);
    for (const socket of [...this.#sockets]) {
      if (socket.process.clock !== process.clock) continue;
      this.#sockets.delete(socket);
      const { peer } = socket;
      if (!isMachine && peer !== undefined) {
        this.later(() => this.whenOpen(process.host, peer.process.host, () => peer.reset('ECONNRESET')));
      }
    }
  }

  forget(socket: SimulatedSocket): void {
    this.#sockets.delete(socket);
  }

  /** Breaks a random connection. Each end notices it after its own delay. */
  breakOne(): void {
    const sockets = [...this.#sockets];
    const socket = sockets[this.#random.int(Math.max(1, sockets.length))];
    if (socket === undefined) return;
    this.later(() => socket.reset('ECONNRESET'));
    this.later(() => socket.peer?.reset('ECONNRESET'));
  }

  /** Breaks all connections of a host, or those with `peers`. */
  resetConnectionsOf(host: string, peers?: readonly string[]): void {
    for (const socket of this.#sockets) {
      if (socket.localAddress !== host || peers?.includes(socket.remoteAddress) === false) continue;
      this.later(() => socket.reset('ECONNRESET'));
      this.later(() => socket.peer?.reset('ECONNRESET'));
    }
  }

  /** For a while, a host looks dead to `peers`: connections between them break, and new ones are refused. */
  refuse(host: string, peers: readonly string[], durationMs: number): void {
    const links = peers.flatMap((peer) => [`${host}>${peer}`, `${peer}>${host}`]);
    this.#refusedLinks.add(links);
    this.resetConnectionsOf(host, peers);
    this.clock.schedule(durationMs, () => this.#refusedLinks.delete(links));
  }

  /** The function with which a process listens on a port. */
  listenOf(process: SimulatedProcess): ListenFunction {
    return (options) => {
      const port = options.port === 0 ? this.#nextPort++ : options.port;
      // A process that is killed while it starts still runs to its first timer. It must not take a port from its successor.
      if (process.clock.isDead) return Promise.resolve({ port, close: () => {} });
      const address = `${options.host}:${port}`;
      if (this.#ports.has(address)) return Promise.reject(refused('EADDRINUSE', address));
      const bound = { process, options };
      this.#ports.set(address, bound);
      return Promise.resolve({
        port,
        close: () => {
          if (this.#ports.get(address) === bound) this.#ports.delete(address);
        },
      });
    };
  }

  /** The function with which a process connects to a host. */
  connectorOf(process: SimulatedProcess): Connector {
    return (host, port) => {
      const localPort = this.#nextPort++;
      const socket = new SimulatedSocket(this, process, localPort, host, port);
      this.#sockets.add(socket);
      this.later(() => this.whenOpen(process.host, host, () => this.#accept(socket, host, port)));
      return socket;
    };
  }

  #accept(socket: SimulatedSocket, host: string, port: number): void {
    if (socket.destroyed || socket.process.clock.isDead || !this.isUp(host)) return;
    const bound = this.#ports.get(`${host}:${port}`);
    if (
      bound === undefined ||
      [...this.#refusedLinks].some((links) => links.includes(`${socket.localAddress}>${host}`))
    ) {
      this.later(() => this.whenOpen(host, socket.process.host, () => socket.reset('ECONNREFUSED')));
      return;
    }
    const accepted = new SimulatedSocket(this, bound.process, port, socket.process.host, socket.localPort);
    accepted.peer = socket;
    socket.peer = accepted;
    accepted.isConnected = true;
    this.#sockets.add(accepted);
    bound.process.clock.run(() => bound.options.onStream(accepted));
    this.later(() => {
      this.whenOpen(host, socket.process.host, () => {
        if (!socket.process.clock.isDead) socket.opened();
      });
    });
  }
}
