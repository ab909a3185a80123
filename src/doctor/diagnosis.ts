/** Merges the findings of several doctors into one diagnosis. */
import { counted } from '../base/text/counts.ts';
import { showsRecordOf } from '../inspect/status/messages.ts';
import { gapNotes } from './gaps.ts';
import { INSIDE_CHECKS, INSIDE_RULES, RULES, withoutFailed } from './rules/index.ts';
import type { Diagnosis, Finding } from './types.ts';

const SEVERITIES: readonly Finding['severity'][] = ['problem', 'warning', 'note'];
const DOUBTS: ReadonlySet<string> = new Set(RULES.flatMap(({ names, isDoubt }) => (isDoubt ? names : [])));

/** Problems first. Findings of one severity keep their order. */
export function sorted(findings: readonly Finding[]): Finding[] {
  return SEVERITIES.flatMap((severity) => findings.filter((finding) => finding.severity === severity));
}

/**
 * Adds the findings that only brokers can report. Of findings with the same message, the most severe one is kept.
 * @param brokers the diagnosis of each broker; undefined for one that has not responded
 */
export function withBrokers(own: Diagnosis, brokers: readonly (Diagnosis | undefined)[]): Diagnosis {
  const findings = new Map(own.findings.map((finding) => [finding.sentence, finding]));
  const rankOf = ({ severity }: Finding): number => SEVERITIES.indexOf(severity);
  for (const finding of brokers.flatMap((broker) => broker?.findings ?? [])) {
    const known = findings.get(finding.sentence);
    if (known ? rankOf(finding) < rankOf(known) : INSIDE_RULES.has(finding.rule))
      findings.set(finding.sentence, finding);
  }
  const silentCount = brokers.filter((broker) => broker === undefined).length;
  const text =
    silentCount === 0 ? undefined : `client errors (${counted(silentCount, 'broker')} did not answer in time)`;
  const checked = [
    ...own.checked.filter((check) => !INSIDE_CHECKS.has(check)),
    ...[...INSIDE_CHECKS].filter((check) => brokers.every((broker) => broker?.checked.includes(check))),
  ];
  return { ...own, findings: sorted([...findings.values(), ...gapNotes({ need: 'inside', text })]), checked };
}

/** Removes the commands that show a record of a damaged partition. The finding about the damage has one that works. */
function withoutFailingReads(findings: readonly Finding[]): Finding[] {
  const damaged = findings.filter(({ rule, severity }) => rule === 'storage-damaged' && severity === 'problem');
  return findings.map((finding) => {
    const { command, commandPurpose: _, ...rest } = finding;
    const mayFail = damaged.some(({ about: { topic = '', partition = -1 } }) =>
      showsRecordOf(command ?? '', { topic, partition }),
    );
    return mayFail ? { ...rest, command: null } : finding;
  });
}

/** Adds the skipped checks and the headline, and keeps only the findings and statuses that the user has asked for. */
export function concluded(all: Diagnosis, isWanted = (_about: Finding['about']) => true): Required<Diagnosis> {
  const { checked } = all;
  const findings = sorted(
    withoutFailingReads(all.findings).filter(
      ({ rule, about }) => isWanted(about) || (DOUBTS.has(rule) && Object.keys(about).length === 0),
    ),
  );
  const verdicts = (all.verdicts ?? []).filter(({ group }) => isWanted({ group }));
  const alarmCount = (some: readonly Finding[]): number => some.filter(({ severity }) => severity !== 'note').length;
  const open = RULES.flatMap(({ healthy }) => (healthy === null || checked.includes(healthy) ? [] : healthy));
  const unchecked = withoutFailed(open, all.findings);
  const isSure =
    unchecked.length === 0 &&
    !findings.some(({ rule }) => DOUBTS.has(rule)) &&
    // A group that is caught up and has lag leaves some partitions without a consumer.
    verdicts.every(({ kind, lag }) => kind !== 'unknown' && (kind !== 'caught-up' || lag === 0));
  const headline = alarmCount(findings) > 0 ? null : isSure ? 'All is well' : 'Nothing is known to be wrong';
  const leftOutCount = alarmCount(all.findings) - alarmCount(findings);
  return { findings, checked, unchecked, headline, leftOutCount, verdicts };
}
