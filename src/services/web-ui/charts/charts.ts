/** Builds the charts from the brokers' metrics histories. A step is one sampling interval of STEP_MS. */
import { brokersText } from '../../../admin/inspect/problems/cluster-health.ts';
import { getOrInsert } from '../../../common/base/get-or-insert.ts';
import { STEP_COUNT, STEP_MS, stepOf } from '../../../common/base/metric-history.ts';
import { pluralize } from '../../../common/base/text/counts.ts';
import { HttpError } from '../../../http/route.ts';
import type { BrokerView, StepRange, TimeSeries } from '../../../server/broker/broker-view.ts';
import type { RouteFactory, WebUiContext } from '../context.ts';
import { partitionsWithLag } from '../group-status.ts';
import { readGroups } from '../groups/group-summary.ts';
import { recordCounterOf } from '../record-counts.ts';
import { TopicGroups } from '../topics/topic-groups.ts';
import { readTopicStates } from '../topics/topic-state.ts';
import type { ChartData, ChartMarker } from './api.ts';
import { type BrokerHistory, fetchBrokerHistories, type HistoryQuery, localHistory } from './broker-history.ts';
import { ESTIMATE_NOTE, SampledCharts } from './sampled.ts';

/** The limit of topics and of groups in one query. */
const MAX_NAMES = 100;

const DERIVED_NOTE = 'Records in are derived from offsets.';

const emptyChart = (note: string): ChartData => ({ timesMs: [], values: {}, marks: [], notes: [note] });
const valueAt = ({ past, present: current }: TimeSeries, index: number): number => past[index] ?? current;

/** The charts of the last 15 minutes, for a topic and for a group. */
export const chartRoutes: RouteFactory = (context) => {
  const { broker } = context;
  const topicGroups = new TopicGroups(context);
  const sampled = new SampledCharts(context);
  return [
    {
      method: 'GET',
      path: '/_/curves/topics/:topic',
      handle: async ({ params: { topic = '' } }) => ({
        json: broker
          ? await topicCharts(context, broker, topic, (await topicGroups.get()).get(topic) ?? [])
          : await sampled.get('topic', topic),
      }),
    },
    {
      method: 'GET',
      path: '/_/curves/groups/:group',
      handle: async ({ params: { group = '' } }) => ({
        json: broker ? await lagChart(context, broker, group) : await sampled.get('group', group),
      }),
    },
    {
      method: 'POST',
      path: '/_/curves/part',
      handle: async (request) => {
        if (broker === undefined) throw new HttpError(404, 'only an ottla broker keeps a history of metrics');
        return { json: localHistory(broker, parseHistoryQuery(await request.json())) };
      },
    },
  ];
};

function parseHistoryQuery({ steps, topics, groupIds, isForLag }: Readonly<Record<string, unknown>>): HistoryQuery {
  const areNames = (list: unknown): list is string[] =>
    Array.isArray(list) && list.length <= MAX_NAMES && list.every((name) => typeof name === 'string');
  const first: unknown = Array.isArray(steps) ? steps[0] : undefined;
  if (typeof first !== 'number' || !Number.isSafeInteger(first) || !areNames(topics) || !areNames(groupIds))
    throw new HttpError(400, `a question needs steps, and at most ${MAX_NAMES} topics and groupIds`);
  return { steps: [first, first + STEP_COUNT], topics, groupIds, isForLag: isForLag === true };
}

function currentSteps({ clock }: WebUiContext): StepRange {
  const last = stepOf(clock.nowMs());
  return [last - STEP_COUNT, last];
}

function markersOf(histories: readonly BrokerHistory[], { steps, topics }: HistoryQuery): ChartMarker[] {
  const name = (id: number): string => (id < 0 ? 'no broker' : `broker ${id}`);
  const failovers = topics.flatMap((topic, at) =>
    (histories[0]?.leaderChanges[at] ?? []).map(({ timeMs, from, to, count }): ChartMarker => {
      const text = `${name(to)} leads ${pluralize(count, 'partition')} of ${topic} (before: ${name(from)})`;
      return { timeMs, kind: 'failover', text };
    }),
  );
  return [...failovers, ...histories.flatMap(({ rebalances }) => rebalances)]
    .filter(({ timeMs }) => timeMs >= steps[0] * STEP_MS)
    .sort((a, b) => a.timeMs - b.timeMs);
}

/**
 * A note when a stopped or restarted broker may have lost rebalance events. Brokers that started together have lost
 * none.
 */
