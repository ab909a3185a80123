/** The data that the doctor could not collect. Rules that need it count as not checked. */

import { partitionName } from '../../common/base/topic-partition.ts';
import { formatList, nameText } from '../inspect/format.ts';
import type { RuleContext } from './context.ts';
import { type DataSource, findingOf } from './rule.ts';
import type { Finding } from './types.ts';

export const CLIENTS_NOT_EXAMINED = 'clients-not-examined';
export const TIMED_OUT = 'no response in time';
/** The rule name of the note for a missing source. `inside` is a broker's internal state. */
const NOTE_RULES: Partial<Record<DataSource, string>> = {
  inside: CLIENTS_NOT_EXAMINED,
  history: 'history-not-examined',
};

export interface DataGap {
  readonly source: DataSource;
  /** The missing data and the reason; undefined when another finding explains the gap. */
  readonly text?: string | undefined;
}

export function gapIf(isMissing: boolean, source: DataSource, text?: string): DataGap[] {
  return isMissing ? [{ source, text }] : [];
}

export function groupsText(groupIds: readonly string[]): string {
  return `${groupIds.length === 1 ? 'group' : 'groups'} ${formatList(groupIds, nameText)}`;
}

/** @param missingHistory the reason why a broker's history was missing, when the caller knows it */
export function findDataGaps(
  { cluster, groups, evidence, brokerView }: RuleContext,
  missingHistory: string | undefined,
): DataGap[] {
  const withoutOffsets = groups.flatMap(({ partitions }) =>
    partitions.flatMap(({ topic, partition, log }) => {
      const leader = cluster.topics.get(topic)?.partitions[partition]?.leader ?? -1;
      return log === undefined && leader >= 0 && !cluster.unresponsive.has(leader)
        ? partitionName(topic, partition)
        : [];
    }),
  );
  const withoutHistory = evidence.flatMap(({ history, groupId }) => (history === null ? groupId : []));
  const historyOf = withoutHistory.length > 0 ? groupsText(withoutHistory) : 'all groups';
  const reason = missingHistory ?? (brokerView === undefined ? 'only an ottla broker records it' : TIMED_OUT);
  const onlyLocal = 'only an ottla broker on this machine reports them, over HTTP and to super users';
  return [
    ...gapIf(
      withoutOffsets.length > 0,
      'groups',
      `offsets of ${formatList([...new Set(withoutOffsets)])} (${TIMED_OUT})`,
    ),
    ...gapIf(withoutHistory.length > 0 || !!missingHistory, 'history', `history of ${historyOf} (${reason})`),
    ...gapIf(brokerView === undefined, 'inside', `client errors (${onlyLocal})`),
  ];
}

export function gapNotes({ source, text }: DataGap): Finding[] {
  const rule = NOTE_RULES[source] ?? 'not-examined';
  return text === undefined ? [] : [findingOf(rule, { severity: 'note', sentence: `Not checked: ${text}.` })];
}
