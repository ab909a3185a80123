/** The status of a group in which no problem was found. */

import { pluralize } from '../../../common/base/text/counts.ts';
import { nameOfPartition } from '../../../common/base/topic-partition.ts';
import { labelWithCounts } from '../consumption/messages.ts';
import { consumptionTotalsOf, droppedCountOf } from '../consumption/totals.ts';
import { agoText, formatList, nameText } from '../format.ts';
import type { Consumer } from './consumers.ts';
import * as messages from './messages.ts';
import { hasLag, type LaggingPartition, lastCommitMs, maxOf, sumOf } from './offset-history.ts';
import type { Assessment, GroupEvidence, GroupStatus } from './types.ts';

export const REBALANCING: ReadonlySet<string> = new Set([
  'PreparingRebalance',
  'CompletingRebalance',
  'Assigning',
  'Reconciling',
]);

export function unknownStatus(
  evidence: GroupEvidence,
  reason: string,
  rule: GroupStatus['rule'] = 'group-unclear',
): Assessment {
  const message = `The status of group ${nameText(evidence.groupId)} is unknown: ${reason}.`;
  return { kind: 'unknown', severity: 'note', rule, sentence: message };
}

/** @param lagging the partitions with lag that a consumer has, or will get */
export function healthyStatus(
  evidence: GroupEvidence,
  lagging: readonly LaggingPartition[],
  consumer: Consumer | undefined,
): Assessment {
  const { nowMs, state, members, partitions, history, groupType } = evidence;
  const group = messages.groupText(evidence);
  const committedMs = maxOf(partitions, lastCommitMs);
  const hasMoved = committedMs > (evidence.watchedSinceMs ?? 0);
  const base = {
    kind: 'working',
    severity: 'note',
    client: consumer?.clientId ?? null,
    sinceMs: hasMoved ? committedMs : null,
    evidence: [pluralize(members.length, 'member'), pluralize(partitions.length, 'partition')],
  } as const;
  if (REBALANCING.has(state)) {
    const sinceMs = history?.rebalancesMs.at(-1) ?? null;
    const message = `${group} is rebalancing (${state}).`;
    return { ...base, label: 'rebalancing', rule: 'group-rebalancing', sinceMs, sentence: message };
  }
  const unavailable = partitions.filter(({ log }) => log === null);
  if (unavailable.length > 0)
    return unknownStatus(evidence, `no leader reports the end offset of ${formatList(unavailable, nameOfPartition)}`);
  const all = partitions.filter(hasLag);
  const unassigned = all.filter((it) => (members.length > 0 ? it.memberId === null : !lagging.includes(it)));
  const unassignedText =
    groupType === 'share' || unassigned.length === 0
      ? ''
      : ` No consumer is assigned ${formatList(unassigned, nameOfPartition)} (lag ${sumOf(unassigned, ({ lag }) => lag)}).`;
  const lastCommit = hasMoved && groupType !== 'share' ? ` Last commit: ${agoText(nowMs - committedMs)}.` : '';
  if (lagging.length > 0) {
    const lag = messages.lagText(all, nowMs);
    if (members.length === 0 && consumer !== undefined) {
      const message = `${group} has no members, but ${messages.clientText(consumer)} commits for it, probably with assign(). ${lag}.${unassignedText}`;
      return { ...base, rule: 'group-reads-with-assign', sentence: message };
    }
    const hasProgress = groupType === 'share' ? evidence.hasShareMoved : history !== null || hasMoved;
    return hasProgress
      ? { ...base, rule: 'group-working', sentence: `${group} is working. ${lag}.${lastCommit}${unassignedText}` }
      : { ...base, ...unknownStatus(evidence, `it has not been seen to advance. ${lag}`) };
  }
  if (members.length > 0 && partitions.every(({ memberId }) => memberId === null))
    return unknownStatus(evidence, 'its members have no partitions', null);
  const unread = partitions.filter(({ next, log }) => next === null && log !== null && log.endOffset > log.startOffset);
  if (unread.length > 0) {
    const isKnown = history !== null || partitions.some(({ committed }) => committed !== null);
    const reason = `it has no committed offset in ${formatList(unread, nameOfPartition)}`;
    return unknownStatus(evidence, reason, isKnown ? 'group-unclear' : 'nothing-committed');
  }
  const { read: _, unknown: __, ...counts } = consumptionTotalsOf(partitions).records;
  const label = labelWithCounts('caught up', { ...counts, dropped: droppedCountOf(partitions) });
  return {
    ...base,
    kind: 'caught-up',
    rule: 'group-at-the-end',
    label,
    sentence: `${group} is caught up.${lastCommit}${unassignedText}`,
  };
}