function missingRebalanceNotes(broker: BrokerView, histories: readonly BrokerHistory[], steps: StepRange): string[] {
  const sinceMs = Math.max(steps[0] * STEP_MS, (histories[0]?.startMs ?? 0) + STEP_MS);
  const ids = [...broker.metadata.brokers.keys()].filter(
    (id) => !histories.some(({ nodeId, startMs }) => nodeId === id && startMs <= sinceMs),
  );
  return ids.length === 0 ? [] : [`Rebalances on ${brokersText(ids)} may be missing.`];
}

/** Returns a predicate that tells whether a broker led a partition of the topic during a step. */
function leadershipPredicate(
  broker: BrokerView,
  histories: readonly BrokerHistory[],
  topic: string,
  id: number,
): (step: number) => boolean {
  const changes = (histories[0]?.leaderChanges[0] ?? []).filter(({ from, to }) => from === id || to === id);
  const current = broker.metadata.topic(topic)?.partitions.filter(({ leader }) => leader === id).length ?? 0;
  return (step) => {
    const since = changes.filter(({ timeMs }) => stepOf(timeMs) >= step);
    const before = since.reduce((sum, { from, count }) => sum + (from === id ? count : -count), current);
    return before > 0 || since.some(({ timeMs }) => stepOf(timeMs) === step);
  };
}

async function topicCharts(
  context: WebUiContext,
  broker: BrokerView,
  topic: string,
  groupIds: readonly string[],
): Promise<ChartData> {
  const steps = currentSteps(context);
  const query = { steps, topics: [topic], groupIds: groupIds.slice(0, MAX_NAMES), isForLag: false };
  const histories = await fetchBrokerHistories(context, broker, query);
  const leaders = [...broker.metadata.brokers.keys()].map((id) => ({
    id,
    wasLeaderIn: leadershipPredicate(broker, histories, topic, id),
  }));
  const missing = new Set<number>();
  const rows = Array.from({ length: STEP_COUNT }, (_, index): number[] | undefined => {
    const step = steps[0] + index;
    const known = histories.filter(({ sums }) => sums !== null && sums.firstKnownStep <= step);
    if (known.length === 0) return undefined;
    const lost = leaders.filter(
      ({ id, wasLeaderIn }) => !known.some(({ nodeId }) => nodeId === id) && wasLeaderIn(step),
    );
    for (const { id } of lost) missing.add(id);
    if (lost.length > 0) return undefined;
    const delta = (sum: TimeSeries | undefined): number => (sum ? valueAt(sum, index + 1) - valueAt(sum, index) : 0);
    return [0, 1, 2, 3].map(
      (column) => (known.reduce((total, { sums }) => total + delta(sums?.sums[column]), 0) * 1000) / STEP_MS,
    );
  });
  const column = (at: number): (number | null)[] => rows.map((row) => row?.[at] ?? null);
  const derivedRates = missing.size > 0 ? await produceRatesFromOffsets(context, broker, topic, steps) : [];
  const recordsIn = column(0).map((rate, index) => rate ?? derivedRates[index] ?? null);
  return {
    timesMs: rows.map((_, index) => (steps[0] + index + 1) * STEP_MS),
    values: { recordsIn, bytesIn: column(1), recordsOut: column(2), bytesOut: column(3) },
    marks: markersOf(histories, query),
    notes: [
      ...(missing.size > 0 ? [`Metrics of ${brokersText([...missing])} are missing. ${DERIVED_NOTE}`] : []),
      ...(groupIds.length > 0 ? missingRebalanceNotes(broker, histories, steps) : []),
    ],
  };
}

/**
 * The topic's produce rate in each step, derived from end offsets, which followers still have after the leader has
 * died.
 */
async function produceRatesFromOffsets(
  context: WebUiContext,
  broker: BrokerView,
  topic: string,
  steps: StepRange,
): Promise<(number | null)[]> {
  const histories = await fetchBrokerHistories(context, broker, {
    steps,
    topics: [topic],
    groupIds: [],
    isForLag: true,
  });
  const [state] = await readTopicStates(context, [topic]);
  const logs = histories.flatMap((history) => history.logs);
  return Array.from({ length: STEP_COUNT }, (_, index) => {
    const known = logs.filter(({ firstKnownStep }) => firstKnownStep < steps[0] + index);
    const endsAt = (at: number): Map<number, number> => {
      const ends = new Map<number, number>();
      for (const { replicas } of known)
        for (const { partition, end } of replicas)
          ends.set(partition, Math.max(ends.get(partition) ?? 0, valueAt(end, at)));
      return ends;
    };
    const [before, after] = [endsAt(index), endsAt(index + 1)];
    let delta = after.size === state?.partitions.length ? 0 : Number.NaN;
    for (const [partition, endOffset] of after)
      delta += recordCounterOf(context).count({
        topic,
        partition,
        offset: before.get(partition) ?? 0,
        endOffset,
      }).count;
    return delta >= 0 ? (delta * 1000) / STEP_MS : null;
  });
}

