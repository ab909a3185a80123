import { topicsOfGroup } from '../../../admin/inspect/consumption/consumption.ts';
import { planGroupDeletion } from '../../../admin/operations/delete-groups.ts';
import { applyReset } from '../../../admin/operations/reset-group.ts';
import { mapInSlices } from '../../../common/base/async/steps.ts';
import { partitionName } from '../../../common/base/topic-partition.ts';
import type { EventStream, RouteRequest } from '../../../http/route.ts';
import type { GroupsEvent, OffsetChange, TimelineEvent } from '../api.ts';
import { runAdminChange, singleItemResult } from '../changes.ts';
import type { RouteFactory, WebUiContext } from '../context.ts';
import { observeGroups } from '../group-status.ts';
import { type LiveLoop, liveStateLoop } from '../live-loop.ts';
import { RateTracker } from '../rates.ts';
import { recordCounterOf } from '../record-counts.ts';
import { ClusterLogs } from '../records/logs.ts';
import { LazyDecoder } from '../records/schema-decoding.ts';
import { logOffsetsOf, readTopicStates } from '../topics/topic-state.ts';
import { groupDoctor, readGroupDetail } from './group-detail.ts';
import { readGroups, summarizeGroup } from './group-summary.ts';
import { changesOf, planResetFromBody, withRecords } from './offset-reset.ts';

/** Consumers commit every few seconds, so the rate of a group is averaged over this window. */
const RATE_WINDOW_MS = 10_000;

/** The routes of the Groups screen: the live list, one group with its events, offset resets and deletion. */
export const groupRoutes: RouteFactory = (context) => {
  const logs = new ClusterLogs(context);
  const decoder = new LazyDecoder(() => context.decoder());
  const list = groupList(context);
  const idOf = ({ params }: RouteRequest): string => params['group'] ?? '';
  return [
    { method: 'GET', path: '/_/groups/live', handle: () => ({ events: (stream) => list.add(stream) }) },
    {
      method: 'GET',
      path: '/_/groups/:group/live',
      handle: (request) => ({ events: (stream) => streamGroupDetail(context, idOf(request), stream) }),
    },
    {
      method: 'GET',
      path: '/_/groups/:group/deliveries',
      handle: (request) => ({ json: context.broker?.shareDeliveries(idOf(request)) ?? [] }),
    },
    {
      method: 'POST',
      path: '/_/groups/:group/offsets/preview',
      handle: (request) =>
        runAdminChange(context, context.admin(), async (adminContext) => {
          const changes = changesOf(await planResetFromBody(adminContext, idOf(request), await request.json()));
          await logs.refresh();
          return withCounts(context, await withRecords(logs, decoder, changes));
        }),
    },
    {
      method: 'POST',
      path: '/_/groups/:group/offsets',
      handle: (request) =>
        runAdminChange(context, context.admin(), async (adminContext) => {
          const plan = await planResetFromBody(adminContext, idOf(request), await request.json());
          const { outcome } = singleItemResult([await applyReset(adminContext, plan)]);
          return changesOf(plan).map((change) => ({ ...change, outcome }));
        }),
    },
    {
      method: 'DELETE',
      path: '/_/groups/:group',
      handle: (request) =>
        runAdminChange(context, context.admin(), async (adminContext) =>
          singleItemResult(await (await planGroupDeletion(adminContext, [idOf(request)])).apply()),
        ),
    },
  ];
};

/** Adds the number of records that each change skips or replays. */
async function withCounts(context: WebUiContext, changes: readonly OffsetChange[]): Promise<OffsetChange[]> {
  const logs = logOffsetsOf(await readTopicStates(context, [...new Set(changes.map(({ topic }) => topic))]));
  return changes.map((change) => {
    const { topic, partition, from, to } = change;
    const startOffset = logs.get(partitionName(topic, partition))?.startOffset ?? 0;
    const range = { offset: Math.max(startOffset, Math.min(from ?? to, to)), endOffset: Math.max(from ?? to, to) };
    const { count, isExact } = recordCounterOf(context).count({ topic, partition, ...range });
    return { ...change, recordCount: count, isEstimate: !isExact || undefined };
  });
}

function groupList(context: WebUiContext): LiveLoop {
  const rates = new RateTracker(RATE_WINDOW_MS);
  return liveStateLoop<GroupsEvent>(context, 'groups', async () => {
    const found = await readGroups(await context.admin());
    const states = await readTopicStates(context, [...new Set(found.flatMap((group) => [...topicsOfGroup(group)]))]);
    const [counter, nowMs] = [recordCounterOf(context), context.clock.monotonicMs()];
    const { groups: groupInfos, statuses } = await observeGroups(context, found, states);
    const summaries = await mapInSlices(context.clock, groupInfos, (group) => ({
      ...summarizeGroup(group, rates, counter, nowMs),
      verdict: statuses.get(group.groupId) ?? null,
    }));
    rates.retainAll(new Set(summaries.map(({ groupId }) => groupId)));
    summaries.sort((a, b) => (a.groupId < b.groupId ? -1 : 1));
    return { groups: summaries };
  });
}

function streamGroupDetail(context: WebUiContext, groupId: string, stream: EventStream): void {
  const rates = new RateTracker(RATE_WINDOW_MS);
  const findingsOf = groupDoctor(context, groupId);
  /** The number of the last event that the browser has got; undefined before the first message. */
  let lastEventNumber: number | undefined;
  liveStateLoop(context, 'group', async () => {
    // Only the coordinator has the events of a group.
    const events = context.broker?.groupEvents(groupId, lastEventNumber ?? -1);
    if (events !== undefined && (events.length > 0 || lastEventNumber === undefined)) {
      const update: TimelineEvent = { isFirst: lastEventNumber === undefined, events };
      if (stream.send('timeline', update)) lastEventNumber = events.at(-1)?.number ?? -1;
    }
    return readGroupDetail(context, groupId, rates, findingsOf);
  }).add(stream);
}
