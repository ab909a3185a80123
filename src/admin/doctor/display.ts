/** Selects the findings to display in the terminal and the web UI. JSON output always has all findings. */

import { groupBy } from '../../common/base/get-or-insert.ts';
import { formatList, nameText } from '../inspect/format.ts';
import { STATUS_RULE_NAMES } from '../inspect/status/kinds.ts';
import { suggest } from '../inspect/suggestion.ts';
import { sortBySeverity } from './diagnosis.ts';
import { findingOf } from './rule.ts';
import { BEYOND_LOG_END } from './rules/records.ts';
import type { Finding } from './types.ts';

const MAX_PER_RULE = 8;
const MAX_EFFECTS = 4;
/** The first repeats a part of the group's status, and nobody can act on the second. */
const JSON_ONLY_RULES: ReadonlySet<string> = new Set(['member-does-not-fetch', 'records-not-known']);
const BROKER_DOWN = ['broker-missing', 'broker-silent', 'advertised-address-unreachable', 'disk-failed'];

interface CausalLink {
  readonly effect: string;
  /** The subject that cause and effect must share. */
  readonly subject: keyof Finding['about'];
  readonly causes: readonly string[];
  /** Selects the effects, when only some findings of the rule have these causes. */
  readonly when?: (effect: Finding) => boolean;
  /** The text appended to the cause's message. By default a problem appends its own message, and a warning nothing. */
  readonly text?: (effect: Finding) => string;
}

const groupText = ({ about }: Finding): string => `Group ${nameText(about.group ?? '')}`;

/**
 * The rules that can cause the findings of another rule. The first matching link applies. There are no cycles.
 * `broker-silent` is an unresponsive broker, `group-stands-still` a stalled group, and `client-refused` an error
 * response to a client.
 */
const CAUSAL_LINKS: readonly CausalLink[] = [
  { effect: 'broker-missing', subject: 'node', causes: ['disk-full', 'disk-failed', 'no-active-controller'] },
  { effect: 'broker-silent', subject: 'node', causes: ['no-active-controller'] },
  { effect: 'controller-missing', subject: 'node', causes: BROKER_DOWN },
  { effect: 'replica-out-of-sync', subject: 'node', causes: [...BROKER_DOWN, 'disk-full'] },
  { effect: 'partition-without-leader', subject: 'node', causes: BROKER_DOWN },
  { effect: 'too-few-in-sync', subject: 'node', causes: [...BROKER_DOWN, 'replica-out-of-sync'] },
  { effect: 'group-without-leader', subject: 'node', causes: ['partition-without-leader'] },
  { effect: 'group-stands-still', subject: 'group', causes: ['group-without-leader', 'different-subscriptions'] },
  {
    effect: 'group-stands-still',
    subject: 'node',
    causes: BROKER_DOWN,
    when: ({ about }) => about.node !== undefined,
    text: (it) =>
      `${groupText(it)} is stalled in ${it.about.topic}-${it.about.partition}: its consumer may be waiting for broker ${it.about.node}.`,
  },
  {
    effect: 'offset-out-of-range',
    subject: 'topic',
    causes: ['records-truncated'],
    when: ({ sentence }) => sentence.includes(BEYOND_LOG_END),
    text: (it) => `${groupText(it)} is now beyond the log end (${it.evidence.join('; ')}).`,
  },
  { effect: 'group-without-members', subject: 'group', causes: ['offset-out-of-range'], text: (it) => it.sentence },
  { effect: 'unreachable-address', subject: 'node', causes: ['advertised-address-unreachable'] },
  { effect: 'unknown-topic', subject: 'topic', causes: ['topic-missing'] },
  { effect: 'client-refused', subject: 'topic', causes: ['too-few-in-sync', 'partition-without-leader'] },
];

/** True for a note that only describes the state of a group. */
function isStateNote({ rule, severity }: Finding): boolean {
  if (severity !== 'note' || rule === 'nothing-committed') return false;
  return STATUS_RULE_NAMES.has(rule) || rule === 'streams-not-ready';
}

