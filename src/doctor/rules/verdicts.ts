/** Shows the verdicts of `inspect` as findings. */
import { durationText } from '../../base/text/durations.ts';
import type { VerdictRule } from '../../inspect/verdict/kinds.ts';
import type { Verdict } from '../../inspect/verdict/types.ts';
import { nameText } from '../../inspect/words.ts';
import type { Finding } from '../types.ts';

/** The healthy states that a verdict decides, with the rules that deny them. Only an account tells those with `isInside`. */
const STATES: readonly {
  readonly healthy: string;
  readonly rules: readonly VerdictRule[];
  readonly isInside?: true;
}[] = [
  { healthy: 'no transaction holds back a group', rules: ['held-by-transaction'] },
  { healthy: 'no transaction holds offsets of a group', rules: ['offsets-in-transaction'] },
  { healthy: 'groups with waiting records have members', rules: ['group-without-members', 'group-reads-with-assign'] },
  { healthy: 'members stay', rules: ['member-crashes', 'member-dead', 'group-rebalances-often'], isInside: true },
  { healthy: 'members ask for records', rules: ['member-does-not-fetch', 'member-dead'], isInside: true },
  {
    healthy: 'groups advance',
    rules: ['group-stands-still', 'nothing-committed', 'lag-grows', 'group-unclear', 'member-crashes'],
  },
  { healthy: 'groups are not dividing their partitions', rules: ['group-rebalancing', 'group-rebalances-often'] },
  { healthy: 'groups read to the end', rules: [] },
];

/** The healthy states that no finding denies. */
export function verdictStates(findings: readonly Finding[], hasAccounts: boolean): string[] {
  const found = new Set(findings.map(({ rule }) => rule));
  return STATES.flatMap(({ healthy, rules, isInside }) =>
    rules.some((rule) => found.has(rule)) || (isInside && !hasAccounts) ? [] : healthy,
  );
}

export function verdictFindings(verdict: Verdict | undefined, nowMs: number): Finding[] {
  if (verdict === undefined || verdict.rule === null) return [];
  const { group, rule, severity, sentence, evidence, command, client, place, notFetchingSinceMs } = verdict;
  const about = {
    group,
    ...(place !== null && { topic: place.topic, partition: place.partition }),
    ...(client !== null && severity !== 'note' && { client }),
  };
  const finding = { rule, severity, about, sentence, evidence, command };
  if (notFetchingSinceMs === null || client === null) return [finding];
  const pause = durationText(nowMs - notFetchingSinceMs);
  const silence = `The member ${nameText(client)} of group ${nameText(group)} has not asked for records for ${pause}.`;
  return [finding, { ...finding, rule: 'member-does-not-fetch', sentence: silence, evidence: [], command: null }];
}
