import type { Clock, Timer } from '../../../common/base/clock.ts';
import { messageOf } from '../../../common/base/errors.ts';
import type { Logger } from '../../../common/base/logger.ts';
import { formatClient, type ProblemListener, ReportedProblemError } from './client-problems.ts';
import type { ConnectionInfo, PeerChannel, ResponseSink } from './connection-info.ts';
import {
  FrameReader,
  HttpClientError,
  isBorrowed,
  OtherProtocolError,
  receiveBuffer,
  TlsClientError,
  ZooKeeperClientError,
} from './frame-reader.ts';
import { type HttpAcceptorFunction, HttpStream } from './http-stream.ts';
import type { MemoryAccount, MemoryAccountOwner, NetworkMemory } from './network-memory.ts';
import { isProbeStart } from './own-probes.ts';
import { ReadAhead } from './read-ahead.ts';
import { LONG_TASK_MS, type RequestScheduler } from './request-scheduler.ts';
import type { AcceptedStream, ByteReader } from './tcp-server.ts';

const PRODUCE = 0;
/** A request with at least this estimated processing time may be queued for a time slice. */
const SLOW_REQUEST_MS = 1;
/** A larger request can have a thousand elements, so its processing time is estimated separately. */
const MAX_SMALL_REQUEST_BYTES = 1024;
/** Under memory pressure, a connection reads no more than this per event loop iteration. libuv would do 32 reads. */
const MAX_READ_BYTES_PER_TICK = 512 * 1024;

/**
 * The expected duration of a connection's requests: the shorter one of the last two, because the longer one may include
 * an unrelated pause. Whole milliseconds, because V8 stores them without an allocation.
 */
class DurationEstimate {
  estimatedMs: number;
  #lastMs = LONG_TASK_MS;

  /** @param estimatedMs the estimate before the first request */
  constructor(estimatedMs: number) {
    this.estimatedMs = estimatedMs;
  }

  record(ms: number): void {
    const wholeMs = ms | 0;
    this.estimatedMs = Math.min(wholeMs, this.#lastMs);
    this.#lastMs = wholeMs;
  }
}

/** Handles one request frame. Responds through the sink, now or later, at most once. */
export type FrameHandler = (
  frame: Buffer,
  connection: ConnectionInfo,
  sink: ResponseSink,
  channel: PeerChannel,
) => void;

export interface ServerConnectionOptions {
  readonly socket: AcceptedStream;
  readonly info: ConnectionInfo;
  readonly maxRequestBytes: number;
  readonly memory: NetworkMemory;
  readonly scheduler: RequestScheduler;
  readonly handleFrame: FrameHandler;
  /** Returns the acceptor for HTTP clients. Without one, they are disconnected. */
  readonly httpAcceptor: () => HttpAcceptorFunction | undefined;
  /** Responds to a ZooKeeper health check; undefined disconnects the client. */
  readonly fourLetterResponse?: (command: string) => string | undefined;
  readonly problems: ProblemListener;
  readonly clock: Clock;
  readonly logger: Logger;
  readonly onClosed: (connection: ServerConnection) => void;
}

/**
 * One client's connection. Like Kafka, it handles one request at a time: the next one starts when the response was
 * handed to the socket and the peer has taken most of it. This keeps the responses in order. A peer that does not read
 * can occupy only the memory of one response, and of the requests that came with one read.
 */
export class ServerConnection implements PeerChannel, ByteReader, MemoryAccountOwner {
  readonly info: ConnectionInfo;
  /** True when an HTTP server has taken the connection over, and has responded to or admitted a request. */
  isServedByHttp = false;
  readonly #options: ServerConnectionOptions;
  readonly #socket: AcceptedStream;
  readonly #reader: FrameReader;
  readonly #closeListeners = new Set<() => void>();
  #frames: Buffer[] = [];
  #readAhead: ReadAhead | undefined;
  /** True while a handler works on a request of this connection. */
  #isHandling = false;
  /** True while the client has not read the last response. */
  #isDraining = false;
  /** True while no bytes are read from the socket. */
  #isPaused = false;
  #isInLoop = false;
  /** True while the connection is queued for a time slice. */
  #isWaiting = false;
  /** Set while the connection is muted by a quota. */
  #muteTimer: Timer | undefined;
  readonly #smallRequestEstimate = new DurationEstimate(0);
  readonly #largeRequestEstimate = new DurationEstimate(LONG_TASK_MS);
  #isClosed = false;
  #isClosedByBroker = false;
  readonly #memoryAccount: MemoryAccount;
  /** The bytes of an incomplete request that are charged to the account. */
  #partialBytes = 0;
  /** The bytes of the incomplete request that were read without a pause. */
  #readBytes = 0;
  /** True while reading is paused until the next event loop iteration. */
  #isReadDeferred = false;
  /** The bytes of the current request that are charged to the account. */
  #currentRequestBytes = 0;
  #unreadBytes = 0;
  #lastActiveMs: number;

