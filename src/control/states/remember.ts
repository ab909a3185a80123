/** Takes a snapshot of a broker or cluster; this implements the public `remember()`. */
import { KafkaError } from '../../base/kafka-error.ts';
import type { Session } from '../session.ts';
import { logsIn, offsetsOf } from './groups.ts';
import { ownShapes } from './guest.ts';
import { noteStartingClients } from './members.ts';
import { nodesOf } from './nodes.ts';
import { seedsOf } from './seeds.ts';
import { settingsOf } from './settings.ts';
import { EMPTY_STATE, keyed, loadState, type State, storeState, withChanges } from './state.ts';
import { readSubjects } from './subjects.ts';
import type { RememberOptions } from './types.ts';
import { Visit } from './visit.ts';

/** Returns the id of the snapshot. */
export async function remember(session: Session, { base, since, until }: RememberOptions): Promise<string> {
  const { target } = session;
  if ((base === undefined) !== (since === undefined) || (until !== undefined && since === undefined))
    throw new KafkaError('INVALID_REQUEST', 'remember takes base and since only together, and until only with them');
  const [earlier, from, given] = [base, since, until].map((id) =>
    id === undefined ? undefined : loadState(target, id),
  );
  const to = given ?? (await readPresent(session));
  return storeState(target, earlier && from ? withChanges(earlier, from, to) : to);
}

async function readPresent(session: Session): Promise<State> {
  const { target } = session;
  const parts = await Visit.during(session, async (visit) =>
    target.use === undefined ? readCluster(visit) : { ownTopics: await ownShapes(visit) },
  );
  return { ...EMPTY_STATE, ...parts, ...seedsOf(target) };
}

async function readCluster(visit: Visit): Promise<Partial<State>> {
  const view = await visit.look();
  noteStartingClients(visit);
  const logOf = logsIn(view);
  const groups = view.groups.map(async (group) => {
    const { groupId, type, members } = group;
    // The offsets of a group with members belong to its application, and are not saved.
    const offsets = members.length > 0 ? [] : await offsetsOf(visit, group);
    const isAfterEnd = offsets.some((place) => place.offset > (logOf(place)?.end ?? place.offset));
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
    subjects: await readSubjects(visit),
    faults: keyed(faults, ({ brokerId, rule }) => [brokerId, rule.id]),
    nodes: nodesOf(visit.session.target),
  };
}