function isCause({ rule, severity, about }: Finding, effect: Finding, { subject, causes }: CausalLink): boolean {
  if (severity === 'note' || !causes.includes(rule)) return false;
  // A finding without a node or a partition is about several.
  const overlaps = (key: 'node' | 'partition') =>
    (about[key] ?? effect.about[key]) === (effect.about[key] ?? about[key]);
  if (subject === 'node') return overlaps('node');
  const isShared = about[subject] !== undefined && about[subject] === effect.about[subject];
  return isShared && (subject !== 'topic' || overlaps('partition'));
}

/**
 * Merges each effect into its root cause's finding, appending its message. The result is a problem if any effect is.
 */
function byRootCause(findings: readonly Finding[]): Finding[] {
  const linked = new Map(
    findings.map((effect) => {
      const links = CAUSAL_LINKS.filter((link) => link.effect === effect.rule && link.when?.(effect) !== false);
      const found = links.map((link) => ({ link, cause: findings.find((it) => isCause(it, effect, link)) }));
      return [effect, found.find(({ cause }) => cause !== undefined)];
    }),
  );
  const rootOf = (effect: Finding): Finding => {
    const cause = linked.get(effect)?.cause;
    return cause === undefined ? effect : rootOf(cause);
  };
  return Array.from(groupBy(findings, rootOf), ([root, related]) => {
    const effects = related.filter((it) => it !== root);
    const texts = effects.flatMap(
      (it) => linked.get(it)?.link.text?.(it) ?? (it.severity === 'problem' ? it.sentence : []),
    );
    const messages = [root.sentence, ...texts.slice(0, MAX_EFFECTS)];
    if (texts.length > MAX_EFFECTS) messages.push(`More effects: ${texts.length - MAX_EFFECTS} (see --json).`);
    const withCommand = [root, ...related].find(({ command }) => command !== null) ?? root;
    const { rule, about, evidence, severity } = root;
    return {
      ...withCommand,
      rule,
      about,
      evidence,
      severity: effects.some((it) => it.severity === 'problem') ? 'problem' : severity,
      sentence: messages.join(' '),
    };
  });
}

/** Shows a leniency once, however many groups rely on it. The first evidence names the leniency. */
function oncePerLeniency(findings: readonly Finding[]): Finding[] {
  const keyOf = (it: Finding) =>
    it.rule === 'relies-on-kindness' && it.about.group !== undefined ? it.evidence[0] : it;
  return [...groupBy(findings, keyOf).values()].flatMap((similar) => {
    const [first] = similar;
    const [, ...others] = new Set(similar.flatMap(({ about }) => about.group ?? []));
    if (first === undefined || others.length === 0) return first ?? [];
    return { ...first, evidence: [...first.evidence, `other groups: ${formatList(others, nameText)}`] };
  });
}

/** @param isGroupNamed true when the user has asked about one group, and so about its state */
export function findingsForDisplay(
  findings: readonly Finding[],
  isGroupNamed = false,
  listCommand = 'ottla doctor --json',
): Finding[] {
  const relevant = findings.filter((it) => !JSON_ONLY_RULES.has(it.rule) && (isGroupNamed || !isStateNote(it)));
  const byRule = groupBy(
    sortBySeverity(byRootCause(oncePerLeniency(relevant))),
    ({ rule, severity }) => `${rule} ${severity}`,
  );
  return [...byRule.values()].flatMap((similar) => {
    const [next, ...rest] = similar.slice(MAX_PER_RULE - 1);
    if (next === undefined || rest.length === 0) return similar;
    const names = [
      ...new Set([next, ...rest].flatMap(({ about }) => about.group ?? about.topic ?? about.client ?? [])),
    ];
    const sentence = `${rest.length + 1} more findings of rule ${next.rule}.`;
    const evidence = names.length === 0 ? [] : [formatList(names, nameText)];
    return [
      ...similar.slice(0, MAX_PER_RULE - 1),
      findingOf(next.rule, { severity: next.severity, sentence, evidence, ...suggest('To list them', listCommand) }),
    ];
  });
}
