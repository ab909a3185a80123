/** Makes one diagnosis of the findings of several doctors. Findings stay complete until the last step, which shows them. */
import { counted } from '../base/text/counts.ts';
import { groupBy } from '../client/admin/by-topic.ts';
import { listed, nameText } from '../inspect/words.ts';
import { INSIDE_RULES, INSIDE_STATES, RULES, undenied } from './rules/index.ts';
import type { Diagnosis, Finding } from './types.ts';
import { gapNotes } from './unseen.ts';

const SEVERITIES: readonly Finding['severity'][] = ['problem', 'warning', 'note'];
/** The number of similar findings that a person reads. */
const MAX_SIMILAR = 8;
const DOUBTS: ReadonlySet<string> = new Set(RULES.flatMap(({ names, isDoubt }) => (isDoubt ? names : [])));

/** Problems first. Findings of one severity keep their order. */
export function sorted(findings: readonly Finding[]): Finding[] {
  return SEVERITIES.flatMap((severity) => findings.filter((finding) => finding.severity === severity));
}

/**
 * Adds the findings that only brokers know. Several brokers may tell the same, and a broker may be surer of it than a doctor outside.
 * @param brokers the diagnosis of each broker; undefined for one that has not answered
 */
export function withBrokers(own: Diagnosis, brokers: readonly (Diagnosis | undefined)[]): Diagnosis {
  const findings = [...own.findings];
  const places = new Map(findings.map(({ sentence }, at) => [sentence, at]));
  const rankOf = (finding: Finding | undefined): number => SEVERITIES.indexOf(finding?.severity ?? 'note');
  for (const finding of brokers.flatMap((broker) => broker?.findings ?? [])) {
    const at = places.get(finding.sentence);
    const isInside = INSIDE_RULES.has(finding.rule);
    if (at === undefined && isInside) places.set(finding.sentence, findings.push(finding) - 1);
    else if (at !== undefined && rankOf(finding) < rankOf(findings[at])) findings[at] = finding;
  }
  const silentCount = brokers.filter((broker) => broker === undefined).length;
  const text = `which clients are refused: ${counted(silentCount, 'broker')} did not answer in time`;
  if (silentCount > 0) findings.push(...gapNotes({ need: 'inside', text }));
  const checked = [
    ...own.checked.filter((state) => !INSIDE_STATES.has(state)),
    ...[...INSIDE_STATES].filter((state) => brokers.every((broker) => broker?.checked.includes(state))),
  ];
  return { ...own, findings: sorted(findings), checked };
}

/** Adds the checks that were not made, and the headline. It leaves out the findings and verdicts that the user has not asked for. */
export function concluded(
  all: Diagnosis,
  isWanted: (about: Finding['about']) => boolean = () => true,
): Required<Diagnosis> {
  const { checked } = all;
  const findings = sorted(
    all.findings.filter(({ rule, about }) => isWanted(about) || (DOUBTS.has(rule) && Object.keys(about).length === 0)),
  );
  const verdicts = (all.verdicts ?? []).filter(({ group }) => isWanted({ group }));
  const troubleCount = (some: readonly Finding[]): number => some.filter(({ severity }) => severity !== 'note').length;
  const open = RULES.flatMap(({ healthy }) => (healthy === null || checked.includes(healthy) ? [] : healthy));
  const unchecked = undenied(open, all.findings);
  const isSure =
    unchecked.length === 0 &&
    !findings.some(({ rule }) => DOUBTS.has(rule)) &&
    // A group that has caught up with a lag has records where nobody reads for it.
    verdicts.every(({ kind, lag }) => kind !== 'unknown' && (kind !== 'caught-up' || lag === 0));
  const headline = troubleCount(findings) > 0 ? null : isSure ? 'All is well' : 'Nothing is known to be wrong';
  return {
    findings,
    checked,
    unchecked,
    headline,
    leftOutCount: troubleCount(all.findings) - troubleCount(findings),
    verdicts,
  };
}

/** Replaces many findings of one rule by the first ones and a count of the others. */
export function condensed(findings: readonly Finding[]): Finding[] {
  const byRule = groupBy(findings, ({ rule, severity }) => `${rule} ${severity}`);
  return [...byRule.values()].flatMap((similar) => {
    const [first] = similar;
    if (first === undefined || similar.length <= MAX_SIMILAR) return similar;
    const others = similar.slice(MAX_SIMILAR - 1);
    const names = [...new Set(others.flatMap(({ about }) => about.group ?? about.topic ?? about.client ?? []))];
    const summary: Finding = {
      rule: first.rule,
      severity: first.severity,
      about: {},
      sentence: `There are ${others.length} more findings of the kind "${first.rule}". "ottla doctor --output json" lists all of them.`,
      evidence: names.length === 0 ? [] : [`about ${listed(names, nameText)}`],
      command: null,
    };
    return [...similar.slice(0, MAX_SIMILAR - 1), summary];
  });
}
