/** Snapshots on an external cluster (OTTLA_USE). They cover only the topics and seeds that this test run owns. */
import { listGroups } from '../../client/admin/groups/list-groups.ts';
import { succeeded } from '../../client/results.ts';
import { type DescribedGroup, describeGroups } from '../../inspect/groups.ts';
import { clearWith } from '../clear.ts';
import { readGroupStatus } from '../groups/status.ts';
import { removeOwnRecords } from '../records/removal.ts';
import { findTopics, restoreShapes } from '../seeds/writing/topics.ts';
import { deleteOwnTopics, ownTopics } from '../use/ownership.ts';
import { restoreSeedMemory, topicsSeededSince, writeSeeds } from './seeds.ts';
import type { State } from './state.ts';
import { isNeeded } from './topics.ts';
import type { RestoreOptions } from './types.ts';
import type { Visit } from './visit.ts';
import { awaitRest, noteBusyGroups, type Work } from './work.ts';

async function ownNames(visit: Visit): Promise<string[]> {
  return [...((await ownTopics(await visit.client(), visit.session.target))?.keys() ?? [])];
}

export async function ownShapes(visit: Visit): Promise<State['ownTopics']> {
  const topics = await findTopics(await visit.client(), await ownNames(visit));
  return new Map(Array.from(topics, ([name, { exists: _, effective: __, ...shape }]) => [name, shape]));
}

function topicsOf({ members }: DescribedGroup): string[] {
  return members.flatMap(({ assignment }) => assignment.map(({ topic }) => topic));
}

export async function restoreOwn(
  visit: Visit,
  state: State,
  { keepRecords, timeoutMs }: RestoreOptions,
): Promise<void> {
  const { session } = visit;
  const { target } = session;
  const client = await visit.client();
  const own = await ownNames(visit);
  const liveIds = (await listGroups(client)).groups.flatMap(({ groupId, groupState }) =>
    ['Empty', 'Dead'].includes(groupState) ? [] : groupId,
  );
  const readers = [...succeeded(await describeGroups(client, liveIds)).values()]
    .map((group) => ({ groupId: group.groupId, topics: topicsOf(group) }))
    .filter(({ topics }) => topics.some((topic) => own.includes(topic)));
  const readWork = async (): Promise<Work> => {
    const lags = new Map<string, number>();
    for (const { groupId } of readers) {
      const { lag = 0, members } = await readGroupStatus(client, groupId, { lag: 0 });
      if (lag > 0 && members > 0) lags.set(groupId, lag);
    }
    return {
      lags,
      isRebalancing: false,
      hasTransactions: false,
      isStirred: false,
      progress: JSON.stringify([...lags]),
      // An external cluster does not expose who has fetched a record, nor which members are stale.
      findHolders: async () => [],
    };
  };
  noteBusyGroups(visit, await awaitRest(visit, readWork, timeoutMs));
  const seeded = topicsSeededSince(target, state);
  await (keepRecords ? removeOwnRecords(session, seeded) : clearWith(session, client, {}));
  const added = own.filter((name) => !state.ownTopics.has(name) && !isNeeded(name, readers, visit.notes));
  await deleteOwnTopics(client, target, added);
  const before = await ownTopics(client, target);
  await restoreShapes(client, target, [...state.ownTopics.values()]);
  const created = [...((await ownTopics(client, target)) ?? [])].flatMap(([name, id]) =>
    before?.get(name) === id ? [] : name,
  );
  restoreSeedMemory(target, state);
  await writeSeeds(visit, state, liveIds, keepRecords ? [...created, ...seeded] : undefined);
}
