import type { EventStream } from '../../../http/route.ts';
import type { TopicSummary, TopicsEvent } from '../api.ts';
import { hasController, type WebUiContext } from '../context.ts';
import { LiveLoop } from '../live-loop.ts';
import { RateTracker } from '../rates.ts';
import type { TopicGroups } from './topic-groups.ts';
import { readTopicStates, summarizeTopic } from './topic-state.ts';

const MAX_TOPICS_IN_EVENT = 1000;

/** A subscribed browser, with the summaries that were sent to it. */
interface Viewer {
  readonly stream: EventStream;
  readonly sent: Map<string, TopicSummary>;
  /** The last event that it got; undefined before the first. */
  last?: TopicsEvent;
}

/**
 * Keeps the summaries of all topics up to date while browsers are subscribed, and sends each browser only the changed
 * ones.
 */
export class TopicFeed {
  readonly #context: WebUiContext;
  readonly #topicGroups: TopicGroups;
  readonly #rates = new RateTracker();
  readonly #viewers = new Set<Viewer>();
  readonly #loop: LiveLoop;
  #topics: ReadonlyMap<string, TopicSummary> | undefined;

  constructor(context: WebUiContext, topicGroups: TopicGroups) {
    this.#context = context;
    this.#topicGroups = topicGroups;
    this.#loop = new LiveLoop(context, async () => {
      this.#topics = await this.#read();
      for (const viewer of this.#viewers) this.#send(viewer);
      if (this.#viewers.size === 0) this.#topics = undefined;
    });
  }

  readonly subscribe = (stream: EventStream): void => {
    const viewer: Viewer = { stream, sent: new Map() };
    this.#viewers.add(viewer);
    stream.onClose(() => {
      this.#viewers.delete(viewer);
      if (this.#viewers.size === 0) this.#topics = undefined;
    });
    this.#loop.add(stream);
  };

  async #read(): Promise<Map<string, TopicSummary>> {
    const found = await readTopicStates(this.#context);
    const topicGroups = this.#topicGroups.cached;
    const topics = new Map<string, TopicSummary>();
    for (const topic of found) {
      const summary = summarizeTopic(this.#context, topic, topicGroups.get(topic.name) ?? [], this.#rates);
      const previous = this.#topics?.get(topic.name);
      // An unchanged summary stays the same object, so that it is not sent again.
      topics.set(topic.name, previous !== undefined && isSame(previous, summary) ? previous : summary);
    }
    this.#rates.keepOnly(new Set(found.map(({ topicId }) => topicId)));
    return topics;
  }

  /**
   * Sends changed topics in several events, one per event loop iteration. A slow browser gets the rest with the next
   * update.
   */
  #send(viewer: Viewer): void {
    const topics = this.#topics;
    if (topics === undefined || viewer.stream.isClosed) return;
    const { sent } = viewer;
    const changed: TopicSummary[] = [];
    for (const topic of topics.values()) {
      if (sent.get(topic.name) === topic) continue;
      changed.push(topic);
      if (changed.length === MAX_TOPICS_IN_EVENT) break;
    }
    const removed = [...sent.keys()].filter((name) => !topics.has(name));
    const event: TopicsEvent = {
      isFirst: viewer.last === undefined,
      topics: changed,
      removed,
      hasController: hasController(this.#context),
    };
    if (changed.length + removed.length === 0 && event.hasController === viewer.last?.hasController) return;
    if (!viewer.stream.send('topics', event)) return;
    viewer.last = event;
    for (const topic of changed) sent.set(topic.name, topic);
    for (const name of removed) sent.delete(name);
    if (changed.length === MAX_TOPICS_IN_EVENT) this.#context.clock.schedule(0, () => this.#send(viewer), true);
  }
}

function isSame(a: TopicSummary, b: TopicSummary): boolean {
  const names = Object.keys(a) as (keyof TopicSummary)[];
  return names.every((name) => a[name] === b[name] || String(a[name]) === String(b[name]));
}
