/** Sets the offsets of a group of any type. */

import { alterConsumerGroupOffsets, type OffsetAndMetadata } from '../../client/admin/groups/group-offsets.ts';
import { alterShareGroupOffsets } from '../../client/admin/groups/share-groups.ts';
import { KafkaError } from '../../common/base/kafka-error.ts';
import { nameOfPartition, type TopicPartition } from '../../common/base/topic-partition.ts';
import { formatList, nameText } from '../inspect/format.ts';
import { describeGroups, listedGroup, withOffsets } from '../inspect/groups.ts';
import { activeGroupError, removeDeadMembers } from './active-groups.ts';
import {
  type AdminContext,
  ChangeFailure,
  changeFailure,
  type ItemReport,
  type ItemResult,
  type Outcome,
} from './outcome.ts';
import { committedOffsetsOf, type ResetPlan } from './reset-plan.ts';
import { executeStep, mergeResults } from './step.ts';

export interface ResetReport extends ItemReport {
  /** The outcome of each offset, by `topic-partition`. */
  readonly outcomes: ReadonlyMap<string, Outcome>;
}

type Offset = TopicPartition & Partial<OffsetAndMetadata> & { readonly offset: number };

/** The errors with which a coordinator rejects an admin's offset commit while the group has members. */
const ACTIVE_GROUP_ERRORS: ReadonlySet<string> = new Set([
  'UNKNOWN_MEMBER_ID',
  'NON_EMPTY_GROUP',
  'ILLEGAL_GENERATION',
  'REBALANCE_IN_PROGRESS',
]);
const DESCRIBE_TIMEOUT_MS = 2000;

async function resetFailure(
  context: AdminContext,
  groupId: string,
  results: ReadonlyMap<string, ItemResult>,
): Promise<ChangeFailure | undefined> {
  const result = mergeResults([...results.values()]);
  if (result.outcome === 'done') return undefined;
  const group = `group ${nameText(groupId)}`;
  if (result.outcome === 'refused') {
    const described = ACTIVE_GROUP_ERRORS.has(result.cause.errorName)
      ? (await describeGroups(context.client, [groupId], { timeoutMs: DESCRIBE_TIMEOUT_MS })).get(groupId)
      : undefined;
    const active =
      described === undefined || described instanceof KafkaError
        ? undefined
        : await activeGroupError(context, described);
    if (active !== undefined) return new ChangeFailure('refused', active.message, active);
    return changeFailure(context, 'group', groupId, `no offset of ${group} was set`, result);
  }
  const namesWith = (expected: Outcome): string[] =>
    [...results].flatMap(([name, { outcome }]) => (outcome === expected ? name : []));
  const [done, rejected, unknown] = [namesWith('done'), namesWith('refused'), namesWith('unknown')];
  const clauses = [
    ...(done.length > 0 ? [`${group} has its new offsets in ${formatList(done)}`] : []),
    ...(rejected.length > 0 ? [`the offsets in ${formatList(rejected)} were not set`] : []),
    ...(unknown.length > 0 ? [`it is unknown whether the offsets of ${group} in ${formatList(unknown)} were set`] : []),
  ];
  return changeFailure(context, 'group', groupId, clauses.join(', but '), result);
}

/** Sets offsets that the caller has checked. */
export async function setOffsets(
  context: AdminContext,
  groupId: string,
  groupType: string,
  offsets: readonly Offset[],
): Promise<ResetReport> {
  const { client } = context;
  const alter = groupType === 'share' ? alterShareGroupOffsets : alterConsumerGroupOffsets;
  const expected = new Map(offsets.map((entry) => [nameOfPartition(entry), entry.offset]));
  const results = await executeStep(context, {
    keys: [...expected.keys()],
    send: (options) => alter(client, groupId, offsets, options),
    async findApplied(names, requestOptions) {
      const groups = await withOffsets(
        client,
        [listedGroup({ groupId, groupType, protocolType: '', groupState: '' })],
        requestOptions,
      );
      const [committed] = groups.map(committedOffsetsOf);
      return names.filter((name) => committed?.get(name) === expected.get(name));
    },
  });
  const failure = await resetFailure(context, groupId, results);
  const outcomes = new Map(Array.from(results, ([name, { outcome }]) => [name, outcome]));
  return { name: groupId, outcome: failure?.outcome ?? 'done', failure, outcomes };
}

/** Removes the group's dead members and sets the offsets of a plan, or throws its validation error. */
export async function applyReset(
  context: AdminContext,
  { group, moves, validationError }: Pick<ResetPlan, 'group' | 'moves' | 'validationError'>,
): Promise<ResetReport> {
  if (validationError !== undefined) throw validationError;
  const active = await removeDeadMembers(context, group);
  if (active !== undefined) {
    const outcomes = new Map(moves.map((move) => [nameOfPartition(move), 'refused' as const]));
    const failure = new ChangeFailure('refused', active.message, active);
    return { name: group.groupId, outcome: 'refused', failure, outcomes };
  }
  const offsets = moves.map(({ topic, partition, newOffset: offset }) => ({ topic, partition, offset }));
  return setOffsets(context, group.groupId, group.groupType, offsets);
}
