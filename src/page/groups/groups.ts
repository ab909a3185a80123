import { partitionName } from '../../client/index.ts';
import type { EventStream, RouteRequest } from '../../http/answer.ts';
import { type Logs, withLags } from '../../inspect/lag.ts';
import type { LogOffsets } from '../../inspect/topics.ts';
import type { GroupsEvent, TimelineEvent } from '../api.ts';
import type { PageContext, PagePart } from '../context.ts';
import { type LiveLoop, liveEvent } from '../live-loop.ts';
import { Rates } from '../rates.ts';
import { ClusterLogs } from '../records/logs.ts';
import { Decoding } from '../records/schema-decoding.ts';
import { groupDoctor, readGroup } from './group-detail.ts';
import { readGroups, summaryOf } from './group-summary.ts';
import { applyReset, deleteGroup, parseReset, planReset, withRecords } from './offset-reset.ts';

/** Consumers commit every few seconds, so the speed of a group is an average of this time. */
const AVERAGE_MS = 10_000;

/** The screen Groups: a live list, a live view of one group with its events, new offsets, and the end of a group. */
export const groups: PagePart = (context) => {
  const logs = new ClusterLogs(context);
  const decoding = new Decoding(() => context.registry());
  const list = groupList(context, logs);
  const idOf = ({ params }: RouteRequest): string => params['group'] ?? '';
  return [
    { method: 'GET', path: '/_/groups/live', handle: () => ({ events: (stream) => list.add(stream) }) },
    {
      method: 'GET',
      path: '/_/groups/:group/live',
      handle: (request) => ({ events: (stream) => followGroup(context, idOf(request), stream) }),
    },
    {
      method: 'GET',
      path: '/_/groups/:group/deliveries',
      handle: (request) => ({ json: context.broker?.shareDeliveries(idOf(request)) ?? [] }),
    },
    {
      method: 'POST',
      path: '/_/groups/:group/offsets/preview',
      handle: async (request) => {
        const reset = parseReset(await request.json());
        const changes = await planReset(await context.admin(), logs, idOf(request), reset);
        return { json: await withRecords(logs, decoding, changes) };
      },
    },
    {
      method: 'POST',
      path: '/_/groups/:group/offsets',
      handle: async (request) => {
        const client = await context.admin();
        const changes = await planReset(client, logs, idOf(request), parseReset(await request.json()));
        await applyReset(client, idOf(request), changes);
        return { json: changes };
      },
    },
    {
      method: 'DELETE',
      path: '/_/groups/:group',
      handle: async (request) => {
        await deleteGroup(await context.admin(), idOf(request));
        return { json: {} };
      },
    },
  ];
};

/** A copy of the present offsets, because those of a log in this process move on while the groups are read. */
async function presentOffsets(logs: ClusterLogs): Promise<Logs> {
  const offsets = new Map<string, LogOffsets>();
  for (const { topic, partition, startOffset, endOffset } of await logs.refresh()) {
    offsets.set(partitionName(topic, partition), { startOffset, endOffset });
  }
  return offsets;
}

function groupList(context: PageContext, logs: ClusterLogs): LiveLoop {
  const rates = new Rates(AVERAGE_MS);
  return liveEvent<GroupsEvent>(context, 'groups', async () => {
    const found = await readGroups(await context.admin());
    const offsets = await presentOffsets(logs);
    const summaries = (await withLags(await context.admin(), found, offsets)).map((facts) =>
      summaryOf(facts, offsets, rates, context.clock.monotonicMs()),
    );
    rates.keepOnly(new Set(summaries.map(({ groupId }) => groupId)));
    summaries.sort((a, b) => (a.groupId < b.groupId ? -1 : 1));
    return { groups: summaries };
  });
}

function followGroup(context: PageContext, groupId: string, stream: EventStream): void {
  const rates = new Rates(AVERAGE_MS);
  const findingsOf = groupDoctor(context, groupId);
  /** The number of the last event that the browser has got; undefined before the first message. */
  let lastNumber: number | undefined;
  liveEvent(context, 'group', async () => {
    // Only the coordinator remembers the events of a group.
    const events = context.broker?.groupEvents(groupId, lastNumber ?? -1);
    if (events !== undefined && (events.length > 0 || lastNumber === undefined)) {
      const news: TimelineEvent = { isFirst: lastNumber === undefined, events };
      if (stream.send('timeline', news)) lastNumber = events.at(-1)?.number ?? -1;
    }
    return readGroup(context, groupId, rates, findingsOf);
  }).add(stream);
}
