/**
 * Limits the memory of all connections (queued.max.request.bytes). A request counts as far as it has arrived, and a
 * response until the client has read it. Each connection has a share within which it is always read, so a new
 * connection can always make progress.
 */

import { BufferPool } from '../../../common/base/buffer-pool.ts';
import type { Clock, Timer } from '../../../common/base/clock.ts';

/** The smallest share of a connection. */
const MIN_SHARE_BYTES = 64 * 1024;
/** With this many connections holding large requests or responses, memory counts as contended. */
const CONTENTION_THRESHOLD = 8;
const CHECK_INTERVAL_MS = 1000;
/** The bytes that the current request must receive between two checks while others wait for memory. */
const MIN_PROGRESS_BYTES = 64 * 1024;
const MAX_UNREAD_MS = 10_000;

/** The connection that an account belongs to. */
export interface MemoryAccountOwner {
  /** The monotonic time at which bytes were last received or sent. */
  readonly lastActiveMs: number;
  /** The bytes of responses that the peer has not read yet. */
  readonly unreadBytes: number;
  /** Called when reading may continue, after {@link MemoryAccount.mayReceive} returned false. */
  resumeReceiving(): void;
  close(reason: string): void;
}

/** The bytes that the broker holds for one connection: received requests, also incomplete ones, and unread responses. */
export class MemoryAccount {
  readonly owner: MemoryAccountOwner;
  readonly #memory: NetworkMemory;
  #heldBytes = 0;

  constructor(memory: NetworkMemory, owner: MemoryAccountOwner) {
    this.#memory = memory;
    this.owner = owner;
  }

  get heldBytes(): number {
    return this.#heldBytes;
  }

  /** Adds bytes that are already in memory, or subtracts freed ones; never rejects. */
  add(bytes: number): void {
    const before = this.#heldBytes;
    this.#heldBytes += bytes;
    this.#memory.onHeldBytesChanged(before, this.#heldBytes);
  }

  /** True when memory is low, and reading more of an incomplete request requires the single receive permit. */
  get needsPermit(): boolean {
    return this.#memory.needsPermit(this);
  }

  /** True when more of an incomplete request may be read. After false, the owner's resumeReceiving is called later. */
  mayReceive(): boolean {
    return this.#memory.mayReceive(this);
  }

  /** Called when the incomplete request is complete. */
  onRequestComplete(): void {
    this.#memory.releasePermit(this);
  }

  close(): void {
    this.add(-this.#heldBytes);
    this.#memory.remove(this);
  }
}

/**
 * Limits the memory that all connections together use (`queued.max.request.bytes`), so that no client has to wait because
 * others send a lot or do not read:
 *
 * 1. Every byte is charged to the connection that sent it or will receive it.
 * 2. A connection has a share: an eighth of the limit, divided by the number of connections that hold much. Requests within
 *    the share are always read. A fetch response is not larger than the share.
 * 3. While half of the limit is in use, requests beyond their share wait. They continue one at a time, the smallest first. The
 *    connection is closed if its request stops. Connections that have left a response unread for ten seconds are closed, too.
 * 4. Above the limit, the connections that have held the most for the longest time are closed.
 */
export class NetworkMemory {
  readonly limitBytes: number;
  readonly buffers = new BufferPool();
  readonly #clock: Clock;
  readonly #accounts = new Set<MemoryAccount>();
  #usedBytes = 0;
  /** The number of connections that hold more than the smallest share. */
  #largeAccountCount = 0;
  readonly #waiting = new Set<MemoryAccount>();
  /** The one connection that may read beyond its share, and the bytes that it held at the last check. */
  #permit: { readonly account: MemoryAccount; heldBytes: number } | undefined;
  #checkTimer: Timer | undefined;
  #isEvictionScheduled = false;

  constructor(limitBytes: number, clock: Clock) {
    this.limitBytes = limitBytes;
    this.#clock = clock;
  }

  get usedBytes(): number {
    return this.#usedBytes;
  }

