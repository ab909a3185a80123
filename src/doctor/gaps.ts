/** The data that the doctor could not collect. Rules that need it count as not checked. */
import { listed, nameText } from '../inspect/words.ts';
import type { Facts } from './facts.ts';
import { findingOf, type Need } from './rule.ts';
import type { Finding } from './types.ts';

export const CLIENTS_NOT_EXAMINED = 'clients-not-examined';
export const TIMED_OUT = 'no response in time';
const NOTE_RULES: Partial<Record<Need, string>> = { inside: CLIENTS_NOT_EXAMINED, history: 'history-not-examined' };

export interface Gap {
  readonly need: Need;
  /** The missing data and the reason; undefined when another finding explains the gap. */
  readonly text?: string | undefined;
}

export function gapIf(isMissing: boolean, need: Need, text?: string): Gap[] {
  return isMissing ? [{ need, text }] : [];
}

export function groupsText(groupIds: readonly string[]): string {
  return `${groupIds.length === 1 ? 'group' : 'groups'} ${listed(groupIds, nameText)}`;
}

/** @param missingHistory the reason why a broker's history was missing, when the caller knows it */
export function gapsIn({ cluster, groups, evidence, inside }: Facts, missingHistory: string | undefined): Gap[] {
  const unmeasured = groups.flatMap(({ partitions }) =>
    partitions.flatMap(({ topic, partition, log }) => {
      const leader = cluster.topics.get(topic)?.partitions[partition]?.leader ?? -1;
      return log === undefined && leader >= 0 && !cluster.silent.has(leader) ? `${topic}-${partition}` : [];
    }),
  );
  const withoutHistory = evidence.flatMap(({ account, groupId }) => (account === null ? groupId : []));
  const historyOf = withoutHistory.length > 0 ? groupsText(withoutHistory) : 'all groups';
  const reason = missingHistory ?? (inside === undefined ? 'only an ottla broker records it' : TIMED_OUT);
  const onlyLocal = 'only an ottla broker on this machine reports them, over HTTP and to super users';
  return [
    ...gapIf(unmeasured.length > 0, 'groups', `offsets of ${listed([...new Set(unmeasured)])} (${TIMED_OUT})`),
    ...gapIf(withoutHistory.length > 0 || !!missingHistory, 'history', `history of ${historyOf} (${reason})`),
    ...gapIf(inside === undefined, 'inside', `client errors (${onlyLocal})`),
  ];
}

export function gapNotes({ need, text }: Gap): Finding[] {
  const rule = NOTE_RULES[need] ?? 'not-examined';
  return text === undefined ? [] : [findingOf(rule, { severity: 'note', sentence: `Not checked: ${text}.` })];
}
