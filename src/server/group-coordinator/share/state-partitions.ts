/**
 * Creates and deletes a group's state at the share coordinator. The group writes its intention first and the outcome
 * afterwards, so that its next coordinator knows all state that may exist.
 *
 * An initialization resets the share state, so it must not be repeated. Each starts in a new group epoch, which fences older ones.
 */

import { collectEach } from '../../../common/base/collector.ts';
import { getOrInsert } from '../../../common/base/get-or-insert.ts';
import { KafkaError } from '../../../common/base/kafka-error.ts';
import type { Uuid } from '../../../common/base/uuid.ts';
import { coordinatorError } from '../../coordinator-common/errors.ts';
import type { CoordinatorRecord, CoordinatorWrite } from '../../coordinator-common/types.ts';
import { copyPartitions, filterTopics, type PartitionsByTopicId } from '../modern/partitions.ts';
import type { ShardContext } from '../shard-context.ts';
import { requireShareGroup, ShareGroup } from './share-group.ts';
import { newStatePartitionsRecord, type StatePartitions } from './share-records.ts';

/** A share partition and its start offset. With -1, the partition's leader applies share.auto.offset.reset. */
export interface PartitionStartOffset {
  readonly topicId: Uuid;
  readonly partition: number;
  readonly startOffset: number;
}

/** The outcome for each item of a list, in its order. */
type Outcomes = (KafkaError | undefined)[];

/** The partitions of these topics that have no state. A partition that was added to a known topic starts at offset 0. */
export function uninitializedPartitions(
  ctx: ShardContext,
  group: ShareGroup,
  topicIds: Iterable<Uuid>,
): PartitionStartOffset[] {
  const startOffsets: PartitionStartOffset[] = [];
  for (const topicId of topicIds) {
    const initialized = group.statePartitions.initialized.get(topicId);
    const count = partitionCount(ctx, topicId);
    if (initialized?.size === count) continue;
    const startOffset = initialized === undefined ? -1 : 0;
    for (let partition = 0; partition < count; partition++) {
      if (initialized?.has(partition) !== true) startOffsets.push({ topicId, partition, startOffset });
    }
  }
  return startOffsets;
}

function partitionCount({ metadata }: ShardContext, topicId: Uuid): number {
  return metadata.partitionCount(metadata.topicName(topicId) ?? '');
}

export function isBeingInitialized(
  { clock, config }: ShardContext,
  group: ShareGroup,
  start: PartitionStartOffset,
): boolean {
  const attempt = group.initializations.get(start.topicId)?.get(start.partition);
  return attempt !== undefined && clock.monotonicMs() - attempt.startedMs < config.shareInitializeRetryIntervalMs;
}

/** Builds the write that initializes partitions. The group epoch after it is applied becomes their state epoch. */
export function initializeState(
  ctx: ShardContext,
  pendingGroup: ShareGroup,
  startOffsets: readonly PartitionStartOffset[],
  done?: (outcomes: Outcomes) => void,
): Required<Pick<CoordinatorWrite, 'records' | 'onApplied' | 'onWritten'>> {
  const { groupId, statePartitions } = pendingGroup;
  const initializing = updatePartitions(statePartitions.initializing, 'add', startOffsets);
  const deleting = statePartitions.deleting.filter((topicId) => !initializing.has(topicId));
  const attempt = { startedMs: ctx.clock.monotonicMs() };
  // The records may create the group.
  let group = pendingGroup;
  let stateEpoch = 0;
  const finish = (outcomes: Outcomes): void => {
    const succeeded: PartitionStartOffset[] = [];
    // A new topic succeeds as a whole. Otherwise its failed partitions would count as added ones, and start at offset 0.
    const failedTopics = new Set(
      startOffsets
        .filter((start, i) => start.startOffset === -1 && outcomes[i] !== undefined)
        .map(({ topicId }) => topicId),
    );
    startOffsets.forEach((start, i) => {
      const attempts = group.initializations.get(start.topicId);
      // A newer attempt or a deletion decides the state of the partition now.
      if (attempts?.get(start.partition) !== attempt) return;
      attempts.delete(start.partition);
      if (attempts.size === 0) group.initializations.delete(start.topicId);
      if (outcomes[i] === undefined && !failedTopics.has(start.topicId)) succeeded.push(start);
    });
    const failure = outcomes.find((outcome) => outcome !== undefined);
    if (failure !== undefined) ctx.events.add(groupId, 'other', `could not initialise its state: ${failure.message}`);
    const isCurrent = ctx.groups.get(groupId) === group;
    ctx.write(isCurrent ? markInitialized(ctx, group, succeeded) : null, (error) => done?.(withError(outcomes, error)));
  };
  return {
    records: [statePartitionsUpdateRecord(ctx, pendingGroup, { initializing, deleting })],
    onApplied: () => {
      group = requireShareGroup(ctx, groupId);
      stateEpoch = group.groupEpoch;
      for (const start of startOffsets)
        getOrInsert(group.initializations, start.topicId, () => new Map()).set(start.partition, attempt);
    },
    onWritten: (error) =>
      collectEach(
        startOffsets,
        ({ topicId, partition, startOffset }, callback) => {
          if (error !== undefined) callback(coordinatorError(error));
          else ctx.persister.initialize({ groupId, topicId, partition }, stateEpoch, startOffset, callback);
        },
        finish,
      ),
  };
}

