/**
 * A replica's history of the offset ranges that it has sent to each connection. Consumption diagnostics compare it with
 * committed offsets.
 */
import type { Clock } from '../../../common/base/clock.ts';
import type { FetchRecipient } from './fetch-history.ts';

/** All replicas of a broker together retain about this many deliveries. */
const TOTAL_DELIVERIES = 50_000;
const MIN_DELIVERIES = 8;
const MAX_DELIVERIES = 200;
const MAX_END_LOOKUPS = 8;
const MAX_DELETIONS = 8;
/** A replica whose history is full tries to track a new consumer again after this time. */
const FULL_BACKOFF_MS = 1000;
const NONE: readonly never[] = [];

/** An offset at a time. Times are those of the wall clock. */
export type OffsetSample = readonly [timeMs: number, offset: number];

export interface DeliveryEnvironment {
  readonly clock: Clock;
  /** The number of replicas on this broker. */
  replicaCount(): number;
}

interface LogBounds {
  readonly logStartOffset: number;
  readonly logEndOffset: number;
}

/** A contiguous offset range that was sent to one connection. */
export interface Delivery {
  readonly recipient: FetchRecipient;
  readonly firstOffset: number;
  /** The offset after the last record that was sent. */
  endOffset: number;
  readonly firstMs: number;
  /** The start of the log at the first fetch. */
  readonly logStartOffset: number;
  /** True when its client looked up the end offset and started there. */
  readonly isFromEnd: boolean;
  /** The fetch offset of the last response with records, and the offset after that response. */
  responseOffset: number;
  nextOffset: number;
  /** The time of that response; 0 before the first. */
  sentMs: number;
}

/** A delivery as plain JSON. */
export interface DeliveryView extends Omit<Delivery, 'recipient' | 'nextOffset'> {
  readonly nodeId: number;
  readonly clientId: string;
  /** Identifies the consumer's connection; unique only within one replica. */
  readonly connection: number;
  readonly connectedMs: number;
  readonly closedMs: number | null;
  /** Always empty. The tools of release 0.5.0 read it. */
  readonly rewinds?: readonly never[];
}

export interface ReplicaDeliveriesView
  extends Pick<Deliveries, 'completeSinceMs' | 'completeFromOffset' | 'testStartOffset' | 'deletions'> {
  readonly topic: string;
  readonly partition: number;
  readonly nodeId: number;
  readonly all: readonly DeliveryView[];
}

export class Deliveries {
  /** The oldest first. */
  all: readonly Delivery[] = NONE;
  /** The history is complete from this time on. */
  completeSinceMs: number;
  /** The history is complete from this offset on, regardless of time. */
  completeFromOffset: number;
  /**
   * The log start offset at the test API's last `restore` or `clear`. The records before it belong to earlier tests.
   */
  testStartOffset = 0;
  /** The latest advances of the log start offset, each with the previous value. */
  deletions: readonly OffsetSample[] = NONE;
  readonly #log: LogBounds;
  readonly #environment: DeliveryEnvironment;
  #logStartOffset: number;
  /** The most recent end offsets that clients have looked up and not yet fetched from. */
  #endLookups: readonly { readonly clientId: string; readonly offset: number }[] = NONE;

  /** @param isNew false when the partition has had consumers that this replica has not seen, as before a restart */
  constructor(environment: DeliveryEnvironment, log: LogBounds, isNew: boolean) {
    this.#log = log;
    this.#logStartOffset = log.logStartOffset;
    this.completeSinceMs = isNew ? 0 : environment.clock.nowMs();
    // An empty replica of an old partition does not know what the others have sent.
    this.completeFromOffset = isNew ? 0 : log.logEndOffset || Number.MAX_SAFE_INTEGER;
    this.#environment = environment;
  }

  recordFetch(recipient: FetchRecipient, offset: number): void {
    const delivery = this.#lastOf(recipient);
    if (delivery === undefined || offset < delivery.firstOffset || offset > delivery.endOffset) {
      this.#startDelivery(recipient, offset);
      return;
    }
    if (offset !== delivery.nextOffset) delivery.responseOffset = offset;
    delivery.nextOffset = offset;
  }

