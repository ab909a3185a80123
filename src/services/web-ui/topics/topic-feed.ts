import { mapInSlices } from '../../../common/base/async/steps.ts';
import type { EventStream } from '../../../http/route.ts';
import type { TopicSummary, TopicsEvent } from '../api.ts';
import { hasController, type WebUiContext } from '../context.ts';
import { LiveLoop } from '../live-loop.ts';
import { RateTracker } from '../rates.ts';
import type { TopicGroups } from './topic-groups.ts';
import { readTopicStates, summarizeTopic } from './topic-state.ts';

const MAX_TOPICS_IN_EVENT = 1000;

/** A subscribed browser, with the summaries that were sent to it. */
interface Subscriber {
  readonly stream: EventStream;
  readonly sent: Map<string, TopicSummary>;
  /** The last event that it got; undefined before the first. */
  lastEvent?: TopicsEvent;
}

/**
 * Keeps the summaries of all topics up to date while browsers are subscribed, and sends each browser only the changed
 * ones.
 */
export class TopicFeed {
  readonly #context: WebUiContext;
  readonly #topicGroups: TopicGroups;
  readonly #rates = new RateTracker();
  readonly #subscribers = new Set<Subscriber>();
  readonly #loop: LiveLoop;
  #topics: ReadonlyMap<string, TopicSummary> | undefined;

  constructor(context: WebUiContext, topicGroups: TopicGroups) {
    this.#context = context;
    this.#topicGroups = topicGroups;
    this.#loop = new LiveLoop(context, async () => {
      this.#topics = await this.#read();
      for (const subscriber of this.#subscribers) this.#send(subscriber);
      if (this.#subscribers.size === 0) this.#topics = undefined;
    });
  }

  readonly subscribe = (stream: EventStream): void => {
    const subscriber: Subscriber = { stream, sent: new Map() };
    this.#subscribers.add(subscriber);
    stream.onClose(() => {
      this.#subscribers.delete(subscriber);
      if (this.#subscribers.size === 0) this.#topics = undefined;
    });
    this.#loop.add(stream);
  };

  async #read(): Promise<Map<string, TopicSummary>> {
    const found = await readTopicStates(this.#context);
    const topicGroups = this.#topicGroups.cached;
    const summaries = await mapInSlices(this.#context.clock, found, (topic) => {
      const summary = summarizeTopic(this.#context, topic, topicGroups.get(topic.name) ?? [], this.#rates);
      const previous = this.#topics?.get(topic.name);
      // An unchanged summary stays the same object, so that it is not sent again.
      return previous !== undefined && isSame(previous, summary) ? previous : summary;
    });
    this.#rates.retainAll(new Set(found.map(({ topicId }) => topicId)));
    return new Map(summaries.map((summary) => [summary.name, summary]));
  }

  /**
   * Sends changed topics in several events, one per event loop iteration. A slow browser gets the rest with the next
   * update.
   */
  #send(subscriber: Subscriber): void {
    const topics = this.#topics;
    if (topics === undefined || subscriber.stream.isClosed) return;
    const { sent } = subscriber;
    const changed: TopicSummary[] = [];
    for (const topic of topics.values()) {
      if (sent.get(topic.name) === topic) continue;
      changed.push(topic);
      if (changed.length === MAX_TOPICS_IN_EVENT) break;
    }
    const removed = [...sent.keys()].filter((name) => !topics.has(name));
    const event: TopicsEvent = {
      isFirst: subscriber.lastEvent === undefined,
      topics: changed,
      removed,
      hasController: hasController(this.#context),
    };
    if (changed.length + removed.length === 0 && event.hasController === subscriber.lastEvent?.hasController) return;
    if (!subscriber.stream.send('topics', event)) return;
    subscriber.lastEvent = event;
    for (const topic of changed) sent.set(topic.name, topic);
    for (const name of removed) sent.delete(name);
    if (changed.length === MAX_TOPICS_IN_EVENT) this.#context.clock.schedule(0, () => this.#send(subscriber), true);
  }
}

function isSame(a: TopicSummary, b: TopicSummary): boolean {
  const names = Object.keys(a) as (keyof TopicSummary)[];
  return names.every((name) => a[name] === b[name] || String(a[name]) === String(b[name]));
}