  constructor(options: ServerConnectionOptions) {
    this.#options = options;
    this.#socket = options.socket;
    this.info = options.info;
    this.#lastActiveMs = options.clock.monotonicMs();
    const { maxRequestBytes, memory } = options;
    this.#memoryAccount = memory.open(this);
    this.#reader = new FrameReader(maxRequestBytes, memory.buffers, (frame) => this.#receive(frame));
    const socket = options.socket;
    socket.setNoDelay(true);
    if (socket.readInto === undefined) socket.on('data', this.#onData);
    else socket.readInto(this);
    socket.on('drain', () => this.#onDrain());
    // A peer that resets the connection is an ordinary event; 'close' follows.
    socket.on('error', () => {});
    socket.on('close', () => this.#onClose());
    // A socket that was held until the broker was ready is paused.
    socket.resume();
  }

  isConnected(): boolean {
    return !this.#isClosed;
  }

  onClose(run: () => void): () => void {
    if (this.#isClosed) {
      run();
      return () => {};
    }
    this.#closeListeners.add(run);
    return () => this.#closeListeners.delete(run);
  }

  mute(timeMs: number): void {
    if (this.#isClosed) return;
    this.#muteTimer?.cancel();
    this.#muteTimer = this.#options.clock.schedule(timeMs, this.#unmute, true);
  }

  readAhead(): number {
    this.#readAhead ??= new ReadAhead(this.#options.clock, this.#frames);
    return this.#readAhead.waitedMs;
  }

  readonly #unmute = (): void => {
    this.#muteTimer = undefined;
    this.#lastActiveMs = this.#options.clock.monotonicMs();
    this.#processRequests();
  };

  /** Lowers the size limit of the next requests; -1 = the ordinary limit. */
  limitRequestSize(maxBytes: number): void {
    const { maxRequestBytes } = this.#options;
    this.#reader.maxFrameBytes = maxBytes < 0 ? maxRequestBytes : Math.min(maxBytes, maxRequestBytes);
  }

  get lastActiveMs(): number {
    return this.#lastActiveMs;
  }

  get unreadBytes(): number {
    return this.#unreadBytes;
  }

  resumeReceiving(): void {
    this.#pauseOrResumeReading();
  }

  /** Milliseconds since bytes were received or sent; 0 while a request is being handled, or the connection is muted. */
  idleMs(nowMs: number): number {
    return this.#isHandling || this.#muteTimer !== undefined ? 0 : nowMs - this.#lastActiveMs;
  }

  /** Closes at once. Responses that the system does not accept now are lost. */
  close(reason?: string): void {
    if (this.#isClosed) return;
    if (reason !== undefined) this.#options.logger.warn(`closing the connection ${this.info.id}: ${reason}`);
    this.#isClosedByBroker = true;
    this.#socket.uncork();
    this.#socket.destroy();
    this.#onClose();
  }

  /** Closes after all written data has been sent. */
  closeWhenSent(): void {
    this.#isClosedByBroker = true;
    if (!this.#isClosed) this.#socket.destroySoon();
  }

  // Copies the data of a stream that uses its own buffers.
  readonly #onData = (chunk: Buffer): void => {
    for (let at = 0; at < chunk.length && !this.#isClosed;) {
      const count = chunk.copy(this.#reader.nextReadBuffer(), 0, at);
      this.onBytesRead(count);
      at += count;
    }
  };

  nextReadBuffer(): Buffer {
    return this.#reader.nextReadBuffer();
  }

  onBytesRead(count: number): void {
    this.#lastActiveMs = this.#options.clock.monotonicMs();
    try {
      this.#reader.onBytesRead(count);
    } catch (error) {
      const httpAcceptor = error instanceof HttpClientError ? this.#options.httpAcceptor() : undefined;
      if (error instanceof HttpClientError && httpAcceptor !== undefined) this.#serveHttp(httpAcceptor, error.received);
      else if (error instanceof OtherProtocolError && isProbeStart(error.received)) this.close();
      else if (error instanceof TlsClientError) this.close(this.#recordTlsClient());
      else if (error instanceof ZooKeeperClientError) this.#respondToZooKeeperClient(error);
      else this.#rejectInvalidFrame(messageOf(error));
      return;
    }
    this.#chargePartial();
    if (this.#partialBytes > 0 && this.#options.memory.isContended) this.#maybeDeferRead(count);
    this.#processRequests();
    if (this.#frames.length > 0) this.#copyWaitingFrames();
  }

  #respondToZooKeeperClient({ command, message }: ZooKeeperClientError): void {
    const response = command === undefined ? undefined : this.#options.fourLetterResponse?.(command);
    if (response === undefined) this.close(message);
    else {
      this.#socket.write(Buffer.from(response));
      this.closeWhenSent();
    }
  }

  // Invalid bytes before the first request may not come from a Kafka client, so they are not recorded as a problem.
  #rejectInvalidFrame(reason: string): void {
    const { problems, maxRequestBytes } = this.#options;
    if (this.info.requestCount > 0 && this.#reader.maxFrameBytes === maxRequestBytes)
      problems.onClientProblem({
        kind: 'connection-closed',
        client: this.info,
        clientId: this.info.clientId,
        describe: () =>
          `is disconnected, because it sent a request that is malformed, or larger than socket.request.max.bytes (${maxRequestBytes})`,
        subject: { reason: 'size' },
      });
    this.close(reason);
  }

  #recordTlsClient(): string {
    const { securityProtocol } = this.info.listener;
    const describe = () =>
      `uses TLS, but this listener is ${securityProtocol}; set security.protocol=${securityProtocol} (ssl: false) in the client`;
    this.#options.problems.onClientProblem({ kind: 'tls-client', client: this.info, clientId: '', describe });
    return `${formatClient(this.info, '')} ${describe()}`;
  }

  // From now on, the connection belongs to an HTTP server. Its limits, its idle time and its memory are still counted here.
  #serveHttp(httpAcceptor: HttpAcceptorFunction, received: Buffer): void {
    const socket = this.#socket;
    socket.off('data', this.#onData);
    const stream = new HttpStream(socket, (bytes) => {
      if (this.#isClosed) return;
      this.isServedByHttp ||= bytes > 0;
      this.#lastActiveMs = this.#options.clock.monotonicMs();
      this.#unreadBytes += bytes;
      this.#memoryAccount.add(bytes);
    });
    if (socket.readInto === undefined) socket.on('data', (chunk: Buffer) => stream.receive(chunk));
    else socket.readInto(stream);
    this.onClose(() => stream.destroy());
    stream.once('admitted', () => {
      this.isServedByHttp = true;
    });
    stream.receive(received);
    httpAcceptor(stream, this.info);
  }

  #maybeDeferRead(count: number): void {
    this.#readBytes += count;
    if (this.#readBytes < MAX_READ_BYTES_PER_TICK || this.#isReadDeferred) return;
    this.#readBytes = 0;
    this.#isReadDeferred = true;
    this.#options.clock.schedule(0, () => {
      this.#isReadDeferred = false;
      this.#pauseOrResumeReading();
    });
  }

  #chargePartial(): void {
    const { partialBytes } = this.#reader;
    if (partialBytes === this.#partialBytes) return;
    this.#memoryAccount.add(partialBytes - this.#partialBytes);
    this.#partialBytes = partialBytes;
    if (partialBytes === 0) this.#memoryAccount.onRequestComplete();
  }

  // Requests that have to wait are copied, because all connections share the receive buffer.
  #copyWaitingFrames(): void {
    const frames = this.#frames;
    const first = frames.findIndex(isBorrowed);
    const start = frames[first];
    const last = frames.at(-1);
    if (start === undefined || last === undefined) return;
    const from = start.byteOffset;
    const sizeBytes = last.byteOffset + last.length - from;
    // A single request has a buffer of the pool, which is given back after the request. Several requests share one copy.
    const copy = start === last ? this.#options.memory.buffers.allocate(sizeBytes) : Buffer.allocUnsafeSlow(sizeBytes);
    receiveBuffer.copy(copy, 0, from, from + sizeBytes);
    for (let i = first; i < frames.length; i++) {
      const frame = frames[i];
      if (frame !== undefined)
        frames[i] = copy.subarray(frame.byteOffset - from, frame.byteOffset - from + frame.length);
    }
  }

  #receive(frame: Buffer): void {
    this.#memoryAccount.add(frame.length);
    this.#frames.push(frame);
    if (this.#readAhead?.add(frame, this.#isHandling) === false) this.#readAhead = undefined;
  }

  // A loop instead of recursion: pipelined requests that complete synchronously must not overflow the stack.
  #processRequests(hasTimeSlice = false): void {
    if (this.#isInLoop || this.#isWaiting) return;
    this.#isInLoop = true;
    // The responses to pipelined requests share one system call, which costs a quarter of a small request.
    const isPipelined = this.#frames.length > 1;
    if (isPipelined) this.#socket.cork();
    if (this.#frames.length > 0) this.#handleAll(hasTimeSlice);
    if (isPipelined) this.#socket.uncork();
    this.#isInLoop = false;
    this.#pauseOrResumeReading();
  }

  // Handles the first request at once, unless it is expected to take long. Further requests may have to wait for a time
  // slice.
  #handleAll(hasTimeSlice: boolean): void {
    const { clock, scheduler } = this.#options;
    const startedMs = this.#lastActiveMs;
    let isFirst = true;
    while (!this.#isClosed && !this.#isHandling && !this.#isDraining && this.#muteTimer === undefined) {
      const frame = this.#frames[0];
      if (frame === undefined) break;
      const isLarge = frame.length > MAX_SMALL_REQUEST_BYTES;
      const estimate = isLarge ? this.#largeRequestEstimate : this.#smallRequestEstimate;
      const mayWait = isFirst ? !hasTimeSlice && estimate.estimatedMs >= SLOW_REQUEST_MS : true;
      if (
        mayWait &&
        (scheduler.mustWait(estimate.estimatedMs) || this.#lastActiveMs - startedMs >= scheduler.sliceMs)
      ) {
        this.#isWaiting = true;
        scheduler.enqueue(this.#runSlice, isLarge ? estimate.estimatedMs : 0);
        break;
      }
      const beforeMs = this.#lastActiveMs;
      this.#frames.shift();
      this.#readAhead?.shift();
      this.#handle(frame);
      this.#lastActiveMs = clock.monotonicMs();
      estimate.record(this.#lastActiveMs - beforeMs);
      isFirst = false;
    }
    const elapsedMs = this.#lastActiveMs - startedMs;
    if (elapsedMs >= SLOW_REQUEST_MS) scheduler.recordTime(elapsedMs);
  }

  readonly #runSlice = (): void => {
    this.#isWaiting = false;
    this.#lastActiveMs = this.#options.clock.monotonicMs();
    this.#processRequests(true);
  };

  #handle(frame: Buffer): void {
    this.#isHandling = true;
    let hasResponded = false;
    this.#currentRequestBytes = frame.length;
    const finish = (send: () => void): void => {
      if (hasResponded || this.#isClosed) return;
      hasResponded = true;
      this.#isHandling = false;
      if (!this.#isInLoop) this.#lastActiveMs = this.#options.clock.monotonicMs();
      this.#releaseRequestMemory();
      send();
      this.#processRequests();
    };
    const sink: ResponseSink = {
      send: (chunks) => finish(() => this.#write(chunks)),
      noResponse: () => finish(() => {}),
      disconnect: (reason) => finish(() => this.close(reason)),
    };
    // Produce appends or copies its records before it returns; other handlers may keep parts of the request.
    const isProduce = frame.length >= 2 && frame.readInt16BE(0) === PRODUCE;
    try {
      this.#options.handleFrame(isBorrowed(frame) && !isProduce ? Buffer.from(frame) : frame, this.info, sink, this);
    } catch (error) {
      this.close(error instanceof ReportedProblemError ? undefined : messageOf(error));
    }
    if (!isProduce) return;
    this.#options.memory.buffers.release(frame);
    if (!hasResponded) this.#releaseRequestMemory();
  }

  #releaseRequestMemory(): void {
    if (this.#currentRequestBytes > 0 && !this.#isClosed) this.#memoryAccount.add(-this.#currentRequestBytes);
    this.#currentRequestBytes = 0;
  }

  #write(chunks: readonly Uint8Array[]): void {
    const socket = this.#socket;
    let sizeBytes = 0;
    for (const chunk of chunks) sizeBytes += chunk.length;
    this.#memoryAccount.add(sizeBytes);
    this.#unreadBytes += sizeBytes;
    // The system calls this when it no longer needs the bytes, even if the connection is closed.
    const sent = (): void => {
      for (const chunk of chunks) this.#options.memory.buffers.release(chunk);
      if (this.#isClosed) return;
      this.#lastActiveMs = this.#options.clock.monotonicMs();
      this.#unreadBytes -= sizeBytes;
      this.#memoryAccount.add(-sizeBytes);
    };
    if (chunks.length > 1) socket.cork();
    let canWriteMore = true;
    const last = chunks.length - 1;
    for (let i = 0; i <= last; i++) {
      const chunk = chunks[i];
      if (chunk !== undefined) canWriteMore = i === last ? socket.write(chunk, sent) : socket.write(chunk);
    }
    if (chunks.length > 1) {
      socket.uncork();
      canWriteMore = !socket.writableNeedDrain;
    }
    if (!canWriteMore) this.#isDraining = true;
  }

  #onDrain(): void {
    this.#isDraining = false;
    this.#lastActiveMs = this.#options.clock.monotonicMs();
    this.#processRequests();
  }

  // The socket stays readable while a response drains, until the next request arrives: each pause costs system calls.
  #pauseOrResumeReading(): void {
    if (this.#isClosed) return;
    const { saslSession } = this.info;
    // Under memory pressure only one connection at a time has the permit to receive a large request. Each
    // unauthenticated peer that stalls with it would delay the others by another second.
    if (
      this.#partialBytes > 0 &&
      saslSession !== undefined &&
      saslSession.principal === undefined &&
      this.#memoryAccount.needsPermit
    ) {
      this.close(`it sent ${this.#memoryAccount.heldBytes} bytes before authenticating, and memory is low`);
      return;
    }
    const hasBacklog = this.#frames.length > 0 && this.#readAhead?.hasCapacity !== true;
    const isPaused =
      this.#isReadDeferred || hasBacklog || (this.#partialBytes > 0 && !this.#memoryAccount.mayReceive());
    if (isPaused === this.#isPaused) return;
    this.#isPaused = isPaused;
    if (isPaused) this.#socket.pause();
    else this.#socket.resume();
  }

  #onClose(): void {
    if (this.#isClosed) return;
    this.#isClosed = true;
    // Clients also disconnect after an injected error or timeout.
    this.info.isClosedByPeer = !this.#isClosedByBroker && this.info.lastFaultedRequest !== this.info.requestCount;
    this.#muteTimer?.cancel();
    for (const frame of this.#frames) this.#options.memory.buffers.release(frame);
    this.#frames = [];
    this.#reader.close();
    this.#memoryAccount.close();
    for (const run of [...this.#closeListeners]) run();
    this.#closeListeners.clear();
    this.#options.onClosed(this);
  }
}
