/** Finds expired offsets and groups (offsets.retention.minutes). */
import type { CoordinatorRecord } from '../../coordinator-common/types.ts';
import type { Group } from '../group.ts';
import { newOffsetCommitTombstone } from '../group-records.ts';
import type { ShardContext } from '../shard-context.ts';
import type { StoredOffset } from './offset-store.ts';

/** Tombstones for expired offsets without a subscriber, and for groups without members and offsets. */
export function expirationTombstones(ctx: ShardContext): CoordinatorRecord[] {
  const records: CoordinatorRecord[] = [];
  for (const group of ctx.groups.values()) {
    if (!group.canExpire) continue;
    const hasNoOffsets = expireOffsets(ctx, group, records);
    if (hasNoOffsets && group.isEmpty) records.push(...group.tombstones());
  }
  return records;
}

// Adds tombstones for expired offsets. Returns true when the group has no other offsets.
function expireOffsets(ctx: ShardContext, group: Group, records: CoordinatorRecord[]): boolean {
  const { groupId } = group;
  const offsets = ctx.offsets.offsetsOf(groupId);
  if (offsets === undefined) return !ctx.offsets.hasPendingOfGroup(groupId);
  const retentionStartOf = group.retentionStart();
  if (retentionStartOf === null) return false;
  const nowMs = ctx.clock.nowMs();
  let isAllExpired = true;
  for (const [topic, slots] of offsets) {
    for (const [partition, { latest }] of slots) {
      if (latest === null) continue;
      const isExpired = !group.isSubscribedTo(topic) && hasExpired(ctx, latest, retentionStartOf(latest), nowMs);
      if (isExpired && !ctx.offsets.hasPending(groupId, topic, partition)) {
        records.push(newOffsetCommitTombstone(groupId, topic, partition));
      } else {
        isAllExpired = false;
      }
    }
  }
  return isAllExpired && !ctx.offsets.hasPendingOfGroup(groupId);
}

function hasExpired(ctx: ShardContext, offset: StoredOffset, sinceMs: number, nowMs: number): boolean {
  if (offset.expireTimestampMs !== null) return nowMs >= offset.expireTimestampMs;
  return nowMs - sinceMs >= ctx.config.offsetsRetentionMs;
}
