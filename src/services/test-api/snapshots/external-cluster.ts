/** Snapshots on an external cluster (OTTLA_USE). They cover only the topics and seeds that this test run owns. */

import { type DescribedGroup, describeGroups } from '../../../admin/inspect/groups.ts';
import { listGroups } from '../../../client/admin/groups/list-groups.ts';
import { successfulResults } from '../../../client/results.ts';
import { clearData } from '../clear.ts';
import { deleteOwnedTopics, listOwnedTopics } from '../external-cluster/ownership.ts';
import { readGroupStatus } from '../groups/status.ts';
import { removeOwnedRecords } from '../records/removal.ts';
import { findTopics, restoreTopicSpecs } from '../seeds/apply/topics.ts';
import { awaitIdle, type ClientActivity, warnOfBusyGroups } from './client-activity.ts';
import type { SnapshotContext } from './context.ts';
import { restoreSeedStore, topicsSeededSince, writeSeeds } from './seeds.ts';
import type { ClusterSnapshot } from './snapshot.ts';
import { isTopicInUse } from './topics.ts';
import type { RestoreOptions } from './types.ts';

async function ownedTopicNames(context: SnapshotContext): Promise<string[]> {
  return [...((await listOwnedTopics(await context.client(), context.session.target))?.keys() ?? [])];
}

export async function ownedTopicSpecs(context: SnapshotContext): Promise<ClusterSnapshot['ownTopics']> {
  const topics = await findTopics(await context.client(), await ownedTopicNames(context));
  return new Map(Array.from(topics, ([name, { exists: _, effectiveConfigs: __, ...spec }]) => [name, spec]));
}

function topicsOf({ members }: DescribedGroup): string[] {
  return members.flatMap(({ assignment }) => assignment.map(({ topic }) => topic));
}

export async function restoreExternal(
  context: SnapshotContext,
  snapshot: ClusterSnapshot,
  { keepRecords, timeoutMs }: RestoreOptions,
): Promise<void> {
  const { session } = context;
  const { target } = session;
  const client = await context.client();
  const ownedNames = await ownedTopicNames(context);
  const liveIds = (await listGroups(client)).groups.flatMap(({ groupId, groupState }) =>
    ['Empty', 'Dead'].includes(groupState) ? [] : groupId,
  );
  const consumingGroups = [...successfulResults(await describeGroups(client, liveIds)).values()]
    .map((group) => ({ groupId: group.groupId, topics: topicsOf(group) }))
    .filter(({ topics }) => topics.some((topic) => ownedNames.includes(topic)));
  const readActivity = async (): Promise<ClientActivity> => {
    const lags = new Map<string, number>();
    for (const { groupId } of consumingGroups) {
      const { lag = 0, members } = await readGroupStatus(client, groupId, { lag: 0 });
      if (lag > 0 && members > 0) lags.set(groupId, lag);
    }
    return {
      lags,
      isRebalancing: false,
      hasTransactions: false,
      isSettling: false,
      progress: JSON.stringify([...lags]),
      // An external cluster does not expose who has fetched a record, nor which members are stale.
      findProcessingGroups: async () => [],
    };
  };
  warnOfBusyGroups(context, await awaitIdle(context, readActivity, timeoutMs));
  const seeded = topicsSeededSince(target, snapshot);
  await (keepRecords ? removeOwnedRecords(session, seeded) : clearData(session, client, {}));
  const added = ownedNames.filter(
    (name) => !snapshot.ownTopics.has(name) && !isTopicInUse(name, consumingGroups, context.warnings),
  );
  await deleteOwnedTopics(client, target, added);
  const before = await listOwnedTopics(client, target);
  await restoreTopicSpecs(client, target, [...snapshot.ownTopics.values()]);
  const created = [...((await listOwnedTopics(client, target)) ?? [])].flatMap(([name, id]) =>
    before?.get(name) === id ? [] : name,
  );
  restoreSeedStore(target, snapshot);
  await writeSeeds(context, snapshot, liveIds, keepRecords ? [...created, ...seeded] : undefined);
}
