/** Takes a snapshot of a broker or cluster; this implements the public `remember()`. */
import { KafkaError } from '../../../common/base/kafka-error.ts';
import type { TestApiSession } from '../session.ts';
import { SnapshotContext } from './context.ts';
import { ownedTopicSpecs } from './external-cluster.ts';
import { logRangeLookup, offsetsOf } from './groups.ts';
import { recordStartingClients } from './members.ts';
import { nodesOf } from './nodes.ts';
import { seedsOf } from './seeds.ts';
import { settingsOf } from './settings.ts';
import { type ClusterSnapshot, EMPTY_SNAPSHOT, keyBy, loadSnapshot, storeSnapshot, withChanges } from './snapshot.ts';
import { readSubjects } from './subjects.ts';
import type { RememberOptions } from './types.ts';

/** Returns the id of the snapshot. */
export async function takeSnapshot(session: TestApiSession, { base, since, until }: RememberOptions): Promise<string> {
  const { target } = session;
  if ((base === undefined) !== (since === undefined) || (until !== undefined && since === undefined))
    throw new KafkaError('INVALID_REQUEST', 'remember takes base and since only together, and until only with them');
  const [baseSnapshot, from, untilSnapshot] = [base, since, until].map((id) =>
    id === undefined ? undefined : loadSnapshot(target, id),
  );
  const to = untilSnapshot ?? (await readCurrent(session));
  return storeSnapshot(target, baseSnapshot && from ? withChanges(baseSnapshot, from, to) : to);
}

async function readCurrent(session: TestApiSession): Promise<ClusterSnapshot> {
  const { target } = session;
  const sections = await SnapshotContext.run(session, async (context) =>
    target.external === undefined ? readCluster(context) : { ownTopics: await ownedTopicSpecs(context) },
  );
  return { ...EMPTY_SNAPSHOT, ...sections, ...seedsOf(target) };
}

async function readCluster(context: SnapshotContext): Promise<Partial<ClusterSnapshot>> {
  const view = await context.refresh();
  recordStartingClients(context);
  const logOf = logRangeLookup(view);
  const groups = view.groups.map(async (group) => {
    const { groupId, type, members } = group;
    // The offsets of a group with members belong to its application, and are not saved.
    const offsets = members.length > 0 ? [] : await offsetsOf(context, group);
    const isAfterEnd = offsets.some((committed) => committed.offset > (logOf(committed)?.end ?? committed.offset));
    return [groupId, { type, members, offsets, ...(isAfterEnd && { isAfterEnd }) }] as const;
  });
  const faults = view.brokers.flatMap(({ view: { nodeId, faults, sharesFaults } }) =>
    faults.map((rule) => ({ brokerId: sharesFaults ? null : nodeId, rule })),
  );
  return {
    ...settingsOf(view),
    topics: new Map(
      view.topics.map(({ name, partitions }) => [
        name,
        partitions.map(({ replicas, leader }) => ({ replicas, leader })),
      ]),
    ),
    groups: new Map(await Promise.all(groups)),
    subjects: await readSubjects(context),
    faults: keyBy(faults, ({ brokerId, rule }) => [brokerId, rule.id]),
    nodes: nodesOf(context.session.target),
  };
}
