/** Decides whether a group's lag is caused by an open transaction rather than by its application. */

import { count } from '../../base/text/counts.ts';
import { durationText } from '../../base/text/durations.ts';
import { nameOfPartition } from '../../client/types.ts';
import type { OpenTransaction } from '../transactions.ts';
import { type CommandPrefix, commandLine, listed, nameText } from '../words.ts';
import { type Consumer, openReadings } from './consumers.ts';
import * as messages from './messages.ts';
import type { Waiting } from './offset-history.ts';
import { WATCH_MS } from './stalls.ts';
import type { Assessment, GroupEvidence } from './types.ts';

/** Kafka ends a transaction after this time, unless its producer asked for more. */
const DEFAULT_TIMEOUT_MS = 60_000;

/** True when the consumer of a partition has reached the last stable offset of an open transaction. */
export function isBlocked(partition: Waiting, consumer: Consumer | undefined, { nowMs }: GroupEvidence): boolean {
  const { transaction, next } = partition;
  if (transaction === null) return false;
  const readings = consumer === undefined ? [] : openReadings(consumer, partition);
  if (readings.length > 0)
    return readings.some(({ readsCommitted, offset }) => readsCommitted && offset >= transaction.startOffset);
  // A blocked group's position may be before the start of the transaction, because markers and aborted records lie
  // between.
  const onlyHeldWait = partition.lag <= partition.log.endOffset - transaction.startOffset;
  return (
    next <= transaction.startOffset &&
    (next === transaction.startOffset || (onlyHeldWait && nowMs - transaction.startedMs >= WATCH_MS))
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
  usualPauseMs: number,
  nowMs: number,
  prefix: CommandPrefix,
  sentence: string,
) {
  const { topic, partition, startOffset, transactionalId, startedMs } = open;
  const openMs = nowMs - startedMs;
  const facts = { sinceMs: startedMs, sentence: `${sentence} It has been open for ${durationText(openMs)}.` };
  if (openMs < Math.max(WATCH_MS, 2 * usualPauseMs)) return { ...facts, kind: 'working', severity: 'note' } as const;
  const words =
    transactionalId === null
      ? ['abort', '--topic', topic, '--partition', String(partition), '--start-offset', String(startOffset)]
      : ['forceTerminateTransaction', '--transactionalId', transactionalId];
  return {
    ...facts,
    kind: 'held',
    transactionalId,
    severity: openMs > DEFAULT_TIMEOUT_MS ? 'problem' : 'warning',
    sentence: `${facts.sentence} If its producer is dead, abort it.`,
    commandPurpose: 'To abort the transaction',
    command: commandLine(prefix, 'transactions', ...words),
  } as const;
}

/** Assesses the oldest transaction that holds back records of the group. */
export function blockedRecords(
  held: readonly Waiting[],
  usualPauseMs: number,
  evidence: GroupEvidence,
  prefix: CommandPrefix,
): Assessment | undefined {
  const [first] = held.toSorted((a, b) => (a.transaction?.startedMs ?? 0) - (b.transaction?.startedMs ?? 0));
  const open = first?.transaction;
  if (first === undefined || !open) return undefined;
  const { topic, partition, committed, log, memberId } = first;
  const consumers =
    evidence.groupType === 'share'
      ? `Share group ${nameText(evidence.groupId)} has share.isolation.level=read_committed. Its members`
      : `In group ${nameText(evidence.groupId)}, consumers with isolation.level=read_committed`;
  const sentence = `${consumers} are blocked at ${topic}-${partition} offset ${count(open.startOffset)} until the transaction of ${ownerText(open)} ends.`;
  return {
    ...assessTransaction(open, usualPauseMs, evidence.nowMs, prefix, sentence),
    rule: 'held-by-transaction',
    client: evidence.members.find((member) => member.memberId === memberId)?.clientId ?? null,
    place: { topic, partition, offset: open.startOffset },
    topics: messages.topicsOf(held),
    evidence: [
      `committed ${committed === null ? 'nothing' : count(committed)}, end ${count(log.endOffset)}`,
      ...(held.length > 1 ? [`held: ${listed(held, nameOfPartition)}`] : []),
    ],
  };
}

/** Consumers get no offsets at their start while an open transaction may still change them (KIP-447). */
export function blockedOffsets(
  usualPauseMs: number,
  evidence: GroupEvidence,
  prefix: CommandPrefix,
): Assessment | undefined {
  const [open, ...others] = evidence.pendingOffsets;
  if (open === undefined) return undefined;
  const sentence = `An open transaction holds offsets of group ${nameText(evidence.groupId)}${others.length > 0 ? ', probably' : ':'} that of ${ownerText(open)}. A consumer that starts gets UNSTABLE_OFFSET_COMMIT and reads nothing until the transaction ends.`;
  const assessed = assessTransaction(open, usualPauseMs, evidence.nowMs, prefix, sentence);
  const facts = others.length > 0 ? [`it may also be that of ${listed(others, ownerText)}`] : [];
  return assessed.kind === 'held' ? { ...assessed, rule: 'offsets-in-transaction', evidence: facts } : undefined;
}
