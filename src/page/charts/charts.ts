import { getOrInsert } from '../../base/get-or-insert.ts';
import { STEP_COUNT, STEP_MS, stepOf } from '../../base/recent-values.ts';
import { counted } from '../../base/text/counts.ts';
import type { BrokerView, Changing, Steps } from '../../broker/broker-view.ts';
import { HttpError } from '../../http/answer.ts';
import type { PageContext, PagePart } from '../context.ts';
import { accountedPartitions } from '../group-status.ts';
import { readGroups } from '../groups/group-summary.ts';
import { counterOf } from '../record-counts.ts';
import { TopicGroups } from '../topics/topic-groups.ts';
import { readTopicStates } from '../topics/topic-state.ts';
import type { ChartData, Marker } from './api.ts';
import { allParts, ownPart, type Part, type Question } from './parts.ts';
import { ESTIMATE_NOTE, WatchedCharts } from './watched.ts';

/** The limit of topics and of groups in one query. */
const MAX_NAMES = 100;

const nothing = (note: string): ChartData => ({ timesMs: [], values: {}, marks: [], notes: [note] });
const valueAt = ({ past, present }: Changing, index: number): number => past[index] ?? present;

/** The charts of the last 15 minutes, for a topic and for a group. */
export const charts: PagePart = (context) => {
  const { broker } = context;
  const topicGroups = new TopicGroups(context);
  const watched = new WatchedCharts(context);
  return [
    {
      method: 'GET',
      path: '/_/curves/topics/:topic',
      handle: async ({ params: { topic = '' } }) => ({
        json: broker
          ? await topicCharts(context, broker, topic, (await topicGroups.known()).get(topic) ?? [])
          : await watched.of('topic', topic),
      }),
    },
    {
      method: 'GET',
      path: '/_/curves/groups/:group',
      handle: async ({ params: { group = '' } }) => ({
        json: broker ? await lagChart(context, broker, group) : await watched.of('group', group),
      }),
    },
    {
      method: 'POST',
      path: '/_/curves/part',
      handle: async (request) => {
        if (broker === undefined) throw new HttpError(404, 'only an ottla broker keeps a history of metrics');
        return { json: ownPart(broker, parseQuestion(await request.json())) };
      },
    },
  ];
};

function parseQuestion({ steps, topics, groupIds, isForLag }: Readonly<Record<string, unknown>>): Question {
  const areNames = (list: unknown): list is string[] =>
    Array.isArray(list) && list.length <= MAX_NAMES && list.every((name) => typeof name === 'string');
  const first: unknown = Array.isArray(steps) ? steps[0] : undefined;
  if (typeof first !== 'number' || !Number.isSafeInteger(first) || !areNames(topics) || !areNames(groupIds))
    throw new HttpError(400, `a question needs steps, and at most ${MAX_NAMES} topics and groupIds`);
  return { steps: [first, first + STEP_COUNT], topics, groupIds, isForLag: isForLag === true };
}

function presentSteps({ clock }: PageContext): Steps {
  const last = stepOf(clock.nowMs());
  return [last - STEP_COUNT, last];
}

function markersOf(parts: readonly Part[], { steps, topics }: Question): Marker[] {
  const name = (id: number): string => (id < 0 ? 'no broker' : `broker ${id}`);
  const failovers = topics.flatMap((topic, at) =>
    (parts[0]?.leaderChanges[at] ?? []).map(({ timeMs, from, to, count }): Marker => {
      const text = `${name(to)} leads ${counted(count, 'partition')} of ${topic} (before: ${name(from)})`;
      return { timeMs, kind: 'failover', text };
    }),
  );
  return [...failovers, ...parts.flatMap(({ rebalances }) => rebalances)]
    .filter(({ timeMs }) => timeMs >= steps[0] * STEP_MS)
    .sort((a, b) => a.timeMs - b.timeMs);
}

/**
 * A note when a stopped or restarted broker may have lost rebalance events. Brokers that started together have lost
 * none.
 */
