/**
 * Relays the request log of a connection on another broker to the browser, which may not be able to reach that broker.
 */
import type { Clock, Timer } from '../../../common/base/clock.ts';
import { getJson } from '../../../http/client.ts';
import { type EventStream, HttpError } from '../../../http/route.ts';
import type { RequestsEvent } from '../api.ts';
import type { WebUiContext } from '../context.ts';
import type { RequestLogResponse } from './api.ts';

const POLL_INTERVAL_MS = 500;
const TIMEOUT_MS = 3000;

/** Throws HttpError when the broker does not respond. */
export async function fetchRequestLog(
  context: WebUiContext,
  nodeId: number,
  id: string,
  from: number,
): Promise<RequestLogResponse> {
  const target = context.httpTargetOf(nodeId);
  if (target === undefined) return { client: null, requests: [], skippedCount: 0 };
  const { json } = await getJson(target, `/_/clients/${encodeURIComponent(id)}/requests?from=${from}`, TIMEOUT_MS);
  if (json === undefined) throw new HttpError(503, `Broker ${nodeId} is unreachable.`);
  return json as RequestLogResponse;
}

export function streamRemoteRequests(context: WebUiContext, nodeId: number, id: string, stream: EventStream): void {
  let from = 0;
  /** Undefined before the first event. */
  let skippedBefore: number | undefined;
  const poll = async (): Promise<void> => {
    if (stream.isClosed) return;
    const response = await fetchRequestLog(context, nodeId, id, from).catch(() => undefined);
    if (response === undefined) stream.send('lost', {});
    else {
      const { client, requests, skippedCount } = response;
      const evicted = from === 0 ? 0 : (requests[0]?.number ?? from) - from;
      const skipped = Math.max(0, skippedCount - (skippedBefore ?? skippedCount)) + evicted;
      const event: RequestsEvent = { isFirst: skippedBefore === undefined, requests, skipped };
      if ((event.isFirst || requests.length + skipped > 0) && stream.send('requests', event)) {
        from = (requests.at(-1)?.number ?? from - 1) + 1;
        skippedBefore = skippedCount;
      }
      if (stream.send('client', client) && client === null) return;
    }
    context.clock.schedule(POLL_INTERVAL_MS, () => void poll(), true);
  };
  void poll();
}

/** The web UI of another broker polls about once a second. */
const LEASE_MS = 10_000;

/** Keeps an activity running until LEASE_MS after the last renewal. */
export class Lease {
  readonly #clock: Clock;
  readonly #start: () => () => void;
  #stop: (() => void) | undefined;
  #timer: Timer | undefined;

  /** @param start returns the function that stops */
  constructor(clock: Clock, start: () => () => void) {
    this.#clock = clock;
    this.#start = start;
  }

  renew(): void {
    this.#timer?.cancel();
    this.#stop ??= this.#start();
    const end = (): void => {
      this.#stop?.();
      this.#stop = undefined;
    };
    this.#timer = this.#clock.schedule(LEASE_MS, end, true);
  }
}