  /** Called for responses that contain records. */
  recordResponse(recipient: FetchRecipient, fetchOffset: number, nextOffset: number): void {
    const delivery = this.#lastOf(recipient);
    // A fetch that waits for records may outlast its connection.
    if (delivery === undefined || fetchOffset !== delivery.nextOffset || recipient.closedMs !== undefined) return;
    delivery.responseOffset = fetchOffset;
    delivery.nextOffset = nextOffset;
    delivery.sentMs = this.#environment.clock.nowMs();
    if (nextOffset > delivery.endOffset) delivery.endOffset = nextOffset;
  }

  /** Called when an application looks up the end offset. More records may arrive before its first fetch. */
  recordEndOffsetLookup(clientId: string, offset: number): void {
    this.#endLookups = [...this.#endLookups.slice(1 - MAX_END_LOOKUPS), { clientId, offset }];
  }

  /** Called when a reassignment has removed another replica, and with it that replica's history. */
  replicaRemoved(): void {
    this.completeSinceMs = Math.max(this.completeSinceMs, this.#environment.clock.nowMs());
    this.completeFromOffset = Math.max(this.completeFromOffset, this.#log.logEndOffset);
  }

  logChanged(): void {
    const { logStartOffset } = this.#log;
    if (logStartOffset === this.#logStartOffset) return;
    const nowMs = this.#environment.clock.nowMs();
    this.deletions = [...this.deletions.slice(1 - MAX_DELETIONS), [nowMs, this.#logStartOffset]];
    this.#logStartOffset = logStartOffset;
  }

  view(topic: string, partition: number, nodeId: number): ReplicaDeliveriesView {
    const all = this.all.map(({ recipient, nextOffset: _, ...delivery }) => ({
      ...delivery,
      nodeId,
      clientId: recipient.clientId,
      connection: this.all.findIndex((other) => other.recipient === recipient),
      connectedMs: recipient.connectedMs,
      closedMs: recipient.closedMs ?? null,
      rewinds: [],
    }));
    const { completeSinceMs, completeFromOffset, testStartOffset, deletions } = this;
    return { topic, partition, nodeId, completeSinceMs, completeFromOffset, testStartOffset, deletions, all };
  }

  #lastOf(recipient: FetchRecipient): Delivery | undefined {
    const { all } = this;
    for (let at = all.length - 1; at >= 0; at--) if (all[at]?.recipient === recipient) return all[at];
    return undefined;
  }

  #startDelivery(recipient: FetchRecipient, offset: number): void {
    const { clock, replicaCount } = this.#environment;
    const nowMs = clock.nowMs();
    if (nowMs < this.completeSinceMs) return;
    const limit = Math.max(MIN_DELIVERIES, Math.min(MAX_DELIVERIES, TOTAL_DELIVERIES / replicaCount()));
    let retained = this.all;
    if (retained.length >= limit) {
      const oldest =
        retained.find((delivery) => delivery.recipient.closedMs !== undefined) ??
        retained.find((delivery) => delivery.recipient === recipient);
      const incompleteUntilMs = oldest === undefined ? nowMs + FULL_BACKOFF_MS : (oldest.recipient.closedMs ?? nowMs);
      this.completeSinceMs = Math.max(this.completeSinceMs, incompleteUntilMs);
      this.completeFromOffset = Math.max(this.completeFromOffset, oldest?.endOffset ?? Number.MAX_SAFE_INTEGER);
      if (oldest === undefined) return;
      retained = retained.filter((delivery) => delivery !== oldest);
    }
    const lookup = this.#endLookups.find((it) => it.clientId === recipient.clientId && it.offset === offset);
    if (lookup !== undefined) this.#endLookups = this.#endLookups.filter((it) => it !== lookup);
    const delivery = {
      recipient,
      firstOffset: offset,
      endOffset: offset,
      firstMs: nowMs,
      logStartOffset: this.#log.logStartOffset,
      isFromEnd: lookup !== undefined,
      responseOffset: offset,
      nextOffset: offset,
      sentMs: 0,
    };
    this.all = [...retained, delivery];
  }
}
