/**
 * Decides whether a group's lag is caused by an open transaction rather than by its application. That status has the
 * kind `held`; its `sentence` is the message, and its `place` the blocked offset.
 */

import { formatCount } from '../../../common/base/text/counts.ts';
import { durationText } from '../../../common/base/text/durations.ts';
import { nameOfPartition } from '../../../common/base/topic-partition.ts';
import { type CommandPrefix, commandLine, formatList, nameText } from '../format.ts';
import type { OpenTransaction } from '../transactions.ts';
import { type Consumer, openFetchHistories } from './consumers.ts';
import * as messages from './messages.ts';
import type { LaggingPartition } from './offset-history.ts';
import { MIN_OBSERVATION_MS } from './stalls.ts';
import type { Assessment, GroupEvidence } from './types.ts';

/** Kafka ends a transaction after this time, unless its producer asked for more. */
const DEFAULT_TRANSACTION_TIMEOUT_MS = 60_000;

/** True when the consumer of a partition has reached the last stable offset of an open transaction. */
export function isBlocked(
  partition: LaggingPartition,
  consumer: Consumer | undefined,
  { nowMs }: GroupEvidence,
): boolean {
  const { transaction, next } = partition;
  if (transaction === null) return false;
  const fetchHistories = consumer === undefined ? [] : openFetchHistories(consumer, partition);
  if (fetchHistories.length > 0)
    return fetchHistories.some(({ readsCommitted, offset }) => readsCommitted && offset >= transaction.startOffset);
  // A blocked group's position may be before the start of the transaction, because markers and aborted records lie
  // between.
  const isAllLagBlocked = partition.lag <= partition.log.endOffset - transaction.startOffset;
  return (
    next <= transaction.startOffset &&
    (next === transaction.startOffset || (isAllLagBlocked && nowMs - transaction.startedMs >= MIN_OBSERVATION_MS))
  );
}

function ownerText({ transactionalId, producerId }: OpenTransaction): string {
  return transactionalId === null ? `producer ${producerId}` : `transactional id ${nameText(transactionalId)}`;
}

/**
 * Most transactions take less than a second. One counts as long when it also outlasts the group's usual commit
 * interval.
 */
function assessTransaction(
  open: OpenTransaction,
  commitIntervalMs: number,
  nowMs: number,
  prefix: CommandPrefix,
  message: string,
) {
  const { topic, partition, startOffset, transactionalId, startedMs } = open;
  const openMs = nowMs - startedMs;
  const details = { sinceMs: startedMs, sentence: `${message} It has been open for ${durationText(openMs)}.` };
  if (openMs < Math.max(MIN_OBSERVATION_MS, 2 * commitIntervalMs))
    return { ...details, kind: 'working', severity: 'note' } as const;
  const args =
    transactionalId === null
      ? ['abort', '--topic', topic, '--partition', String(partition), '--start-offset', String(startOffset)]
      : ['forceTerminateTransaction', '--transactionalId', transactionalId];
  return {
    ...details,
    kind: 'held',
    transactionalId,
    severity: openMs > DEFAULT_TRANSACTION_TIMEOUT_MS ? 'problem' : 'warning',
    sentence: `${details.sentence} If its producer is dead, abort it.`,
    commandPurpose: 'To abort the transaction',
    command: commandLine(prefix, 'transactions', ...args),
  } as const;
}

/** Assesses the oldest transaction that holds back records of the group. */
export function assessBlockedRecords(
  blocked: readonly LaggingPartition[],
  commitIntervalMs: number,
  evidence: GroupEvidence,
  prefix: CommandPrefix,
): Assessment | undefined {
  const [first] = blocked.toSorted((a, b) => (a.transaction?.startedMs ?? 0) - (b.transaction?.startedMs ?? 0));
  const open = first?.transaction;
  if (first === undefined || !open) return undefined;
  const { topic, partition, committed, log, memberId } = first;
  const consumers =
    evidence.groupType === 'share'
      ? `Share group ${nameText(evidence.groupId)} has share.isolation.level=read_committed. Its members`
      : `In group ${nameText(evidence.groupId)}, consumers with isolation.level=read_committed`;
  const message = `${consumers} are blocked at ${topic}-${partition} offset ${formatCount(open.startOffset)} until the transaction of ${ownerText(open)} ends.`;
  return {
    ...assessTransaction(open, commitIntervalMs, evidence.nowMs, prefix, message),
    rule: 'held-by-transaction',
    client: evidence.members.find((member) => member.memberId === memberId)?.clientId ?? null,
    place: { topic, partition, offset: open.startOffset },
    topics: messages.topicsOf(blocked),
    evidence: [
      `committed ${committed === null ? 'nothing' : formatCount(committed)}, end ${formatCount(log.endOffset)}`,
      ...(blocked.length > 1 ? [`held: ${formatList(blocked, nameOfPartition)}`] : []),
    ],
  };
}

/** Consumers get no offsets at their start while an open transaction may still change them (KIP-447). */
export function assessPendingOffsets(
  commitIntervalMs: number,
  evidence: GroupEvidence,
  prefix: CommandPrefix,
): Assessment | undefined {
  const [open, ...others] = evidence.pendingOffsets;
  if (open === undefined) return undefined;
  const message = `An open transaction holds offsets of group ${nameText(evidence.groupId)}${others.length > 0 ? ', probably' : ':'} that of ${ownerText(open)}. A consumer that starts gets UNSTABLE_OFFSET_COMMIT and reads nothing until the transaction ends.`;
  const assessed = assessTransaction(open, commitIntervalMs, evidence.nowMs, prefix, message);
  const details = others.length > 0 ? [`it may also be that of ${formatList(others, ownerText)}`] : [];
  return assessed.kind === 'held' ? { ...assessed, rule: 'offsets-in-transaction', evidence: details } : undefined;
}
