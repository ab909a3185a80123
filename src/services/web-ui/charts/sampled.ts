/** The charts of `ottla ui`. An external cluster has no metrics history, so its offsets are polled. */

import { consumptionTotalsOf } from '../../../admin/inspect/consumption/totals.ts';
import type { Timer } from '../../../common/base/clock.ts';
import { messageOf } from '../../../common/base/errors.ts';
import { STEP_COUNT, STEP_MS } from '../../../common/base/metric-history.ts';
import { pluralize } from '../../../common/base/text/counts.ts';
import type { WebUiContext } from '../context.ts';
import { partitionsWithLag } from '../group-status.ts';
import { readGroups } from '../groups/group-summary.ts';
import { recordCounterOf } from '../record-counts.ts';
import { readTopicStates, type TopicState } from '../topics/topic-state.ts';
import type { ChartData, ChartMarker } from './api.ts';

/** The limit of topics and groups that are sampled at once. The least recently used one is evicted. */
const MAX_SAMPLERS = 20;
const RETENTION_MS = STEP_COUNT * STEP_MS;

export const ESTIMATE_NOTE =
  'Some values are estimates: they include offsets without a record, such as transaction markers.';

type Kind = 'topic' | 'group';

interface Sample {
  /** A topic's produce rate in records per second, or a group's lag; null = unknown. */
  readonly value: number | null;
  readonly isEstimate?: boolean;
  /**
   * The leader id of each partition, or a group's member ids joined into one string. A change adds a chart marker.
   * Empty = unknown.
   */
  readonly leaderOrMemberIds: readonly (number | string)[];
}

interface Point {
  readonly timeMs: number;
  readonly value: number | null;
  readonly isEstimate: boolean | undefined;
  readonly marker: ChartMarker | undefined;
}

const NOTES: Readonly<Record<Kind, string>> = {
  topic: 'Sampled from offsets since this topic was first opened. Bytes, records out and rebalances are not available.',
  group: 'Sampled from offsets since this group was first opened. Failovers are not available.',
};

/** Returns a function that samples a topic. The rate comes from the end offsets of its previous call. */
function topicSampler(context: WebUiContext, topic: string): () => Promise<Sample> {
  let last: { readonly state: TopicState; readonly timeMs: number } | undefined;
  return async () => {
    const [state] = await readTopicStates(context, [topic]);
    const leaderIds = state?.partitions.map(({ leader }) => leader) ?? [];
    const before = last;
    const timeMs = context.clock.nowMs();
    last = state?.partitions.every(({ hasOffsets }) => hasOffsets) ? { state, timeMs } : undefined;
    if (last === undefined || before?.state.topicId !== last.state.topicId || timeMs <= before.timeMs)
      return { value: null, leaderOrMemberIds: leaderIds };
    const { count, isExact } = recordCounterOf(context).total(
      last.state.partitions.map(({ partition, endOffset }) => {
        return { topic, partition, startOffset: before.state.partitions[partition]?.endOffset ?? 0, endOffset };
      }),
    );
    return { value: (count * 1000) / (timeMs - before.timeMs), isEstimate: !isExact, leaderOrMemberIds: leaderIds };
  };
}

async function sampleGroup(context: WebUiContext, groupId: string): Promise<Sample> {
  const [group] = await readGroups(await context.admin(), groupId);
  if (group?.coordinator === undefined) return { value: null, leaderOrMemberIds: [] };
  const partitions = await partitionsWithLag(context, group);
  const { lag, isLagEstimate = false } = consumptionTotalsOf(partitions);
  const memberIds = group.members.map(({ memberId }) => memberId).sort();
  return {
    value: partitions.every(({ log }) => log !== undefined) ? lag : null,
    isEstimate: isLagEstimate,
    leaderOrMemberIds: [memberIds.join()],
  };
}

