import { count } from '../../base/text/counts.ts';
import { durationText } from '../../base/text/durations.ts';
import { comparePartitions } from '../../client/types.ts';
import type { GroupFacts, GroupPartitionFacts } from '../../inspect/groups.ts';
import type { OpenTransaction } from '../../inspect/transactions.ts';
import { commandLine, listed, nameText } from '../../inspect/words.ts';
import { type ExaminedGroup, type Facts, MIN_PAUSE_MS, nextOffsetOf } from '../facts.ts';
import type { Finding } from '../types.ts';

/** Kafka ends a transaction after this time, unless its producer asked for more. */
const DEFAULT_TIMEOUT_MS = 60_000;

/** Most transactions take less than a second. One that lasts from the doctor's first look to its second is long. */
function isLong({ startedMs }: OpenTransaction, { nowMs }: Facts): boolean {
  return nowMs - startedMs >= MIN_PAUSE_MS;
}

function ownerText({ transactionalId, producerId }: OpenTransaction): string {
  return transactionalId === null ? `producer ${producerId}` : `transactional id ${nameText(transactionalId)}`;
}

/** The severity, the last sentences and the command of a finding about a transaction. */
function adviceFor(open: OpenTransaction, facts: Facts): Pick<Finding, 'severity' | 'sentence' | 'command'> {
  const { topic, partition, startOffset, transactionalId, startedMs } = open;
  const openMs = facts.nowMs - startedMs;
  const sentence = `It has been open for ${durationText(openMs)}.`;
  if (!isLong(open, facts)) return { severity: 'note', sentence, command: null };
  const words =
    transactionalId === null
      ? ['abort', '--topic', topic, '--partition', String(partition), '--start-offset', String(startOffset)]
      : ['forceTerminateTransaction', '--transactionalId', transactionalId];
  return {
    severity: openMs > DEFAULT_TIMEOUT_MS ? 'problem' : 'warning',
    sentence: `${sentence} If its producer is dead, abort it.`,
    command: commandLine(facts.terminal, 'transactions', ...words),
  };
}

/** The transaction that keeps a group from reading on in a partition. */
function holderOf(group: ExaminedGroup, entry: GroupPartitionFacts, facts: Facts): OpenTransaction | undefined {
  const nextOffset = nextOffsetOf(entry);
  if (nextOffset === undefined || group.share?.readsCommitted === false) return undefined;
  const open = facts.transactions.find((other) => comparePartitions(entry, other) === 0);
  // A waiting group may stand before the start of the transaction, because markers and aborted records lie between.
  return open !== undefined && (nextOffset >= open.startOffset || isLong(open, facts)) ? open : undefined;
}

/** Consumers that read only committed records and wait for the end of a transaction. */
export function* heldByTransaction(group: ExaminedGroup, facts: Facts): Generator<Finding> {
  const readers =
    group.share === undefined
      ? 'Consumers with isolation.level=read_committed'
      : `Share group ${nameText(group.groupId)} has share.isolation.level=read_committed. Its members`;
  for (const entry of group.partitions) {
    const open = holderOf(group, entry, facts);
    if (open === undefined) continue;
    const { topic, partition, committed, log } = entry;
    const advice = adviceFor(open, facts);
    yield {
      ...advice,
      rule: 'held-by-transaction',
      about: { group: group.groupId, topic, partition },
      sentence: `${readers} wait at offset ${count(open.startOffset)} of ${topic}-${partition}, until the transaction of ${ownerText(open)} ends. ${advice.sentence}`,
      evidence: [`committed ${committed === null ? 'nothing' : count(committed)}, end ${count(log?.endOffset ?? 0)}`],
    };
  }
}

/** Consumers that get no offsets at their start, because an open transaction may still change them (KIP-447). */
export function* offsetsInTransaction({ groupId }: GroupFacts, facts: Facts): Generator<Finding> {
  const [open, ...others] = facts.pendingOffsets.get(groupId) ?? [];
  if (open === undefined || !isLong(open, facts)) return;
  const advice = adviceFor(open, facts);
  yield {
    ...advice,
    rule: 'offsets-in-transaction',
    about: { group: groupId },
    sentence: `An open transaction holds offsets of group ${nameText(groupId)}${others.length > 0 ? ', probably' : ':'} that of ${ownerText(open)}. A consumer that starts gets UNSTABLE_OFFSET_COMMIT and reads nothing until the transaction ends. ${advice.sentence}`,
    evidence: others.length > 0 ? [`it may also be that of ${listed(others, ownerText)}`] : [],
  };
}

/** A group without the records that transactions hold back. Its application is not to blame for those. */
export function withoutHeldRecords(group: ExaminedGroup, facts: Facts): ExaminedGroup {
  const isAllHeld = [...offsetsInTransaction(group, facts)].length > 0;
  const partitions = group.partitions.map((entry) =>
    isAllHeld || holderOf(group, entry, facts) !== undefined ? { ...entry, log: undefined, lag: undefined } : entry,
  );
  return { ...group, partitions };
}
