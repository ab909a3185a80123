/** The charts of `ottla ui`. An external cluster has no metrics history, so its offsets are polled. */
import type { Timer } from '../../base/clock.ts';
import { messageOf } from '../../base/errors.ts';
import { STEP_COUNT, STEP_MS } from '../../base/recent-values.ts';
import { counted } from '../../base/text/counts.ts';
import { totalsOf } from '../../inspect/account/totals.ts';
import type { PageContext } from '../context.ts';
import { accountedPartitions } from '../group-status.ts';
import { readGroups } from '../groups/group-summary.ts';
import { counterOf } from '../record-counts.ts';
import { readTopicStates, type TopicState } from '../topics/topic-state.ts';
import type { ChartData, Marker } from './api.ts';

/** The limit of topics and groups that are sampled at once. The least recently used one is evicted. */
const MAX_WATCHES = 20;
const KEPT_MS = STEP_COUNT * STEP_MS;

export const ESTIMATE_NOTE =
  'Some values are estimates: they include offsets without a record, such as transaction markers.';

type Kind = 'topic' | 'group';

interface Sight {
  /** The records that a topic has gained per second, or the lag of a group; null = unknown. */
  readonly value: number | null;
  readonly isEstimate?: boolean;
  /** The leader of each partition, or the members of a group as one text. Empty = unknown. */
  readonly holders: readonly (number | string)[];
}

interface Point {
  readonly timeMs: number;
  readonly value: number | null;
  readonly isEstimate: boolean | undefined;
  readonly mark: Marker | undefined;
}

const NOTES: Readonly<Record<Kind, string>> = {
  topic: 'Sampled from offsets since this topic was first opened. Bytes, records out and rebalances are not available.',
  group: 'Sampled from offsets since this group was first opened. Failovers are not available.',
};

/** Returns a function that samples a topic. The rate comes from the end offsets of its previous call. */
function topicSights(context: PageContext, topic: string): () => Promise<Sight> {
  let last: { readonly state: TopicState; readonly timeMs: number } | undefined;
  return async () => {
    const [state] = await readTopicStates(context, [topic]);
    const holders = state?.partitions.map(({ leader }) => leader) ?? [];
    const before = last;
    const timeMs = context.clock.nowMs();
    last = state?.partitions.every(({ hasOffsets }) => hasOffsets) ? { state, timeMs } : undefined;
    if (last === undefined || before?.state.topicId !== last.state.topicId || timeMs <= before.timeMs)
      return { value: null, holders };
    const { count, isExact } = counterOf(context).total(
      last.state.partitions.map(({ partition, endOffset }) => {
        return { topic, partition, startOffset: before.state.partitions[partition]?.endOffset ?? 0, endOffset };
      }),
    );
    return { value: (count * 1000) / (timeMs - before.timeMs), isEstimate: !isExact, holders };
  };
}

async function seeGroup(context: PageContext, groupId: string): Promise<Sight> {
  const [group] = await readGroups(await context.admin(), groupId);
  if (group?.coordinator === undefined) return { value: null, holders: [] };
  const partitions = await accountedPartitions(context, group);
  const { lag, isLagEstimate = false } = totalsOf(partitions);
  const members = group.members.map(({ memberId }) => memberId).sort();
  return {
    value: partitions.every(({ log }) => log !== undefined) ? lag : null,
    isEstimate: isLagEstimate,
    holders: [members.join()],
  };
}

/** Polls one topic or group every five seconds, until its chart has not been requested for 15 minutes. */
class Watch {
  askedMs: number;
  readonly #context: PageContext;
  readonly #kind: Kind;
  readonly #name: string;
  readonly #see: () => Promise<Sight>;
  readonly #points: Point[] = [];
  readonly #firstLook: Promise<void>;
  #holders: Sight['holders'] = [];
  #problem: string | undefined;
  #timer: Timer | undefined;
  isStopped = false;

  constructor(context: PageContext, kind: Kind, name: string) {
    this.#context = context;
    this.#kind = kind;
    this.#name = name;
    this.#see = kind === 'topic' ? topicSights(context, name) : () => seeGroup(context, name);
    this.askedMs = context.clock.monotonicMs();
    this.#firstLook = this.#look();
  }

  stop(): void {
    this.isStopped = true;
    this.#timer?.cancel();
  }

  async charts(): Promise<ChartData> {
    await this.#firstLook;
    const points = this.#points;
    const values = points.map(({ value }) => value);
    return {
      timesMs: points.map(({ timeMs }) => timeMs),
      values: this.#kind === 'topic' ? { recordsIn: values } : { lag: values },
      marks: points.flatMap(({ mark }) => mark ?? []),
      notes: [
        NOTES[this.#kind],
        ...(points.some(({ isEstimate }) => isEstimate) ? [ESTIMATE_NOTE] : []),
        ...(this.#problem === undefined ? [] : [this.#problem]),
      ],
    };
  }

  async #look(): Promise<void> {
    const { clock } = this.#context;
    let sight: Sight = { value: null, holders: [] };
    try {
      sight = await this.#see();
      this.#problem = undefined;
    } catch (error) {
      this.#problem = `The offsets could not be read: ${messageOf(error)}`;
    }
    const timeMs = clock.nowMs();
    const points = this.#points;
    points.push({ timeMs, value: sight.value, isEstimate: sight.isEstimate, mark: this.#markOf(sight, timeMs) });
    while (points.length > STEP_COUNT + 1 || (points[0]?.timeMs ?? timeMs) < timeMs - KEPT_MS) points.shift();
    if (sight.holders.length > 0) this.#holders = sight.holders;
    if (clock.monotonicMs() - this.askedMs > KEPT_MS) this.stop();
    if (!this.isStopped) this.#timer = clock.schedule(STEP_MS, () => void this.#look(), true);
  }

  #markOf({ holders }: Sight, timeMs: number): Marker | undefined {
    const changeCount = holders.filter((holder, at) => holder !== (this.#holders[at] ?? holder)).length;
    if (changeCount === 0) return undefined;
    return this.#kind === 'topic'
      ? { timeMs, kind: 'failover', text: `the leader of ${counted(changeCount, 'partition')} has changed` }
      : { timeMs, kind: 'rebalance', text: `the members of group ${this.#name} have changed` };
  }
}

/** Samples the topics and groups whose charts were requested. */
export class WatchedCharts {
  readonly #context: PageContext;
  /** Least recently used first. */
  readonly #watches = new Map<string, Watch>();

  constructor(context: PageContext) {
    this.#context = context;
    context.onClose(() => {
      for (const watch of this.#watches.values()) watch.stop();
    });
  }

  of(kind: Kind, name: string): Promise<ChartData> {
    const key = `${kind} ${name}`;
    const known = this.#watches.get(key);
    const watch = known === undefined || known.isStopped ? new Watch(this.#context, kind, name) : known;
    watch.askedMs = this.#context.clock.monotonicMs();
    this.#watches.delete(key);
    this.#watches.set(key, watch);
    for (const [oldKey, old] of [...this.#watches].slice(0, -MAX_WATCHES)) {
      old.stop();
      this.#watches.delete(oldKey);
    }
    return watch.charts();
  }
}