/** Polls one topic or group every five seconds, until its chart has not been requested for 15 minutes. */
class Sampler {
  lastRequestedMs: number;
  readonly #context: WebUiContext;
  readonly #kind: Kind;
  readonly #name: string;
  readonly #takeSample: () => Promise<Sample>;
  readonly #points: Point[] = [];
  readonly #firstPoll: Promise<void>;
  #lastLeaderOrMemberIds: Sample['leaderOrMemberIds'] = [];
  #errorMessage: string | undefined;
  #timer: Timer | undefined;
  isStopped = false;

  constructor(context: WebUiContext, kind: Kind, name: string) {
    this.#context = context;
    this.#kind = kind;
    this.#name = name;
    this.#takeSample = kind === 'topic' ? topicSampler(context, name) : () => sampleGroup(context, name);
    this.lastRequestedMs = context.clock.monotonicMs();
    this.#firstPoll = this.#poll();
  }

  stop(): void {
    this.isStopped = true;
    this.#timer?.cancel();
  }

  async charts(): Promise<ChartData> {
    await this.#firstPoll;
    const points = this.#points;
    const values = points.map(({ value }) => value);
    return {
      timesMs: points.map(({ timeMs }) => timeMs),
      values: this.#kind === 'topic' ? { recordsIn: values } : { lag: values },
      marks: points.flatMap(({ marker }) => marker ?? []),
      notes: [
        NOTES[this.#kind],
        ...(points.some(({ isEstimate }) => isEstimate) ? [ESTIMATE_NOTE] : []),
        ...(this.#errorMessage === undefined ? [] : [this.#errorMessage]),
      ],
    };
  }

  async #poll(): Promise<void> {
    const { clock } = this.#context;
    let sample: Sample = { value: null, leaderOrMemberIds: [] };
    try {
      sample = await this.#takeSample();
      this.#errorMessage = undefined;
    } catch (error) {
      this.#errorMessage = `The offsets could not be read: ${messageOf(error)}`;
    }
    const timeMs = clock.nowMs();
    const points = this.#points;
    points.push({
      timeMs,
      value: sample.value,
      isEstimate: sample.isEstimate,
      marker: this.#markerFor(sample, timeMs),
    });
    while (points.length > STEP_COUNT + 1 || (points[0]?.timeMs ?? timeMs) < timeMs - RETENTION_MS) points.shift();
    if (sample.leaderOrMemberIds.length > 0) this.#lastLeaderOrMemberIds = sample.leaderOrMemberIds;
    if (clock.monotonicMs() - this.lastRequestedMs > RETENTION_MS) this.stop();
    if (!this.isStopped) this.#timer = clock.schedule(STEP_MS, () => void this.#poll(), true);
  }

  #markerFor({ leaderOrMemberIds }: Sample, timeMs: number): ChartMarker | undefined {
    const changeCount = leaderOrMemberIds.filter((id, at) => id !== (this.#lastLeaderOrMemberIds[at] ?? id)).length;
    if (changeCount === 0) return undefined;
    return this.#kind === 'topic'
      ? { timeMs, kind: 'failover', text: `the leader of ${pluralize(changeCount, 'partition')} has changed` }
      : { timeMs, kind: 'rebalance', text: `the members of group ${this.#name} have changed` };
  }
}

/** Samples the topics and groups whose charts were requested. */
export class SampledCharts {
  readonly #context: WebUiContext;
  /** Least recently used first. */
  readonly #samplers = new Map<string, Sampler>();

  constructor(context: WebUiContext) {
    this.#context = context;
    context.onClose(() => {
      for (const sampler of this.#samplers.values()) sampler.stop();
    });
  }

  get(kind: Kind, name: string): Promise<ChartData> {
    const key = `${kind} ${name}`;
    const existing = this.#samplers.get(key);
    const sampler = existing === undefined || existing.isStopped ? new Sampler(this.#context, kind, name) : existing;
    sampler.lastRequestedMs = this.#context.clock.monotonicMs();
    this.#samplers.delete(key);
    this.#samplers.set(key, sampler);
    for (const [oldKey, old] of [...this.#samplers].slice(0, -MAX_SAMPLERS)) {
      old.stop();
      this.#samplers.delete(oldKey);
    }
    return sampler.charts();
  }
}
