/** The rules about records that a group has missed: deleted before it consumed them, skipped, or dropped. */

import { byTopic } from '../../../client/admin/by-topic.ts';
import { formatCount, plural, pluralize } from '../../../common/base/text/counts.ts';
import { nameOfPartition } from '../../../common/base/topic-partition.ts';
import { missedRecordMessages, unknownRecordsMessage } from '../../inspect/consumption/messages.ts';
import { missedRecordsOf, uncommittedRecordsOf } from '../../inspect/consumption/totals.ts';
import type { MissedRecords } from '../../inspect/consumption-types.ts';
import { type CommandPrefix, formatList, nameText, subcommandLine } from '../../inspect/format.ts';
import type { GroupInfo, GroupPartitionInfo } from '../../inspect/groups.ts';
import { commitsRecordInProgress, isRetryingRecord } from '../../inspect/status/libraries.ts';
import { otherSuspectsText, positionText, showRecordCommand } from '../../inspect/status/messages.ts';
import { hasLag } from '../../inspect/status/offset-history.ts';
import type { GroupEvidence } from '../../inspect/status/types.ts';
import { NO_SUGGESTION, type OptionalSuggestion, suggest } from '../../inspect/suggestion.ts';
import { type Rule, rule } from '../rule.ts';
import { hasRecords } from './groups.ts';

/** A loss of records is a warning for this long. Nobody can fix it, so it then becomes a note. */
const RECENT_LOSS_MS = 15 * 60_000;

export const BEYOND_LOG_END = 'has a committed offset beyond the log end';

const isLoss = (cause: MissedRecords['cause']): boolean => cause === 'deleted';
const isSkip = (cause: MissedRecords['cause']): boolean => cause !== 'deleted' && cause !== 'seed';

