import type { Clock, Timer } from '../../common/base/clock.ts';
import { getOrInsert } from '../../common/base/get-or-insert.ts';
import { ErrorCode, errorNameOf } from '../../common/protocol/error-codes.ts';
import { readRequestHeader, readResponseHeader } from '../../common/protocol/header.ts';
import { apis } from '../../common/protocol/messages/all.ts';
import { Reader } from '../../common/protocol/reader.ts';
import type { MessageSchema } from '../../common/protocol/schema.ts';
import { includesVersion } from '../../common/protocol/versions.ts';
import type { BrokerView } from '../../server/broker/broker-view.ts';
import { type Exposition, labelsOf } from './exposition.ts';

const FETCH = 1;
/** The client id of a replica fetcher, as in Kafka. */
const FOLLOWER_CLIENT_ID = /^broker-\d+-fetcher-\d+$/;
/** Errors are looked for in responses up to this size. A longer one has records or long lists, and takes time to decode. */
const MAX_DECODED_BYTES = 4096;
/** The number of latest durations from which the quantiles are computed. */
const MAX_DURATIONS = 512;
const QUANTILES = [0.5, 0.75, 0.95, 0.98, 0.99, 0.999];
/** Requests are no longer observed after this long without a scrape. */
const IDLE_MS = 5 * 60_000;

type RequestSource = Pick<BrokerView, 'observeRequests'>;

/** The requests of one type. */
class RequestStatistics {
  /** The number of requests by version. */
  readonly counts = new Map<number, number>();
  readonly errors = new Map<number, number>();
  readonly #durations = new Float64Array(MAX_DURATIONS);
  completedCount = 0;
  totalMs = 0;

  recordRequest(version: number): void {
    this.counts.set(version, (this.counts.get(version) ?? 0) + 1);
  }

  recordDuration(ms: number): void {
    this.#durations[this.completedCount % MAX_DURATIONS] = ms;
    this.completedCount++;
    this.totalMs += ms;
  }

  recordError(errorCode: number): void {
    this.errors.set(errorCode, (this.errors.get(errorCode) ?? 0) + 1);
  }

  /** The latest durations in ascending order. */
  get durations(): Float64Array {
    return this.#durations.slice(0, this.completedCount).sort();
  }
}

const newStatistics = (): RequestStatistics => new RequestStatistics();

/** Counts the requests of clients and other brokers, from the first call of {@link write} on. */
export class RequestMetrics {
  readonly #broker: RequestSource;
  readonly #clock: Clock;
  readonly #statistics = new Map<string, RequestStatistics>();
  #stopObserving: (() => void) | undefined;
  #idleTimer: Timer | undefined;

  constructor(broker: RequestSource, clock: Clock) {
    this.#broker = broker;
    this.#clock = clock;
  }

  close(): void {
    this.#idleTimer?.cancel();
    this.#stopObserving?.();
    this.#stopObserving = undefined;
  }

  #keepObserving(): void {
    this.#stopObserving ??= this.#broker.observeRequests(this.#observe);
    this.#idleTimer?.cancel();
    this.#idleTimer = this.#clock.schedule(IDLE_MS, () => this.close(), true);
  }

  readonly #observe = (frame: Buffer) => {
    const startedMs = this.#clock.monotonicMs();
    const api = frame.length < 4 ? undefined : apis.get(frame.readInt16BE(0));
    const version = api === undefined ? -1 : frame.readInt16BE(2);
    if (api === undefined || !includesVersion(api.request.knownVersions, version)) return () => {};
    const all = this.#statisticsFor(api.request.name);
    all.recordRequest(version);
    // Kafka also counts the requests of consumers and those of followers separately.
    const fetchStatistics =
      api.request.apiKey === FETCH
        ? this.#statisticsFor(isFromFollower(frame) ? 'FetchFollower' : 'FetchConsumer')
        : undefined;
    fetchStatistics?.recordRequest(version);
    return (response: readonly Uint8Array[] | undefined) => {
      const durationMs = this.#clock.monotonicMs() - startedMs;
      const errors = response === undefined ? [] : errorsIn(response, api.response, version);
      for (const statistics of fetchStatistics === undefined ? [all] : [all, fetchStatistics]) {
        statistics.recordDuration(durationMs);
        for (const errorCode of errors) statistics.recordError(errorCode);
      }
    };
  };

  #statisticsFor(name: string): RequestStatistics {
    return getOrInsert(this.#statistics, name, newStatistics);
  }

  write(exposition: Exposition): void {
    this.#keepObserving();
    const requests = exposition.counter(
      'kafka_network_requestmetrics_requests_total',
      'Requests since the first scrape',
    );
    const errors = exposition.counter('kafka_network_requestmetrics_errors_total', 'Error responses by error name');
    const times = exposition.summary('kafka_network_requestmetrics_totaltimems', 'Total request time in milliseconds');
    for (const [request, statistics] of this.#statistics) {
      for (const [version, count] of statistics.counts) requests.add(count, labelsOf({ request, version }));
      for (const [code, count] of statistics.errors) errors.add(count, labelsOf({ request, error: errorNameOf(code) }));
      const { durations, completedCount, totalMs } = statistics;
      if (completedCount === 0) continue;
      for (const quantile of QUANTILES) {
        times.add(durations[Math.floor(quantile * durations.length)] ?? 0, labelsOf({ request, quantile }));
      }
      times.add(totalMs, labelsOf({ request }), '_sum');
      times.add(completedCount, labelsOf({ request }), '_count');
    }
  }
}

function isFromFollower(frame: Buffer): boolean {
  try {
    return FOLLOWER_CLIENT_ID.test(readRequestHeader(new Reader(frame)).clientId ?? '');
  } catch {
    // The broker rejects this request.
    return false;
  }
}

const NO_ERRORS: readonly number[] = [ErrorCode.NONE];

/** The errors in a response; NONE when there are none. */
function errorsIn(chunks: readonly Uint8Array[], schema: MessageSchema, version: number): readonly number[] {
  let sizeBytes = 0;
  for (const chunk of chunks) sizeBytes += chunk.length;
  if (sizeBytes > MAX_DECODED_BYTES) return NO_ERRORS;
  const found: number[] = [];
  try {
    const [first] = chunks;
    const isSingleBuffer = chunks.length === 1 && Buffer.isBuffer(first);
    const reader = new Reader(isSingleBuffer ? first : Buffer.concat(chunks), 4);
    readResponseHeader(schema, version, reader);
    findErrors(schema.decode(reader, version), found);
  } catch {
    // Old clients exchange raw SASL tokens, which have no Kafka headers.
  }
  return found.length === 0 ? NO_ERRORS : found;
}

// This runs for each response; `for … in` allocates no arrays.
function findErrors(value: Readonly<Record<string, unknown>>, found: number[]): void {
  for (const name in value) {
    const inner = value[name];
    if (typeof inner === 'object') {
      if (inner !== null && !ArrayBuffer.isView(inner)) findErrors(inner as Record<string, unknown>, found);
    } else if (name === 'errorCode' && typeof inner === 'number' && inner !== ErrorCode.NONE) {
      if (!found.includes(inner)) found.push(inner);
    }
  }
}