async function lagChart(context: WebUiContext, broker: BrokerView, groupId: string): Promise<ChartData> {
  const [group] = await readGroups(await context.admin(), groupId);
  if (!group?.partitions.some(({ committed }) => committed !== null)) return emptyChart('No committed offsets yet.');
  const partitions = await partitionsWithLag(context, group);
  const consumed = partitions.filter(({ committed, lag }) => committed !== null || lag !== undefined);
  const topics = [...new Set(consumed.map(({ topic }) => topic))];
  if (topics.length > MAX_NAMES) return emptyChart(`No lag chart for a group with more than ${MAX_NAMES} topics.`);
  const steps = currentSteps(context);
  const query = { steps, topics, groupIds: [groupId], isForLag: true };
  const histories = await fetchBrokerHistories(context, broker, query);
  const replicas = new Map<string, { firstKnownStep: number; start: TimeSeries; end: TimeSeries }[]>();
  const offsetHistories = new Map<string, (readonly number[])[]>();
  for (const { logs, positions } of histories) {
    logs.forEach(({ firstKnownStep, replicas: localReplicas }, at) => {
      for (const replica of localReplicas)
        getOrInsert(replicas, `${topics[at]} ${replica.partition}`, () => []).push({ ...replica, firstKnownStep });
    });
    for (const { topic, partition, past } of positions.flatMap(({ changes }) => changes))
      getOrInsert(offsetHistories, `${topic} ${partition}`, () => []).push(past);
  }
  const coordinator = histories.find(({ nodeId }) => nodeId === group.coordinator?.id);
  const firstKnownStep = coordinator?.positions[0]?.firstKnownStep ?? Number.POSITIVE_INFINITY;
  const sources = consumed.map(({ topic, partition, committed, shareLag, consumption }) => {
    const logs = replicas.get(`${topic} ${partition}`) ?? [];
    const sharePosition = shareLag === undefined ? 0 : Math.max(...logs.map(({ end }) => end.present)) - shareLag;
    const current = Math.max(committed ?? consumption?.next ?? 0, sharePosition);
    const hasCommit = committed !== null;
    return {
      topic,
      partition,
      logs,
      offsetHistories: offsetHistories.get(`${topic} ${partition}`) ?? [],
      current,
      hasCommit,
    };
  });
  let isEstimate = false;
  // The last point is the current lag.
  const lag = Array.from({ length: STEP_COUNT + 2 }, (_, index): number | null => {
    const step = steps[0] + index;
    let sum = 0;
    // A partition without a commit counts from the group's first commit on.
    let hasAnyCommit = false;
    for (const source of step < firstKnownStep ? [] : sources) {
      const logs = source.logs.filter((log) => log.firstKnownStep < step);
      if (logs.length === 0) return null;
      const earlier = source.offsetHistories.flatMap((past) => past[index] ?? []);
      const position = earlier.length === 0 ? source.current : Math.min(...earlier);
      if (position < 0) continue;
      const from = Math.max(position, ...logs.map(({ start }) => valueAt(start, index)));
      const endOffset = Math.max(from, ...logs.map(({ end }) => valueAt(end, index)));
      const { topic, partition } = source;
      const { count, isExact } = recordCounterOf(context).count({ topic, partition, offset: from, endOffset });
      // A share group's position is derived from a count, so the transaction markers after it are unknown.
      isEstimate ||= !isExact || (group.groupType === 'share' && count < endOffset - from);
      sum += count;
      hasAnyCommit ||= source.hasCommit;
    }
    return hasAnyCommit ? sum : null;
  });
  const timesMs = lag.map((_, index) => Math.min((steps[0] + index) * STEP_MS, context.clock.nowMs()));
  const notes = [...missingRebalanceNotes(broker, histories, steps), ...(isEstimate ? [ESTIMATE_NOTE] : [])];
  return { timesMs, values: { lag }, marks: markersOf(histories, query), notes };
}
