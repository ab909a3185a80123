import { TimeSlicer } from '../../../common/base/async/time-slicer.ts';
import type { EventStream } from '../../../http/route.ts';
import type { ClusterEvent, ClusterHistory, ClusterOverview } from '../api.ts';
import type { WebUiContext } from '../context.ts';
import { LiveLoop } from '../live-loop.ts';
import { viewFromAdminClient, viewOfImage } from './cluster-view.ts';
import type { MetadataHistory } from './history.ts';
import { withProcesses } from './node-commands.ts';

/** Sends the state of the cluster and its changes to browsers, while there are any. */
export class ClusterFeed {
  readonly #context: WebUiContext;
  readonly #history: MetadataHistory | undefined;
  readonly #loop: LiveLoop;
  readonly #streamsWithHistory = new WeakSet<EventStream>();
  #view: ClusterOverview | undefined;
  #lastSentJson = '';
  #isUpdating = false;

  constructor(context: WebUiContext, history: MetadataHistory | undefined) {
    this.#context = context;
    this.#history = history;
    this.#loop = new LiveLoop(context, () => this.#update());
  }

  readonly subscribe = (stream: EventStream): void => {
    this.#loop.add(stream);
    stream.onClose(() => this.#clearIfUnsubscribed());
    if (this.#view !== undefined) this.#send(stream, 'cluster', this.#view);
  };

  #clearIfUnsubscribed(): void {
    if (this.#loop.streams.size > 0 || this.#isUpdating) return;
    this.#view = undefined;
    this.#lastSentJson = '';
    this.#history?.clear();
  }

  async #update(): Promise<void> {
    this.#isUpdating = true;
    try {
      await this.#updateView();
      if (this.#history !== undefined) this.#sendHistory(this.#history, await this.#history.update());
    } finally {
      this.#isUpdating = false;
      this.#clearIfUnsubscribed();
    }
  }

  async #updateView(): Promise<void> {
    const view = await withProcesses(await this.#readView(), this.#context);
    // An idle cluster keeps writing NoOpRecords, so the offset and the time are ignored.
    const json = JSON.stringify({ ...view, offset: 0, timeMs: 0 });
    if (json === this.#lastSentJson) return;
    this.#lastSentJson = json;
    this.#view = view;
    for (const stream of this.#loop.streams) this.#send(stream, 'cluster', view);
  }

  async #readView(): Promise<ClusterOverview> {
    const { broker, clock } = this.#context;
    if (broker === undefined)
      return viewFromAdminClient(await this.#context.admin(), await this.#context.permissions());
    const { leader, voters } = broker.quorum();
    const position = {
      offset: broker.metadataOffset(),
      timeMs: clock.nowMs(),
      activeController: broker.activeController() ?? -1,
      controllerEpoch: leader.epoch,
    };
    return viewOfImage(
      broker.metadata,
      position,
      voters.map(({ id }) => id),
      new TimeSlicer(clock),
    );
  }

  #sendHistory(history: MetadataHistory, newEvents: readonly ClusterEvent[]): void {
    for (const stream of this.#loop.streams) {
      const hasHistory = this.#streamsWithHistory.has(stream);
      const events = hasHistory ? newEvents : history.events;
      if (hasHistory && events.length === 0) continue;
      const data: ClusterHistory = { isFirst: !hasHistory, sinceMs: history.sinceMs, events };
      this.#streamsWithHistory.add(stream);
      this.#send(stream, 'history', data);
    }
  }

  /** Sends an event. A browser that is too slow for it connects again, and then gets everything. */
  #send(stream: EventStream, name: string, data: unknown): void {
    if (!stream.send(name, data)) stream.end();
  }
}