function lostRebalances(broker: BrokerView, parts: readonly Part[], steps: Steps): string[] {
  const sinceMs = Math.max(steps[0] * STEP_MS, (parts[0]?.startMs ?? 0) + STEP_MS);
  const ids = [...broker.metadata.brokers.keys()].filter(
    (id) => !parts.some(({ nodeId, startMs }) => nodeId === id && startMs <= sinceMs),
  );
  return ids.length === 0
    ? []
    : [`Rebalances that broker ${ids.join(' or ')} coordinated before it stopped may have no marker.`];
}

/** True when a broker has led a partition of the topic during a step. */
function hasLed(broker: BrokerView, parts: readonly Part[], topic: string, id: number): (step: number) => boolean {
  const changes = (parts[0]?.leaderChanges[0] ?? []).filter(({ from, to }) => from === id || to === id);
  const present = broker.metadata.topic(topic)?.partitions.filter(({ leader }) => leader === id).length ?? 0;
  return (step) => {
    const since = changes.filter(({ timeMs }) => stepOf(timeMs) >= step);
    const before = since.reduce((sum, { from, count }) => sum + (from === id ? count : -count), present);
    return before > 0 || since.some(({ timeMs }) => stepOf(timeMs) === step);
  };
}

async function topicCharts(
  context: PageContext,
  broker: BrokerView,
  topic: string,
  groupIds: readonly string[],
): Promise<ChartData> {
  const steps = presentSteps(context);
  const question = { steps, topics: [topic], groupIds: groupIds.slice(0, MAX_NAMES), isForLag: false };
  const parts = await allParts(context, broker, question);
  const leaders = [...broker.metadata.brokers.keys()].map((id) => ({ id, ledIn: hasLed(broker, parts, topic, id) }));
  const missing = new Set<number>();
  const rows = Array.from({ length: STEP_COUNT }, (_, index): number[] | undefined => {
    const step = steps[0] + index;
    const known = parts.filter(({ sums }) => sums !== null && sums.firstKnownStep <= step);
    if (known.length === 0) return undefined;
    const lost = leaders.filter(({ id, ledIn }) => !known.some(({ nodeId }) => nodeId === id) && ledIn(step));
    for (const { id } of lost) missing.add(id);
    if (lost.length > 0) return undefined;
    const growth = (sum: Changing | undefined): number => (sum ? valueAt(sum, index + 1) - valueAt(sum, index) : 0);
    return [0, 1, 2, 3].map(
      (column) => (known.reduce((total, { sums }) => total + growth(sums?.sums[column]), 0) * 1000) / STEP_MS,
    );
  });
  const column = (at: number): (number | null)[] => rows.map((row) => row?.[at] ?? null);
  const grown = missing.size > 0 ? await offsetRates(context, broker, topic, steps) : [];
  const recordsIn = column(0).map((rate, index) => rate ?? grown[index] ?? null);
  return {
    timesMs: rows.map((_, index) => (steps[0] + index + 1) * STEP_MS),
    values: { recordsIn, bytesIn: column(1), recordsOut: column(2), bytesOut: column(3) },
    marks: markersOf(parts, question),
    notes: [
      ...[...missing].map(
        (id) =>
          `Metrics of broker ${id} are missing: it is unreachable or has restarted. Records in are derived from the offsets of other replicas.`,
      ),
      ...(groupIds.length > 0 ? lostRebalances(broker, parts, steps) : []),
    ],
  };
}

/** The records that a topic has gained per second in each step. Followers know its offsets also after the leader has died. */
async function offsetRates(
  context: PageContext,
  broker: BrokerView,
  topic: string,
  steps: Steps,
): Promise<(number | null)[]> {
  const parts = await allParts(context, broker, { steps, topics: [topic], groupIds: [], isForLag: true });
  const [state] = await readTopicStates(context, [topic]);
  const logs = parts.flatMap((part) => part.logs);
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
    let growth = after.size === state?.partitions.length ? 0 : Number.NaN;
    for (const [partition, endOffset] of after)
      growth += counterOf(context).count({ topic, partition, offset: before.get(partition) ?? 0, endOffset }).count;
    return growth >= 0 ? (growth * 1000) / STEP_MS : null;
  });
}

