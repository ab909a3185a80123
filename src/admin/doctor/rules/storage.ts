/** One finding for each corruption or data loss that a broker has detected in its log files. */
import {
  METADATA_TOPIC,
  OFFSETS_TOPIC,
  SCHEMAS_TOPIC,
  SHARE_STATE_TOPIC,
  TRANSACTIONS_TOPIC,
} from '../../../common/base/internal-topics.ts';
import { suggestedCommand } from '../../../common/base/text/suggested-command.ts';
import { nameOfPartition, partitionName } from '../../../common/base/topic-partition.ts';
import type { StorageCorruption } from '../../../server/broker/broker-view.ts';
import { commandLine, consumeCommandLine, nameText, subcommandLine } from '../../inspect/format.ts';
import { type OptionalSuggestion, suggest } from '../../inspect/suggestion.ts';
import type { RuleContext } from '../context.ts';
import { type FindingDraft, rule } from '../rule.ts';

/**
 * A loss that makes no request fail cannot be fixed, so it becomes a note after this time. Corruption without a loss is
 * then omitted.
 */
const RECENT_MS = 24 * 3_600_000;

/** The topics that the broker itself loads. It continues without the records that it cannot read. */
const STATE_TOPICS = new Map<string, { effect: string; purpose: string; command: readonly string[] }>([
  [
    OFFSETS_TOPIC,
    {
      effect: 'Groups may have fallen back to older offsets, and consume records again.',
      purpose: 'To check the lag of the groups',
      command: ['groups'],
    },
  ],
  [
    TRANSACTIONS_TOPIC,
    {
      effect: 'Transactional ids may have fallen back to an older state: restart their producers.',
      purpose: 'To check the transactions',
      command: ['kafka-transactions', 'list'],
    },
  ],
  [
    SHARE_STATE_TOPIC,
    {
      effect: 'Share groups may get acknowledged records again.',
      purpose: 'To check the lag of the groups',
      command: ['groups'],
    },
  ],
  [
    METADATA_TOPIC,
    {
      effect:
        'Later changes of topics, configs and ACLs are undone. The records of lost topics are in directories named *-stray.',
      purpose: 'To see which topics are left',
      command: ['topics'],
    },
  ],
]);

export const STORAGE_RULE = rule({
  names: ['storage-damaged'],
  needs: ['inside'],
  checkName: 'no broker has found damaged files',
  *find(context) {
    const { brokerView, nowMs } = context;
    if (brokerView === undefined) return;
    const lost = new Set(brokerView.lostReplicas().map(nameOfPartition));
    for (const corruption of brokerView.storageCorruption()) {
      const { topic, partition, kind, message } = corruption;
      // The rule `records-lost` reports it until the next restart.
      if (kind === 'truncated' && lost.has(partitionName(topic, partition))) continue;
      const isRecent = nowMs - corruption.foundMs < RECENT_MS;
      if (!isRecent && (isHarmless(corruption) || isRefetched(corruption))) continue;
      yield {
        severity: severityOf(corruption, isRecent),
        about: { ...(topic !== METADATA_TOPIC && { topic, partition }), node: brokerView.nodeId },
        sentence: `${topic}-${partition} on broker ${brokerView.nodeId} ${stateOf(corruption)}. ${effectOf(corruption)}`,
        evidence: [message, ...deletionHint(corruption)],
        ...suggestionFor(corruption, context),
      };
    }
  },
});

/**
 * True when truncated records will be fetched from the leader again. A defined `nextOffset` means that no replica had
 * them.
 */
function isRefetched({ kind, isReplicated, nextOffset }: StorageCorruption): boolean {
  return kind === 'truncated' && isReplicated && nextOffset === undefined;
}

function isHarmless({ kind, firstOffset, nextOffset }: StorageCorruption): boolean {
  return kind === 'rebuilt' || (kind === 'damaged' && firstOffset === nextOffset);
}

function blocksConsumers({ topic, failsFetches, undecidedOffset }: StorageCorruption): boolean {
  return !STATE_TOPICS.has(topic) && (failsFetches === true || undecidedOffset !== undefined);
}

function severityOf(corruption: StorageCorruption, isRecent: boolean): FindingDraft['severity'] {
  if (isHarmless(corruption) || isRefetched(corruption)) return 'note';
  if (corruption.kind === 'unopened' || corruption.kind === 'removed' || blocksConsumers(corruption)) return 'problem';
  return isRecent ? 'warning' : 'note';
}

function offsetsOf({ firstOffset, nextOffset }: Pick<StorageCorruption, 'firstOffset' | 'nextOffset'>): string {
  if (nextOffset === undefined) return `offsets from ${firstOffset} on`;
  return nextOffset > firstOffset + 1 ? `offsets ${firstOffset} to ${nextOffset - 1}` : `offset ${firstOffset}`;
}

function stateOf(corruption: StorageCorruption): string {
  const { kind, firstOffset } = corruption;
  if (kind === 'unopened') return 'cannot be opened';
  if (kind === 'removed') return `has lost files with ${offsetsOf(corruption)}`;
  if (kind === 'rebuilt') return `had a wrong index in the segment at offset ${firstOffset}`;
  if (kind === 'undecided') return `has lost the outcome of the transaction at ${offsetsOf(corruption)}`;
  return `${kind === 'damaged' || kind === 'skipped' ? 'is corrupt at' : 'has lost'} ${offsetsOf(corruption)}`;
}

