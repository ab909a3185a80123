/** The rules about records that a group has missed: deleted before it consumed them, skipped, or dropped. */

import { count, counted, plural } from '../../base/text/counts.ts';
import { byTopic } from '../../client/admin/by-topic.ts';
import { nameOfPartition } from '../../client/types.ts';
import type { MissedRecords } from '../../inspect/account/kinds.ts';
import { missedSentences, unknownSentence } from '../../inspect/account/messages.ts';
import { missedIn } from '../../inspect/account/totals.ts';
import type { GroupFacts, GroupPartitionFacts } from '../../inspect/groups.ts';
import { showRecordCommand } from '../../inspect/status/messages.ts';
import type { GroupEvidence } from '../../inspect/status/types.ts';
import { NO_SUGGESTION, type OptionalSuggestion, suggest } from '../../inspect/suggestion.ts';
import { type CommandPrefix, listed, nameText, subcommandLine } from '../../inspect/words.ts';
import { type Rule, rule } from '../rule.ts';
import { hasRecords } from './groups.ts';

/** A loss of records is a warning for this long. Nobody can fix it, so it then becomes a note. */
const FRESH_LOSS_MS = 15 * 60_000;

export const BEYOND_LOG_END = 'has a committed offset beyond the log end';

const isLoss = (cause: MissedRecords['cause']): boolean => cause === 'deleted';
const isSkip = (cause: MissedRecords['cause']): boolean => cause !== 'deleted' && cause !== 'seed';

/** Offsets of a group with members cannot be reset. A reset of a streams group also deletes its internal topics. */
function suggestReset(
  { groupId, members, groupType }: GroupFacts,
  topic: string,
  prefix: CommandPrefix,
): OptionalSuggestion {
  if (members.length > 0 || groupType === 'streams') return NO_SUGGESTION;
  const command = subcommandLine(prefix, 'group', 'reset', groupId, '--topic', topic, '--to', 'start', '-y');
  return suggest('To consume all remaining records', command);
}

function suggestReread(groupId: string, topic: string, prefix: CommandPrefix): OptionalSuggestion {
  const command = subcommandLine(prefix, 'group', 'reset', groupId, '--topic', topic, '--to', 'start');
  return suggest(
    'To consume from the start, stop the consumers and run this (a new group needs auto.offset.reset=earliest)',
    command,
  );
}

function placesText(missed: readonly MissedRecords[]): string {
  return listed(
    missed,
    (entry) => `${counted(entry.count, 'record')} in ${nameOfPartition(entry)} from offset ${count(entry.offset)}`,
  );
}

/**
 * True when the committed offset is below the log start offset, and the group never received some of the deleted
 * records.
 */
function isBeforeStart({ committed, log, account }: GroupPartitionFacts): boolean {
  return committed !== null && log !== undefined && committed < log.startOffset && (account?.pendingLoss ?? 0) > 0;
}

/** Committed offsets below the log start offset or beyond the log end offset. */
export const OFFSET_RULE: Rule = rule({
  names: ['offset-out-of-range'],
  needs: ['groups'],
  healthy: 'committed offsets lead to existing records',
  notFor: ['share'],
  *findInGroup(group, { prefix }) {
    const { groupId, members } = group;
    const isBeyondEnd = ({ committed, log }: GroupPartitionFacts) =>
      log !== undefined && (committed ?? 0) > log.endOffset;
    const outOfRange = group.partitions.filter((entry) => isBeforeStart(entry) || isBeyondEnd(entry));
    for (const [topic, partitions] of byTopic(outOfRange)) {
      const reason = partitions.some(isBeforeStart)
        ? 'has a committed offset before the log start, because retention or DeleteRecords removed records'
        : `${BEYOND_LOG_END}: it committed too far, the log was truncated, or the topic was recreated`;
      const losses = missedSentences('It', { ...group, partitions }, isLoss);
      const [first, second] = partitions;
      yield {
        severity: members.length > 0 ? 'problem' : 'warning',
        about: { topic, ...(first && !second && { partition: first.partition }) },
        sentence: `Group ${nameText(groupId)} ${[`${reason}.`, ...losses].join(' ')} Its consumers fall back to auto.offset.reset: earliest reads all remaining records, latest skips them, and none fails.`,
        evidence: partitions.slice(0, 5).map((entry) => {
          const [bound, offset] = isBeyondEnd(entry)
            ? ['end', entry.log?.endOffset]
            : ['start', entry.log?.startOffset];
          return `${nameOfPartition(entry)}: committed offset ${count(entry.committed ?? 0)}, log ${bound} offset ${count(offset ?? 0)}`;
        }),
        ...suggestReset(group, topic, prefix),
      };
    }
  },
});

type DeletedTopics = NonNullable<NonNullable<GroupEvidence['account']>['deletedTopics']>;

/** The topics that were deleted with the offsets of a stopped group, and that the group has not used since. */
export function abandonedTopics({ account, members, partitions }: GroupEvidence): DeletedTopics {
  return (members.length > 0 ? [] : (account?.deletedTopics ?? [])).filter(
    ({ name, hadOffsets }) => hadOffsets && !partitions.some(({ topic }) => topic === name),
  );
}

