/** Merges the doctor's findings from the client and from each broker into one diagnosis. */
import { pluralize } from '../../common/base/text/counts.ts';
import { showsRecordOf } from '../inspect/status/messages.ts';
import { gapNotes } from './gaps.ts';
import { BROKER_ONLY_CHECKS, BROKER_ONLY_RULES, RULES, withoutFailedChecks } from './rules/index.ts';
import type { Diagnosis, Finding } from './types.ts';

const SEVERITIES: readonly Finding['severity'][] = ['problem', 'warning', 'note'];
const INCONCLUSIVE_RULES: ReadonlySet<string> = new Set(
  RULES.flatMap(({ names, isInconclusive }) => (isInconclusive ? names : [])),
);

/** Problems first. Findings of one severity keep their order. */
export function sortBySeverity(findings: readonly Finding[]): Finding[] {
  return SEVERITIES.flatMap((severity) => findings.filter((finding) => finding.severity === severity));
}

/**
 * Adds the findings that only brokers can report. Of findings with the same message, the most severe one is kept.
 * @param brokers the diagnosis of each broker; undefined for one that has not responded
 */
export function mergeBrokerDiagnoses(local: Diagnosis, brokers: readonly (Diagnosis | undefined)[]): Diagnosis {
  const findings = new Map(local.findings.map((finding) => [finding.sentence, finding]));
  const rankOf = ({ severity }: Finding): number => SEVERITIES.indexOf(severity);
  for (const finding of brokers.flatMap((broker) => broker?.findings ?? [])) {
    const existing = findings.get(finding.sentence);
    if (existing ? rankOf(finding) < rankOf(existing) : BROKER_ONLY_RULES.has(finding.rule))
      findings.set(finding.sentence, finding);
  }
  const unresponsiveCount = brokers.filter((broker) => broker === undefined).length;
  const text =
    unresponsiveCount === 0
      ? undefined
      : `client errors (${pluralize(unresponsiveCount, 'broker')} did not answer in time)`;
  const checked = [
    ...local.checked.filter((check) => !BROKER_ONLY_CHECKS.has(check)),
    ...[...BROKER_ONLY_CHECKS].filter((check) => brokers.every((broker) => broker?.checked.includes(check))),
  ];
  return {
    ...local,
    findings: sortBySeverity([...findings.values(), ...gapNotes({ source: 'inside', text })]),
    checked,
  };
}

/** Removes suggested commands that read a record of a corrupt partition. The corruption finding has one that works. */
function withoutFailingReads(findings: readonly Finding[]): Finding[] {
  const corruptionFindings = findings.filter(
    ({ rule, severity }) => rule === 'storage-damaged' && severity === 'problem',
  );
  return findings.map((finding) => {
    const { command, commandPurpose: _, ...rest } = finding;
    const mayFail = corruptionFindings.some(({ about: { topic = '', partition = -1 } }) =>
      showsRecordOf(command ?? '', { topic, partition }),
    );
    return mayFail ? { ...rest, command: null } : finding;
  });
}

/** Adds the skipped checks and the headline, and keeps only the findings and statuses that the user has asked for. */
export function finalizeDiagnosis(
  all: Diagnosis,
  matchesFilter = (_about: Finding['about']) => true,
): Required<Diagnosis> {
  const { checked } = all;
  const findings = sortBySeverity(
    withoutFailingReads(all.findings).filter(
      ({ rule, about }) => matchesFilter(about) || (INCONCLUSIVE_RULES.has(rule) && Object.keys(about).length === 0),
    ),
  );
  const statuses = (all.verdicts ?? []).filter(({ group }) => matchesFilter({ group }));
  const countAlerts = (subset: readonly Finding[]): number =>
    subset.filter(({ severity }) => severity !== 'note').length;
  const remainingChecks = RULES.flatMap(({ checkName }) =>
    checkName === null || checked.includes(checkName) ? [] : checkName,
  );
  const unchecked = withoutFailedChecks(remainingChecks, all.findings);
  const isConclusive =
    unchecked.length === 0 &&
    !findings.some(({ rule }) => INCONCLUSIVE_RULES.has(rule)) &&
    // A group that is caught up and has lag leaves some partitions without a consumer.
    statuses.every(({ kind, lag }) => kind !== 'unknown' && (kind !== 'caught-up' || lag === 0));
  const headline = countAlerts(findings) > 0 ? null : isConclusive ? 'All is well' : 'Nothing is known to be wrong';
  const leftOutCount = countAlerts(all.findings) - countAlerts(findings);
  return { findings, checked, unchecked, headline, leftOutCount, verdicts: statuses };
}
