import { isRetriable } from '../../client/index.ts';
import { runStepsInSlices } from '../../common/base/async/steps.ts';
import type { Timer } from '../../common/base/clock.ts';
import { messageOf } from '../../common/base/errors.ts';
import { stringifyInSteps } from '../../http/json-steps.ts';
import type { EventStream } from '../../http/route.ts';
import type { WebUiContext } from './context.ts';
import { LoadLimit, MAX_LOAD } from './load-limit.ts';

const UPDATE_INTERVAL_MS = 1000;
/** The longest pause for the time that an update has waited, as for a dead broker. Its CPU time may need a longer one. */
const MAX_PAUSE_MS = 4000;

/** Runs an update periodically while browsers are subscribed to its server-sent events. */
export class LiveLoop {
  readonly streams = new Set<EventStream>();
  readonly #context: WebUiContext;
  readonly #update: () => Promise<void>;
  readonly #loadLimit: LoadLimit;
  #timer: Timer | undefined;
  #isUpdating = false;
  /** True when a browser subscribed during an update. */
  #hasNewSubscriber = false;
  /** True while updates fail. */
  #isFailing = false;

  /** @param update sends the changes to `streams`. The loop continues after an error. */
  constructor(context: WebUiContext, update: () => Promise<void>) {
    this.#context = context;
    this.#update = update;
    this.#loadLimit = new LoadLimit(context.clock);
  }

  /** Adds a browser. It gets its first event at once. */
  add(stream: EventStream): void {
    this.streams.add(stream);
    stream.onClose(() => {
      this.streams.delete(stream);
      if (this.streams.size === 0) this.#timer?.cancel();
    });
    this.#timer?.cancel();
    void this.#run();
  }

  async #run(): Promise<void> {
    this.#hasNewSubscriber = this.#isUpdating;
    if (this.#isUpdating) return;
    this.#isUpdating = true;
    const { clock, logger } = this.#context;
    const startMs = clock.monotonicMs();
    this.#loadLimit.startUpdate();
    try {
      await this.#update();
      // An update sends nothing when nothing has changed.
      if (this.#isFailing) this.#broadcast('back');
      this.#isFailing = false;
    } catch (error) {
      if (isRetriable(error)) this.#broadcast('lost');
      if (!this.#isFailing) {
        logger.warn(`the web UI could not update its data: ${messageOf(error)}`);
      }
      this.#isFailing = true;
    }
    this.#isUpdating = false;
    const minPauseMs = this.#loadLimit.endUpdate();
    if (this.streams.size === 0) return;
    // The duration of a failed update was spent waiting, so it does not count as load.
    const elapsedMs = this.#isFailing ? 0 : clock.monotonicMs() - startMs;
    const delayMs = this.#hasNewSubscriber
      ? 0
      : Math.max(UPDATE_INTERVAL_MS, minPauseMs, Math.min(MAX_PAUSE_MS, elapsedMs / MAX_LOAD));
    this.#timer = clock.schedule(delayMs, () => void this.#run(), true);
  }

  /** Notifies the browsers that the cluster is unreachable ('lost') or reachable again ('back'). */
  #broadcast(event: 'lost' | 'back'): void {
    for (const stream of this.streams) stream.send(event, {});
  }
}

/** Creates a loop that polls the full state of a screen, and sends it as the event `name` whenever it has changed. */
export function liveStateLoop<T>(context: WebUiContext, name: string, read: () => T | Promise<T>): LiveLoop {
  const sent = new WeakMap<EventStream, string>();
  const loop = new LiveLoop(context, async () => {
    const event = await read();
    const text = await runStepsInSlices(stringifyInSteps(event), context.clock);
    for (const stream of loop.streams)
      if (sent.get(stream) !== text && stream.send(name, event, text)) sent.set(stream, text);
  });
  return loop;
}
