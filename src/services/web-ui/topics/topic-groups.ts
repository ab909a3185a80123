import { topicsOfGroup } from '../../../admin/inspect/consumption/consumption.ts';
import { getOrInsert } from '../../../common/base/get-or-insert.ts';
import type { WebUiContext } from '../context.ts';
import { readGroups } from '../groups/group-summary.ts';
import { LoadLimit } from '../load-limit.ts';

/** The names of the groups that read a topic, by topic. */
export type GroupsByTopic = ReadonlyMap<string, readonly string[]>;

/** A refresh is expensive, because it describes every group. */
const CACHE_TTL_MS = 4000;

/** Caches the groups that consume each topic. */
export class TopicGroups {
  readonly #context: WebUiContext;
  readonly #loadLimit: LoadLimit;
  #ttlMs = CACHE_TTL_MS;
  #latest: GroupsByTopic = new Map();
  #refreshedMs = Number.NEGATIVE_INFINITY;
  #inFlight: Promise<void> | undefined;

  constructor(context: WebUiContext) {
    this.#context = context;
    this.#loadLimit = new LoadLimit(context.clock);
  }

  /** Only the first call waits for a refresh. */
  async get(): Promise<GroupsByTopic> {
    const { cached } = this;
    if (this.#refreshedMs !== Number.NEGATIVE_INFINITY) return cached;
    await this.#inFlight;
    return this.#latest;
  }

  /** The cached groups, without waiting. Starts a background refresh when they are stale. */
  get cached(): GroupsByTopic {
    const nowMs = this.#context.clock.monotonicMs();
    if (this.#inFlight === undefined && nowMs - this.#refreshedMs > this.#ttlMs) {
      this.#loadLimit.startUpdate();
      this.#inFlight = this.#refresh().finally(() => {
        this.#inFlight = undefined;
        this.#ttlMs = Math.max(CACHE_TTL_MS, this.#loadLimit.endUpdate());
        this.#refreshedMs = this.#context.clock.monotonicMs();
      });
    }
    return this.#latest;
  }

  async #refresh(): Promise<void> {
    try {
      const topicGroups = new Map<string, string[]>();
      for (const group of await readGroups(await this.#context.admin())) {
        for (const topic of topicsOfGroup(group)) getOrInsert(topicGroups, topic, () => []).push(group.groupId);
      }
      for (const groupIds of topicGroups.values()) groupIds.sort();
      this.#latest = topicGroups;
    } catch {
      // A coordinator is moving or no broker responds; the next refresh retries.
    }
  }
}