  /** The per-connection memory share: the bytes that one more connection may hold. */
  get fairShareBytes(): number {
    return Math.max(MIN_SHARE_BYTES, Math.floor(this.limitBytes / 8 / (this.#largeAccountCount + 1)));
  }

  /** True when many connections have large requests or responses. */
  get isContended(): boolean {
    return this.#largeAccountCount >= CONTENTION_THRESHOLD;
  }

  get #isLow(): boolean {
    return this.#usedBytes >= this.limitBytes / 2;
  }

  open(owner: MemoryAccountOwner): MemoryAccount {
    const account = new MemoryAccount(this, owner);
    this.#accounts.add(account);
    return account;
  }

  // ---- called by MemoryAccount only ----

  onHeldBytesChanged(before: number, after: number): void {
    this.#usedBytes += after - before;
    if (before > MIN_SHARE_BYTES !== after > MIN_SHARE_BYTES) this.#largeAccountCount += after > before ? 1 : -1;
    if (after < before) this.#resumeWaiting();
    else if (this.#usedBytes > this.limitBytes && !this.#isEvictionScheduled) {
      // Waits for the next event loop iteration, because the OS may accept a response at once, which frees its memory.
      this.#isEvictionScheduled = true;
      this.#clock.schedule(0, () => this.#evict());
    }
  }

  needsPermit(account: MemoryAccount): boolean {
    return this.#isLow && account.heldBytes > this.fairShareBytes;
  }

  mayReceive(account: MemoryAccount): boolean {
    if (!this.needsPermit(account)) return true;
    this.#permit ??= { account, heldBytes: account.heldBytes };
    if (this.#permit.account === account) return true;
    this.#waiting.add(account);
    this.#checkTimer ??= this.#clock.schedule(CHECK_INTERVAL_MS, () => this.#closeStalledConnections(), true);
    return false;
  }

  releasePermit(account: MemoryAccount): void {
    if (this.#permit?.account !== account) return;
    this.#permit = undefined;
    this.#resumeWaiting();
  }

  remove(account: MemoryAccount): void {
    this.#accounts.delete(account);
    this.#waiting.delete(account);
    this.releasePermit(account);
  }

  // ---- when memory is short ----

  #resumeWaiting(): void {
    if (this.#waiting.size === 0) return;
    if (!this.#isLow) {
      const waiting = [...this.#waiting];
      this.#waiting.clear();
      for (const { owner } of waiting) owner.resumeReceiving();
    } else if (this.#permit === undefined) {
      let next: MemoryAccount | undefined;
      for (const account of this.#waiting) if (next === undefined || account.heldBytes < next.heldBytes) next = account;
      if (next === undefined) return;
      this.#waiting.delete(next);
      this.#permit = { account: next, heldBytes: next.heldBytes };
      next.owner.resumeReceiving();
    }
  }

  #closeStalledConnections(): void {
    this.#checkTimer = undefined;
    if (this.#waiting.size === 0) return;
    const permit = this.#permit;
    if (permit !== undefined && permit.account.heldBytes < permit.heldBytes + MIN_PROGRESS_BYTES) {
      permit.account.owner.close(
        `its request stopped after ${permit.account.heldBytes} bytes, and other connections are waiting for memory`,
      );
    } else if (permit !== undefined) permit.heldBytes = permit.account.heldBytes;
    const nowMs = this.#clock.monotonicMs();
    const unread = this.#evictionOrder((owner) => owner.unreadBytes > 0 && nowMs - owner.lastActiveMs >= MAX_UNREAD_MS);
    for (const { owner } of unread) {
      if (!this.#isLow) break;
      owner.close(`it left ${owner.unreadBytes} response bytes unread, and other connections are waiting for memory`);
    }
    if (this.#waiting.size > 0) {
      this.#checkTimer ??= this.#clock.schedule(CHECK_INTERVAL_MS, () => this.#closeStalledConnections(), true);
    }
  }

  #evict(): void {
    this.#isEvictionScheduled = false;
    if (this.#usedBytes <= this.limitBytes) return;
    for (const { owner, heldBytes } of this.#evictionOrder(() => true)) {
      if (this.#usedBytes <= (this.limitBytes * 7) / 8) break;
      owner.close(`it held ${heldBytes} bytes when queued.max.request.bytes was reached`);
    }
  }

  /** The accounts, sorted by held bytes times idle time, largest first. */
  #evictionOrder(matches: (owner: MemoryAccountOwner) => boolean): MemoryAccount[] {
    const nowMs = this.#clock.monotonicMs();
    return [...this.#accounts]
      .filter(({ heldBytes, owner }) => heldBytes > 0 && matches(owner))
      .map((account) => ({ account, score: account.heldBytes * (1 + nowMs - account.owner.lastActiveMs) }))
      .sort((a, b) => b.score - a.score)
      .map(({ account }) => account);
  }
}
