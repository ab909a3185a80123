/** Sets the offsets of a group of any type. */
import { KafkaError } from '../base/kafka-error.ts';
import { alterConsumerGroupOffsets, type OffsetAndMetadata } from '../client/admin/groups/group-offsets.ts';
import { alterShareGroupOffsets } from '../client/admin/groups/share-groups.ts';
import { nameOfPartition, type TopicPartition } from '../client/types.ts';
import { describeGroups, listedGroup, withOffsets } from '../inspect/groups.ts';
import { listed, nameText } from '../inspect/words.ts';
import { activeGroupError } from './delete-groups.ts';
import { ChangeFailure, type Ending, failureOf, type Outcome, type Report, type Site } from './outcome.ts';
import { committedOffsetsOf, type ResetPlan } from './reset-plan.ts';
import { carryOut, joinEndings } from './step.ts';

export interface ResetReport extends Report {
  /** The outcome of each offset, by `topic-partition`. */
  readonly outcomes: ReadonlyMap<string, Outcome>;
}

type Offset = TopicPartition & Partial<OffsetAndMetadata> & { readonly offset: number };

/** The errors with which a coordinator rejects an admin's offset commit while the group has members. */
const HAS_MEMBERS: ReadonlySet<string> = new Set([
  'UNKNOWN_MEMBER_ID',
  'NON_EMPTY_GROUP',
  'ILLEGAL_GENERATION',
  'REBALANCE_IN_PROGRESS',
]);
const QUESTION_MS = 2000;

async function failureOfReset(
  site: Site,
  groupId: string,
  endings: ReadonlyMap<string, Ending>,
): Promise<ChangeFailure | undefined> {
  const ending = joinEndings([...endings.values()]);
  if (ending.outcome === 'done') return undefined;
  const group = `group ${nameText(groupId)}`;
  if (ending.outcome === 'refused') {
    const now = HAS_MEMBERS.has(ending.cause.errorName)
      ? (await describeGroups(site.client, [groupId], { timeoutMs: QUESTION_MS })).get(groupId)
      : undefined;
    const active = now === undefined || now instanceof KafkaError ? undefined : activeGroupError(now);
    if (active !== undefined) return new ChangeFailure('refused', active.message, active);
    return failureOf(site, 'group', groupId, `no offset of ${group} was set`, ending);
  }
  const namesWith = (wanted: Outcome): string[] =>
    [...endings].flatMap(([name, { outcome }]) => (outcome === wanted ? name : []));
  const [done, refused, unknown] = [namesWith('done'), namesWith('refused'), namesWith('unknown')];
  const clauses = [
    ...(done.length > 0 ? [`${group} has its new offsets in ${listed(done)}`] : []),
    ...(refused.length > 0 ? [`the offsets in ${listed(refused)} were not set`] : []),
    ...(unknown.length > 0 ? [`it is unknown whether the offsets of ${group} in ${listed(unknown)} were set`] : []),
  ];
  return failureOf(site, 'group', groupId, clauses.join(', but '), ending);
}

/** Sets offsets that the caller has checked. */
export async function setOffsets(
  site: Site,
  groupId: string,
  groupType: string,
  offsets: readonly Offset[],
): Promise<ResetReport> {
  const { client } = site;
  const alter = groupType === 'share' ? alterShareGroupOffsets : alterConsumerGroupOffsets;
  const wanted = new Map(offsets.map((entry) => [nameOfPartition(entry), entry.offset]));
  const endings = await carryOut(site, {
    keys: [...wanted.keys()],
    send: (options) => alter(client, groupId, offsets, options),
    async findChanged(names, question) {
      const groups = await withOffsets(
        client,
        [listedGroup({ groupId, groupType, protocolType: '', groupState: '' })],
        question,
      );
      const [present] = groups.map(committedOffsetsOf);
      return names.filter((name) => present?.get(name) === wanted.get(name));
    },
  });
  const failure = await failureOfReset(site, groupId, endings);
  const outcomes = new Map(Array.from(endings, ([name, { outcome }]) => [name, outcome]));
  return { name: groupId, outcome: failure?.outcome ?? 'done', failure, outcomes };
}

/** Sets the offsets of a plan, or throws its validation error. */
export function applyReset(
  site: Site,
  { group, moves, refusal }: Pick<ResetPlan, 'group' | 'moves' | 'refusal'>,
): Promise<ResetReport> {
  if (refusal !== undefined) throw refusal;
  const offsets = moves.map(({ topic, partition, newOffset: offset }) => ({ topic, partition, offset }));
  return setOffsets(site, group.groupId, group.groupType, offsets);
}
