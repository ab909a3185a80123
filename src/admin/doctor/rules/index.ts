import type { DoctorGroupInfo, RuleContext } from '../context.ts';
import { findingOf, type Rule } from '../rule.ts';
import type { Finding } from '../types.ts';
import { CLIENT_RULES } from './clients.ts';
import { CLUSTER_RULES } from './cluster.ts';
import { GROUP_STATUS_RULES } from './group-status.ts';
import { GROUP_RULES, IDLE_MEMBERS_RULE } from './groups.ts';
import { LOST_RECORD_RULES } from './lost-records.ts';
import { MISSED_RECORD_RULES, OFFSET_RULE } from './records.ts';
import { REJECTION_RULES } from './rejections.ts';
import { SHARE_GROUP_RULES } from './share-groups.ts';
import { STORAGE_RULE } from './storage.ts';
import { STREAMS_RULES } from './streams.ts';

/** Findings of one severity keep this order, so causes come before their effects. */
export const RULES: readonly Rule[] = [
  ...CLUSTER_RULES,
  STORAGE_RULE,
  ...LOST_RECORD_RULES,
  ...CLIENT_RULES,
  ...REJECTION_RULES,
  ...GROUP_RULES,
  OFFSET_RULE,
  ...STREAMS_RULES,
  ...SHARE_GROUP_RULES,
  ...GROUP_STATUS_RULES,
  ...MISSED_RECORD_RULES,
  IDLE_MEMBERS_RULE,
  // These come from addresses.ts, unknown-names.ts and gaps.ts.
  { names: ['advertised-address-unreachable', 'other-cluster', 'other-broker'], needs: [], checkName: null },
  { names: ['no-such-group', 'no-such-topic', 'group-not-examined', 'topic-not-examined'], needs: [], checkName: null },
  {
    names: ['not-examined', 'clients-not-examined', 'history-not-examined'],
    needs: [],
    checkName: null,
    isInconclusive: true,
  },
];

/** Runs the rules for one group, or without a group those for the whole cluster. */
export function runRules(context: RuleContext, group?: DoctorGroupInfo, rules = RULES): Finding[] {
  return rules.flatMap((rule) => {
    if (rule.excludedGroupTypes?.includes(group?.groupType ?? '')) return [];
    const drafts = group === undefined ? rule.find?.(context) : rule.findInGroup?.(group, context);
    return Array.from(drafts ?? [], (draft) => findingOf(rule.names[0] ?? '', draft, group?.groupId));
  });
}

const brokerOnlyRules = RULES.filter(({ needs }) => needs.includes('inside'));
/** The rule names and the checks that only a broker itself can evaluate. */
export const BROKER_ONLY_RULES: ReadonlySet<string> = new Set(brokerOnlyRules.flatMap(({ names }) => names));
export const BROKER_ONLY_CHECKS: ReadonlySet<string> = new Set(
  brokerOnlyRules.flatMap(({ checkName }) => checkName ?? []),
);

/** The checks that none of the findings contradicts. */
export function withoutFailedChecks(
  checks: readonly string[],
  findings: readonly { readonly rule: string }[],
): string[] {
  const found = new Set(findings.map(({ rule }) => rule));
  const failed = RULES.filter(({ names }) => names.some((name) => found.has(name))).map(({ checkName }) => checkName);
  return checks.filter((check) => !failed.includes(check));
}
