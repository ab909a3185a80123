import { getOrInsert } from '../../base/get-or-insert.ts';
import { topicsOfGroup } from '../../inspect/account/account.ts';
import type { PageContext } from '../context.ts';
import { readGroups } from '../groups/group-summary.ts';

/** The names of the groups that read a topic, by topic. */
export type GroupsByTopic = ReadonlyMap<string, readonly string[]>;

/** A refresh is expensive, because it describes every group. */
const FRESH_MS = 4000;

/** Caches the groups that consume each topic. */
export class TopicGroups {
  readonly #context: PageContext;
  #latest: GroupsByTopic = new Map();
  #askedMs = Number.NEGATIVE_INFINITY;
  #question: Promise<void> | undefined;

  constructor(context: PageContext) {
    this.#context = context;
  }

  /** Only the first call waits for a refresh. */
  async known(): Promise<GroupsByTopic> {
    const { present } = this;
    if (this.#askedMs !== Number.NEGATIVE_INFINITY) return present;
    await this.#question;
    return this.#latest;
  }

  /** The cached groups, without waiting. Starts a background refresh when they are stale. */
  get present(): GroupsByTopic {
    const nowMs = this.#context.clock.monotonicMs();
    if (this.#question === undefined && nowMs - this.#askedMs > FRESH_MS) {
      this.#question = this.#ask().finally(() => {
        this.#question = undefined;
        this.#askedMs = this.#context.clock.monotonicMs();
      });
    }
    return this.#latest;
  }

  async #ask(): Promise<void> {
    try {
      const topicGroups = new Map<string, string[]>();
      for (const facts of await readGroups(await this.#context.admin())) {
        for (const topic of topicsOfGroup(facts)) getOrInsert(topicGroups, topic, () => []).push(facts.groupId);
      }
      for (const groupIds of topicGroups.values()) groupIds.sort();
      this.#latest = topicGroups;
    } catch {
      // A coordinator is moving or no broker responds; the next refresh retries.
    }
  }
}