/** True when a group that never used the deleted topic consumes the new one, as in tests that each have their own topic and group. */
function isTakenOver(topic: string, oldId: string, evidence: readonly GroupEvidence[]): boolean {
  return evidence.some(
    ({ account, members, partitions }) =>
      partitions.some((it) => it.topic === topic && (it.committed !== null || members.length > 0)) &&
      !account?.deletedTopics?.some(({ id }) => id === oldId),
  );
}

export const PASSED_RECORD_RULES: readonly Rule[] = [
  // Records that were deleted before the group received them, and that it has since moved past.
  rule({
    names: ['records-deleted-unread'],
    needs: ['groups', 'history'],
    isDoubt: true,
    healthy: 'no record was deleted before its group read it',
    *findInGroup({ groupId, groupType, partitions: all }, { nowMs }) {
      for (const [topic, partitions] of byTopic(all.filter((entry) => !isBeforeStart(entry)))) {
        const lost = missedIn(partitions).filter(({ cause }) => isLoss(cause));
        const isFresh = partitions.some(
          ({ account }) => account?.counts.deleted && nowMs - (account.lossMs ?? nowMs) < FRESH_LOSS_MS,
        );
        for (const sentence of missedSentences(`Group ${nameText(groupId)}`, { groupType, partitions }, isLoss)) {
          yield { severity: isFresh ? 'warning' : 'note', about: { topic }, sentence, evidence: [placesText(lost)] };
        }
      }
    },
  }),
  // Records that a share group has given up, although no member has accepted or rejected them.
  rule({
    names: ['records-dropped'],
    needs: ['groups', 'history'],
    isDoubt: true,
    healthy: 'share groups drop no records at their delivery limit',
    *findInGroup({ groupId, partitions }, { nowMs, prefix }) {
      for (const { topic, partition, log, account } of partitions) {
        if (account?.dropped === undefined) continue;
        const { offset, count: total, deliveryLimit, timeMs } = account.dropped;
        const records = `${counted(total, 'record')} of ${nameOfPartition({ topic, partition })}`;
        const them = plural(total, 'it', 'them');
        yield {
          severity: nowMs - timeMs < FRESH_LOSS_MS ? 'warning' : 'note',
          about: { topic, partition },
          sentence: `Share group ${nameText(groupId)} has dropped ${records}, ${plural(total, 'at', 'the first at')} offset ${count(offset)}, after its limit of ${deliveryLimit} deliveries. Members released ${them}, crashed, or exceeded share.record.lock.duration.ms. The group has no dead-letter topic.`,
          ...(offset < (log?.startOffset ?? 0)
            ? NO_SUGGESTION
            : showRecordCommand(prefix, { topic, partition, offset })),
        };
      }
    },
  }),
  // Many applications skip records on purpose, so this is a note, unless a recreated topic is the cause. Offsets set by
  // a seed are intentional and not reported.
  rule({
    names: ['records-skipped'],
    needs: ['groups', 'history'],
    isDoubt: true,
    healthy: 'groups skip no records',
    *findInGroup({ groupId, groupType, partitions: all }, { prefix }) {
      for (const [topic, partitions] of byTopic(all)) {
        const skipped = missedIn(partitions).filter(({ cause }) => isSkip(cause));
        const [first] = skipped;
        if (first === undefined) continue;
        const startOffset = partitions.find(({ partition }) => partition === first.partition)?.log?.startOffset ?? 0;
        yield {
          severity: partitions.some(({ account }) => account?.recreated) ? 'warning' : 'note',
          about: { topic },
          sentence: missedSentences(`Group ${nameText(groupId)}`, { groupType, partitions }, isSkip).join(' '),
          evidence: [placesText(skipped)],
          ...(first.offset < startOffset
            ? NO_SUGGESTION
            : first.cause === 'latest' && groupType !== 'streams'
              ? suggestReread(groupId, topic, prefix)
              : showRecordCommand(prefix, first)),
        };
      }
    },
  }),
  // Nothing is lost before the group starts again. `records-skipped` then reports a skip.
  rule({
    names: ['topic-recreated'],
    needs: ['groups', 'history'],
    isDoubt: true,
    healthy: null,
    *findInGroup(group, facts) {
      const { groupId } = group;
      const own = facts.evidence.find((it) => it.groupId === groupId);
      for (const { name: topic, id } of own === undefined ? [] : abandonedTopics(own)) {
        const created = facts.cluster.topics.get(topic);
        if (created === undefined || created.id === id || isTakenOver(topic, id, facts.evidence)) continue;
        if (!created.partitions.some((_, partition) => hasRecords({ topic, partition }, null, facts))) continue;
        yield {
          severity: 'note',
          about: { topic },
          sentence: `Group ${nameText(groupId)} has no offsets in topic ${topic}: they were deleted with the topic, which was then recreated (topic id ${id}, now ${created.id}). With auto.offset.reset=latest, its consumers will skip the records of the new topic.`,
          ...suggestReset(group, topic, facts.prefix),
        };
      }
    },
  }),
  // Only JSON and `--group` show this note. Without any history, `history-not-examined` replaces it.
  rule({
    names: ['records-not-known'],
    needs: ['groups', 'history'],
    healthy: null,
    *findInGroup({ groupId, partitions }) {
      const unclear = partitions.filter(({ account }) => account?.unknownCause !== 'no-history');
      const sentence = unknownSentence(`group ${nameText(groupId)}`, unclear);
      if (sentence !== undefined) yield { severity: 'note', sentence };
    },
  }),
];