/** Offsets of a group with members cannot be reset. A reset of a streams group also deletes its internal topics. */
function suggestReset(
  { groupId, members, groupType }: GroupInfo,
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

function missedRangesText(missed: readonly MissedRecords<string>[]): string {
  return formatList(
    missed,
    (entry) =>
      `${pluralize(entry.count, 'record')} in ${nameOfPartition(entry)} from offset ${formatCount(entry.offset)}`,
  );
}

/**
 * True when the committed offset is below the log start offset, and the group never received some of the deleted
 * records.
 */
function isBeforeStart({ committed, log, consumption }: GroupPartitionInfo): boolean {
  return (
    committed !== null && log !== undefined && committed < log.startOffset && (consumption?.deletedUnreadCount ?? 0) > 0
  );
}

/** Committed offsets below the log start offset or beyond the log end offset. */
export const OFFSET_RULE: Rule = rule({
  names: ['offset-out-of-range'],
  needs: ['groups'],
  checkName: 'committed offsets lead to existing records',
  excludedGroupTypes: ['share'],
  *findInGroup(group, { prefix }) {
    const { groupId, members } = group;
    const isBeyondEnd = ({ committed, log }: GroupPartitionInfo) =>
      log !== undefined && (committed ?? 0) > log.endOffset;
    const outOfRange = group.partitions.filter((entry) => isBeforeStart(entry) || isBeyondEnd(entry));
    for (const [topic, partitions] of byTopic(outOfRange)) {
      const reason = partitions.some(isBeforeStart)
        ? 'has a committed offset before the log start, because retention or DeleteRecords removed records'
        : `${BEYOND_LOG_END}: it committed too far, the log was truncated, or the topic was recreated`;
      const losses = missedRecordMessages('It', { ...group, partitions }, isLoss);
      const [first, second] = partitions;
      yield {
        severity: members.length > 0 ? 'problem' : 'warning',
        about: { topic, ...(first && !second && { partition: first.partition }) },
        sentence: `Group ${nameText(groupId)} ${[`${reason}.`, ...losses].join(' ')} Its consumers fall back to auto.offset.reset: earliest reads all remaining records, latest skips them, and none fails.`,
        evidence: partitions.slice(0, 5).map((entry) => {
          const [bound, offset] = isBeyondEnd(entry)
            ? ['end', entry.log?.endOffset]
            : ['start', entry.log?.startOffset];
          return `${nameOfPartition(entry)}: committed offset ${formatCount(entry.committed ?? 0)}, log ${bound} offset ${formatCount(offset ?? 0)}`;
        }),
        ...suggestReset(group, topic, prefix),
      };
    }
  },
});

type DeletedTopics = NonNullable<NonNullable<GroupEvidence['history']>['deletedTopics']>;

/** The topics that were deleted with the offsets of a stopped group, and that the group has not used since. */
export function abandonedTopics({ history, members, partitions }: GroupEvidence): DeletedTopics {
  return (members.length > 0 ? [] : (history?.deletedTopics ?? [])).filter(
    ({ name, hadOffsets }) => hadOffsets && !partitions.some(({ topic }) => topic === name),
  );
}

/** True when a group that never used the deleted topic consumes the new one, as in tests that each have their own topic and group. */
function isTakenOver(topic: string, oldId: string, evidence: readonly GroupEvidence[]): boolean {
  return evidence.some(
    ({ history, members, partitions }) =>
      partitions.some((it) => it.topic === topic && (it.committed !== null || members.length > 0)) &&
      !history?.deletedTopics?.some(({ id }) => id === oldId),
  );
}

export const MISSED_RECORD_RULES: readonly Rule[] = [
  // Records that were deleted before the group received or committed them, and that it has since moved past.
  rule({
    names: ['records-deleted-unread'],
    needs: ['groups', 'history'],
    isInconclusive: true,
    checkName: 'no record was deleted before its group read it',
    *findInGroup({ groupId, groupType, partitions: all }, { nowMs }) {
      for (const [topic, partitions] of byTopic(all.filter((entry) => !isBeforeStart(entry)))) {
        const lost = [
          ...missedRecordsOf(partitions).filter(({ cause }) => isLoss(cause)),
          ...uncommittedRecordsOf(partitions, 'deletedUncommitted'),
        ];
        if (lost.length === 0) continue;
        const isRecent = partitions.some(
          ({ partition, consumption }) =>
            lost.some((it) => it.partition === partition) &&
            nowMs - (consumption?.lastDataLossAtMs ?? nowMs) < RECENT_LOSS_MS,
        );
        yield {
          severity: isRecent ? 'warning' : 'note',
          about: { topic },
          sentence: missedRecordMessages(`Group ${nameText(groupId)}`, { groupType, partitions }, isLoss).join(' '),
          evidence: [missedRangesText(lost)],
        };
      }
    },
  }),
  // The status shows the record. A reset of a streams group would also delete its internal topics.
  rule({
    names: ['record-uncommitted'],
    needs: ['groups', 'history'],
    checkName: null,
    excludedGroupTypes: ['share', 'streams'],
    *findInGroup({ groupId, members }, { statuses, evidence, prefix }) {
      const { kind, place } = statuses.get(groupId) ?? {};
      if (!place) return;
      const { topic, partition } = place;
      const { partitions = [], history } = evidence.find((it) => it.groupId === groupId) ?? {};
      const entry = partitions.filter(hasLag).find((it) => it.topic === topic && it.partition === partition);
      const offset = entry?.nextRecordOffset;
      if (entry === undefined || offset === undefined || place.offset < entry.next || place.offset > offset) return;
      // After a seek, the reset would also pass the uncommitted records before this one.
      if (entry.committed !== null && entry.next > Math.max(entry.committed, entry.log.startOffset)) return;
      const hasEnded = kind === 'crashing' || kind === 'dead' || kind === 'stopped';
      if (
        !hasEnded &&
        !entry.fetchHistories.some((it) => it.repeatedOffset === entry.next && isRetryingRecord(entry, it))
      )
        return;
      const later = entry.lag > 1 ? ' If it commits in batches, a later record may be the cause.' : '';
      const earlier =
        entry.next > entry.log.startOffset && entry.fetchHistories.some(commitsRecordInProgress)
          ? ` If it uses auto-commit, it may have committed the bad record already, so check offset ${entry.next - 1} first.`
          : '';
      const suspects = partitions.filter(hasLag).filter(({ nextRecordOffset }) => nextRecordOffset !== undefined);
      const isInactive =
        kind !== 'crashing' && members.every(({ memberId }) => history?.removableIds?.includes(memberId));
      const target = ['--topic', topic, '--partition', `${partition}`, '--to', `${offset + 1}`, '-y'];
      yield {
        severity: 'note',
        about: { topic, partition },
        sentence: `If the application of group ${nameText(groupId)} fails at ${positionText({ ...place, offset })}, fix it or skip that record.${earlier}${later}${otherSuspectsText(suspects, entry)} After a skip, the group will never process the record. It stays in the topic for other groups.`,
        ...suggest(
          `To skip only that record${isInactive ? '' : ', stop the consumers and run this'}`,
          subcommandLine(prefix, 'group', 'reset', groupId, ...target),
        ),
      };
    },
  }),
  // Records that a share group archived at the delivery count limit, although no member accepted or rejected them.
  rule({
    names: ['records-dropped'],
    needs: ['groups', 'history'],
    isInconclusive: true,
    checkName: 'share groups drop no records at their delivery limit',
    *findInGroup({ groupId, partitions }, { nowMs, prefix }) {
      for (const { topic, partition, log, consumption } of partitions) {
        if (consumption?.dropped === undefined) continue;
        const { offset, count: total, deliveryLimit, timeMs } = consumption.dropped;
        const records = `${pluralize(total, 'record')} of ${nameOfPartition({ topic, partition })}`;
        const them = plural(total, 'it', 'them');
        yield {
          severity: nowMs - timeMs < RECENT_LOSS_MS ? 'warning' : 'note',
          about: { topic, partition },
          sentence: `Share group ${nameText(groupId)} has dropped ${records}, ${plural(total, 'at', 'the first at')} offset ${formatCount(offset)}, after its limit of ${deliveryLimit} deliveries. Members released ${them}, crashed, or exceeded share.record.lock.duration.ms. The group has no dead-letter topic.`,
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
    isInconclusive: true,
    checkName: 'groups skip no records',
    *findInGroup({ groupId, groupType, partitions: all }, { prefix }) {
      for (const [topic, partitions] of byTopic(all)) {
        const skipped = [
          ...missedRecordsOf(partitions).filter(({ cause }) => isSkip(cause)),
          ...uncommittedRecordsOf(partitions, 'passedUncommitted'),
        ];
        const [first] = skipped;
        if (first === undefined) continue;
        const startOffset = partitions.find(({ partition }) => partition === first.partition)?.log?.startOffset ?? 0;
        yield {
          severity: partitions.some(({ consumption }) => consumption?.recreated) ? 'warning' : 'note',
          about: { topic },
          sentence: missedRecordMessages(`Group ${nameText(groupId)}`, { groupType, partitions }, isSkip).join(' '),
          evidence: [missedRangesText(skipped)],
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
    isInconclusive: true,
    checkName: null,
    *findInGroup(group, context) {
      const { groupId } = group;
      const groupEvidence = context.evidence.find((it) => it.groupId === groupId);
      for (const { name: topic, id } of groupEvidence === undefined ? [] : abandonedTopics(groupEvidence)) {
        const created = context.cluster.topics.get(topic);
        if (created === undefined || created.id === id || isTakenOver(topic, id, context.evidence)) continue;
        if (!created.partitions.some((_, partition) => hasRecords({ topic, partition }, null, context))) continue;
        yield {
          severity: 'note',
          about: { topic },
          sentence: `Group ${nameText(groupId)} has no offsets in topic ${topic}: they were deleted with the topic, which was then recreated (topic id ${id}, now ${created.id}). With auto.offset.reset=latest, its consumers will skip the records of the new topic.`,
          ...suggestReset(group, topic, context.prefix),
        };
      }
    },
  }),
  // Only JSON has this note. Without any history, `history-not-examined` replaces it.
  rule({
    names: ['records-not-known'],
    needs: ['groups', 'history'],
    checkName: null,
    *findInGroup({ groupId, partitions }) {
      const unclear = partitions.filter(({ consumption }) => consumption?.unknownCause !== 'no-history');
      const message = unknownRecordsMessage(`group ${nameText(groupId)}`, unclear);
      if (message !== undefined) yield { severity: 'note', sentence: message };
    },
  }),
];