function markInitialized(
  ctx: ShardContext,
  group: ShareGroup,
  startOffsets: readonly PartitionStartOffset[],
): CoordinatorWrite {
  if (startOffsets.length === 0) return { records: [] };
  const initializing = updatePartitions(group.statePartitions.initializing, 'delete', startOffsets);
  const initialized = updatePartitions(group.statePartitions.initialized, 'add', startOffsets);
  return {
    records: [statePartitionsUpdateRecord(ctx, group, { initializing, initialized })],
    onApplied: () => {
      group.hasNewPartitions = true;
    },
  };
}

/** Deletes the state of all partitions of these topics. A topic whose deletion fails stays in `deleting`. */
export function deleteState(
  ctx: ShardContext,
  group: ShareGroup,
  topicIds: readonly Uuid[],
  done: (outcomes: Outcomes) => void,
): void {
  const { groupId, statePartitions } = group;
  const topicsToDelete = new Set(topicIds);
  const isKept = (topicId: Uuid): boolean => !topicsToDelete.has(topicId);
  const intentRecord = statePartitionsUpdateRecord(ctx, group, {
    initializing: filterTopics(statePartitions.initializing, isKept),
    initialized: filterTopics(statePartitions.initialized, isKept),
    deleting: [...statePartitions.deleting.filter(isKept), ...topicsToDelete],
  });
  const deleteTopic = (topicId: Uuid, callback: (outcome: KafkaError | undefined) => void): void =>
    collectEach(
      Array.from({ length: partitionCount(ctx, topicId) }, (_, partition) => ({ groupId, topicId, partition })),
      (key, onPartitionDeleted) => ctx.persister.delete(key, onPartitionDeleted),
      // The state of a topic that was deleted in the meantime goes with the topic.
      (outcomes: Outcomes) => callback(partitionCount(ctx, topicId) === 0 ? undefined : outcomes.find(Boolean)),
    );
  const finish = (outcomes: Outcomes): void => {
    const deleted = new Set(topicIds.filter((_, i) => outcomes[i] === undefined));
    const deleting = group.statePartitions.deleting.filter((topicId) => !deleted.has(topicId));
    const records = ctx.groups.get(groupId) === group ? [statePartitionsUpdateRecord(ctx, group, { deleting })] : [];
    ctx.write({ records }, (error) => done(withError(outcomes, error)));
  };
  const onApplied = (): void => {
    for (const topicId of topicIds) group.initializations.delete(topicId);
  };
  ctx.write({ records: [intentRecord], onApplied }, (error) => {
    if (error === undefined) collectEach(topicIds, deleteTopic, finish);
    else done(topicIds.map(() => coordinatorError(error)));
  });
}

/** The topics for which the share coordinator may have state of the group. */
export function topicsWithState({ statePartitions: { initializing, initialized, deleting } }: ShareGroup): Uuid[] {
  return [...new Set([...initializing.keys(), ...initialized.keys(), ...deleting])];
}

/** Deletes the state of the empty share groups among these groups. Reports the groups that must not be deleted yet. */
export function deleteStateOfGroups(
  ctx: ShardContext,
  groupIds: readonly string[],
  done: (errors: ReadonlyMap<string, KafkaError>) => void,
): void {
  const groupsWithState = (): ShareGroup[] =>
    groupIds.flatMap((groupId) => {
      const group = ctx.groups.get(groupId);
      return group instanceof ShareGroup && group.isEmpty && topicsWithState(group).length > 0 ? [group] : [];
    });
  collectEach(
    groupsWithState(),
    (group, callback) =>
      deleteState(ctx, group, topicsWithState(group), (outcomes) => callback([group, outcomes.find(Boolean)])),
    (outcomes: [ShareGroup, KafkaError | undefined][]) => {
      const errors = new Map(outcomes);
      // A group without an error has new state when a client has used it in the meantime.
      done(
        new Map(
          groupsWithState().map((group) => [group.groupId, errors.get(group) ?? new KafkaError('NON_EMPTY_GROUP')]),
        ),
      );
    },
  );
}

/** The records that remove deleted topics from the share groups of a shard. */
export function recordsWithoutDeletedTopics(ctx: ShardContext): CoordinatorRecord[] {
  const isDeleted = (topicId: Uuid): boolean => ctx.metadata.topicName(topicId) === undefined;
  return [...ctx.groups.values()].flatMap((group) =>
    group instanceof ShareGroup && topicsWithState(group).some(isDeleted)
      ? [statePartitionsUpdateRecord(ctx, group, {})]
      : [],
  );
}

function statePartitionsUpdateRecord(
  ctx: ShardContext,
  group: ShareGroup,
  change: Partial<StatePartitions>,
): CoordinatorRecord {
  return newStatePartitionsRecord(group.groupId, { ...group.statePartitions, ...change }, ctx.metadata);
}

function updatePartitions(
  partitions: PartitionsByTopicId,
  operation: 'add' | 'delete',
  startOffsets: readonly PartitionStartOffset[],
): PartitionsByTopicId {
  const copy = copyPartitions(partitions);
  for (const { topicId, partition } of startOffsets) getOrInsert(copy, topicId, () => new Set())[operation](partition);
  return filterTopics(copy, (topicId) => copy.get(topicId)?.size !== 0);
}

function withError(outcomes: Outcomes, writeError: KafkaError | undefined): Outcomes {
  return outcomes.map((outcome) => outcome ?? (writeError && coordinatorError(writeError)));
}