async function lagChart(context: PageContext, broker: BrokerView, groupId: string): Promise<ChartData> {
  const [group] = await readGroups(await context.admin(), groupId);
  if (!group?.partitions.some(({ committed }) => committed !== null)) return nothing('No committed offsets yet.');
  const partitions = await accountedPartitions(context, group);
  const read = partitions.filter(({ committed, lag }) => committed !== null || lag !== undefined);
  const topics = [...new Set(read.map(({ topic }) => topic))];
  if (topics.length > MAX_NAMES) return nothing(`No lag chart for a group with more than ${MAX_NAMES} topics.`);
  const steps = presentSteps(context);
  const question = { steps, topics, groupIds: [groupId], isForLag: true };
  const parts = await allParts(context, broker, question);
  const replicas = new Map<string, { firstKnownStep: number; start: Changing; end: Changing }[]>();
  const pasts = new Map<string, (readonly number[])[]>();
  for (const { logs, positions } of parts) {
    logs.forEach(({ firstKnownStep, replicas: own }, at) => {
      for (const replica of own)
        getOrInsert(replicas, `${topics[at]} ${replica.partition}`, () => []).push({ ...replica, firstKnownStep });
    });
    for (const { topic, partition, past } of positions.flatMap(({ changes }) => changes))
      getOrInsert(pasts, `${topic} ${partition}`, () => []).push(past);
  }
  const coordinator = parts.find(({ nodeId }) => nodeId === group.coordinator?.id);
  const firstKnownStep = coordinator?.positions[0]?.firstKnownStep ?? Number.POSITIVE_INFINITY;
  const sources = read.map(({ topic, partition, committed, unfinishedCount, account }) => {
    const logs = replicas.get(`${topic} ${partition}`) ?? [];
    const finished =
      unfinishedCount === undefined ? 0 : Math.max(...logs.map(({ end }) => end.present)) - unfinishedCount;
    const present = Math.max(committed ?? account?.next ?? 0, finished);
    const hasCommit = committed !== null;
    return { topic, partition, logs, pasts: pasts.get(`${topic} ${partition}`) ?? [], present, hasCommit };
  });
  let isEstimate = false;
  // The last point is the current lag.
  const lag = Array.from({ length: STEP_COUNT + 2 }, (_, index): number | null => {
    const step = steps[0] + index;
    let sum = 0;
    // A partition without a commit counts from the group's first commit on.
    let hasBegun = false;
    for (const source of step < firstKnownStep ? [] : sources) {
      const logs = source.logs.filter((log) => log.firstKnownStep < step);
      if (logs.length === 0) return null;
      const earlier = source.pasts.flatMap((past) => past[index] ?? []);
      const position = earlier.length === 0 ? source.present : Math.min(...earlier);
      if (position < 0) continue;
      const from = Math.max(position, ...logs.map(({ start }) => valueAt(start, index)));
      const endOffset = Math.max(from, ...logs.map(({ end }) => valueAt(end, index)));
      const { topic, partition } = source;
      const { count, isExact } = counterOf(context).count({ topic, partition, offset: from, endOffset });
      // The position of a share group is a sum, so the markers after it are not known.
      isEstimate ||= !isExact || (group.groupType === 'share' && count < endOffset - from);
      sum += count;
      hasBegun ||= source.hasCommit;
    }
    return hasBegun ? sum : null;
  });
  const timesMs = lag.map((_, index) => Math.min((steps[0] + index) * STEP_MS, context.clock.nowMs()));
  const notes = [...lostRebalances(broker, parts, steps), ...(isEstimate ? [ESTIMATE_NOTE] : [])];
  return { timesMs, values: { lag }, marks: markersOf(parts, question), notes };
}