function effectOf(corruption: StorageCorruption): string {
  const { topic, kind, failsFetches, undecidedOffset, isReplicated } = corruption;
  if (kind === 'unopened') return 'No offset of this replica can be read or written.';
  if (kind === 'removed')
    return isReplicated
      ? 'Restart the broker, so that it fetches them from another replica.'
      : 'New records may be lost too. Save the records that can still be read, and restart the broker.';
  if (isHarmless(corruption)) return 'No record is lost.';
  if (isRefetched(corruption)) return 'It fetches them again if the leader has them.';
  const repair = isReplicated && failsFetches !== undefined ? ' An in-sync replica that has them will repair it.' : '';
  const stateEffect = STATE_TOPICS.get(topic)?.effect;
  if (stateEffect !== undefined) return stateEffect + repair;
  if (topic === SCHEMAS_TOPIC)
    return (
      (failsFetches ? 'The schema registry cannot load its schemas.' : 'Their schemas are gone: register them again.') +
      repair
    );
  if (kind === 'truncated') return 'New records reuse these offsets.';
  const undecided = `A read_committed fetch fails from offset ${undecidedOffset}, because a transaction there has no known outcome.`;
  if (kind === 'undecided') return 'A read_committed fetch fails there with CORRUPT_MESSAGE.';
  const effect = failsFetches ? 'A fetch fails there with CORRUPT_MESSAGE.' : 'Consumers skip these offsets.';
  return `${effect}${undecidedOffset === undefined ? '' : ` ${undecided}`}${repair}`;
}

/** DeleteRecords also deletes intact records, so this is a hint and not a suggested command. */
function deletionHint(corruption: StorageCorruption): string[] {
  const { topic, partition, kind, firstOffset, nextOffset: offset, log, isReplicated } = corruption;
  if (!blocksConsumers(corruption) || isHarmless(corruption) || !log?.config.cleanupPolicy.includes('delete'))
    return [];
  // The records of an undecided transaction, and of others between them, are intact too.
  const intactEnd = kind === 'undecided' ? (offset ?? firstOffset) : firstOffset;
  const intact = offsetsOf({ firstOffset: log.logStartOffset, nextOffset: intactEnd });
  const costs = [
    ...(intactEnd > log.logStartOffset ? [`the intact records at ${intact}`] : []),
    ...(isReplicated ? [`all intact records before offset ${offset} on the other replicas`] : []),
  ];
  const cost = costs.length === 0 ? 'and deletes no intact record' : `but also deletes ${costs.join(', and ')}`;
  const json = JSON.stringify({ partitions: [{ topic, partition, offset }] });
  return [
    'if you have a backup, stop the broker and restore the file',
    `deleting all records before offset ${offset} clears this problem, ${cost}: run kafka-delete-records with the --offset-json-file ${json}`,
  ];
}

function suggestionFor(corruption: StorageCorruption, { prefix, groups }: RuleContext): OptionalSuggestion {
  const {
    topic,
    partition,
    topicId,
    metadataPath,
    firstOffset,
    nextOffset,
    undecidedOffset = firstOffset,
  } = corruption;
  if (metadataPath !== undefined) {
    const write = suggestedCommand('printf', [`version: 0\\ntopic_id: ${topicId}`]);
    return suggest('If its records belong to the current topic', suggestedCommand(`${write} >`, [metadataPath]));
  }
  const state = STATE_TOPICS.get(topic);
  if (state !== undefined) return suggest(state.purpose, commandLine(prefix, ...state.command));
  const describe = suggest(
    'To see the offsets and groups of the topic',
    subcommandLine(prefix, 'topic', 'describe', topic),
  );
  const { log, kind } = corruption;
  if (log === undefined || nextOffset === undefined) return describe;
  const [index, offset] = [String(partition), String(nextOffset)];
  const read = (which: string, ...options: string[]) =>
    suggest(`To read the records ${which}`, consumeCommandLine(prefix, topic, '-p', index, ...options, '-e'));
  // The active segment's file is still open.
  if (kind === 'removed' && nextOffset === log.logEndOffset)
    return read(
      'of the newest segment',
      '-o',
      String(Math.max(log.logStartOffset, log.segmentBaseOffsets.at(-1) ?? 0)),
    );
  if ((kind !== 'removed' && !blocksConsumers(corruption)) || isHarmless(corruption)) return describe;
  const blocked = groups.find(({ partitions }) =>
    partitions.some((it) => {
      const offset = it.committed ?? -1;
      return it.topic === topic && it.partition === partition && offset >= undecidedOffset && offset < nextOffset;
    }),
  );
  if (blocked === undefined) {
    if (nextOffset < log.logEndOffset) return read('after the damage', '-o', offset);
    const count = undecidedOffset - log.logStartOffset;
    return count > 0 ? read('before the damage', '-n', String(count)) : describe;
  }
  const reset = subcommandLine(prefix, 'group', 'reset', blocked.groupId, '-t', topic, '-p', index, '--to', offset);
  return suggest(`To move group ${nameText(blocked.groupId)} past the damage, with its consumers stopped`, reset);
}
