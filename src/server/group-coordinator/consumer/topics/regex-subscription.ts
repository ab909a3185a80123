/** Subscriptions by pattern: decides when patterns are resolved to topics, and writes the records for it. */

import type { CoordinatorRecord } from '../../../coordinator-common/types.ts';
import type { ShardContext } from '../../shard-context.ts';
import type { GroupAccess } from '../../types.ts';
import type { ConsumerGroup } from '../consumer-group.ts';
import type { ConsumerGroupMember } from '../consumer-member.ts';
import {
  newGroupEpochRecord,
  newRegularExpressionRecord,
  newRegularExpressionTombstone,
  type ResolvedRegularExpression,
} from '../consumer-records.ts';
import { compileTopicRegex, TopicSearch } from './topic-regex.ts';

/** The minimum interval between two regex resolutions for a group. The value is a constant in Kafka. */
const MIN_REFRESH_INTERVAL_MS = 10_000;
/** A search yields to the event loop after this time. */
const TIME_SLICE_MS = 10;

type Resolution = Pick<ResolvedRegularExpression, 'version' | 'timestampMs'>;

export interface RegexUpdate {
  /** True when the member has a new pattern. */
  readonly isUpdated: boolean;
  /** True when the topics of the new pattern are already known, so that the assignment can change immediately. */
  readonly isResolved: boolean;
  /** The patterns to resolve after this operation; undefined when nothing has to be resolved now. */
  readonly toResolve: readonly string[] | undefined;
}

/**
 * Generates the changes when a member sets its pattern. Throws INVALID_REGULAR_EXPRESSION when a new pattern is not
 * valid. Matching all topics takes time, so, as in Kafka, the request does not wait for it; {@link scheduleResolution}
 * runs it later.
 */
export function updateRegularExpressions(
  ctx: ShardContext,
  group: ConsumerGroup,
  member: ConsumerGroupMember,
  updatedMember: ConsumerGroupMember,
  records: CoordinatorRecord[],
): RegexUpdate {
  const [before, after] = [member.subscribedTopicRegex, updatedMember.subscribedTopicRegex];
  const isUpdated = before !== after;
  let isResolved = false;
  let isNew = false;
  if (isUpdated) {
    if (before !== '' && group.countMembersWithRegex(before) === 1) {
      records.push(newRegularExpressionTombstone(group.groupId, before));
    }
    isNew = after !== '' && group.countMembersWithRegex(after) === 0;
    if (isNew) compileTopicRegex(after);
    else isResolved = after === '' || group.regularExpressions.has(after);
  }
  return { isUpdated, isResolved, toResolve: regexesToResolve(ctx, group, member, updatedMember, isNew) };
}

function regexesToResolve(
  ctx: ShardContext,
  group: ConsumerGroup,
  before: ConsumerGroupMember,
  after: ConsumerGroupMember,
  isNew: boolean,
): readonly string[] | undefined {
  if (!isNew && group.regexCounts.counts.size === 0) return undefined;
  if (group.regexTimer.isSet) return undefined;
  const nowMs = ctx.clock.nowMs();
  const last: ResolvedRegularExpression | undefined = group.regularExpressions.values().next().value;
  const lastResolvedMs = last?.timestampMs ?? Number.NEGATIVE_INFINITY;
  if (!ctx.config.resolvesRegexesEagerly && nowMs <= lastResolvedMs + MIN_REFRESH_INTERVAL_MS) return undefined;
  const subscribedRegexes = [...group.regexCounts.countsAfter([before], after).keys()];
  const isDue =
    isNew ||
    subscribedRegexes.length !== group.regularExpressions.size ||
    (last?.version ?? 0) < ctx.metadata.lastVersionWithNewTopics ||
    nowMs > lastResolvedMs + ctx.config.consumerRegexRefreshIntervalMs;
  return isDue && subscribedRegexes.length > 0 ? subscribedRegexes : undefined;
}

/**
 * Resolves patterns of a group in the background. The group gets a new epoch when the matching topics have changed. As in Kafka,
 * only topics match that the sender of the current request may describe.
 */
export function scheduleResolution(
  ctx: ShardContext,
  group: ConsumerGroup,
  regexes: readonly string[],
  access: GroupAccess,
): void {
  group.regexTimer.set(ctx.timers, 0, () => {
    const { clock, metadata } = ctx;
    const visible = [...metadata.topicNames()].filter((name) => access.has('DESCRIBE', 'TOPIC', name));
    const search = new TopicSearch(regexes, visible);
    continueSearch(ctx, group, search, { version: metadata.version, timestampMs: clock.nowMs() });
  });
}

function continueSearch(ctx: ShardContext, group: ConsumerGroup, search: TopicSearch, resolution: Resolution): void {
  if (ctx.groups.get(group.groupId) !== group) return;
  const untilMs = ctx.clock.monotonicMs() + TIME_SLICE_MS;
  if (search.resume(() => ctx.clock.monotonicMs() >= untilMs)) resolve(ctx, group, search.matching, resolution);
  else group.regexTimer.set(ctx.timers, 0, () => continueSearch(ctx, group, search, resolution));
}

function resolve(
  ctx: ShardContext,
  group: ConsumerGroup,
  matching: ReadonlyMap<string, readonly string[]>,
  resolution: Resolution,
): void {
  const { groupId } = group;
  const resolved = new Map<string, ResolvedRegularExpression>(group.regularExpressions);
  const records: CoordinatorRecord[] = [];
  let hasChanged = false;
  for (const [regex, topics] of matching) {
    if (group.countMembersWithRegex(regex) === 0) continue;
    if (!isSame(group.regularExpressions.get(regex)?.topics ?? [], topics)) hasChanged = true;
    const expression = { ...resolution, topics };
    resolved.set(regex, expression);
    records.push(newRegularExpressionRecord(groupId, regex, expression));
  }
  const topics = [...group.members.values()].flatMap((member) => [
    ...member.subscribedTopicNames,
    ...(resolved.get(member.subscribedTopicRegex)?.topics ?? []),
  ]);
  const hash = ctx.topicHashes.groupHash(topics);
  if (hasChanged || hash !== group.metadataHash) {
    records.push(newGroupEpochRecord(groupId, group.groupEpoch + 1, hash));
  }
  ctx.write({ records });
}

function isSame(a: readonly string[], b: readonly string[]): boolean {
  const names = new Set(a);
  return names.size === b.length && b.every((name) => names.has(name));
}
