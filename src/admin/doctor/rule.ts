import { type OptionalSuggestion, suggest } from '../inspect/suggestion.ts';
import type { DoctorGroupInfo, RuleContext } from './context.ts';
import type { Finding } from './types.ts';

/**
 * A kind of data that the doctor may fail to collect.
 * - `metadata`: all topics and their partitions, according to an active controller
 * - `quorum`: the state of the controllers
 * - `disks`: the free space of the brokers' log directories
 * - `configs`: the configs of topics
 * - `groups`: all groups, with their members and offsets
 * - `history`: the history of the groups, which ottla brokers record
 * - `inside`: a broker's internal state, such as client errors. Each broker runs such a rule, and the findings are
 *   merged.
 */
export type DataSource = 'metadata' | 'quorum' | 'disks' | 'configs' | 'groups' | 'history' | 'inside';

/** A finding without its defaults. `rule` defaults to the first name of the rule. */
export type FindingDraft<Name extends string = string> = Pick<Finding, 'severity' | 'sentence'> &
  Partial<Pick<Finding<Name>, 'rule' | 'about' | 'evidence'>> &
  (OptionalSuggestion | { readonly command?: never; readonly commandPurpose?: never });

/** A rule of the doctor. Each of its names needs a row in scripts/reference/doctor.ts. */
export interface Rule<Name extends string = string> {
  readonly names: readonly Name[];
  readonly needs: readonly DataSource[];
  /** The check that is reported as passed when the rule has its data and finds nothing; null for none. */
  readonly checkName: string | null;
  /** True when even a note of the rule may mean a problem, so that the headline is not "All is well". */
  readonly isInconclusive?: true;
  /** Checks the whole cluster. */
  find?(context: RuleContext): Iterable<FindingDraft<NoInfer<Name>>>;
  /** Checks one group. Its findings are about that group. */
  findInGroup?(group: DoctorGroupInfo, context: RuleContext): Iterable<FindingDraft<NoInfer<Name>>>;
  /** The group types that `findInGroup` skips. */
  readonly excludedGroupTypes?: readonly string[];
}

/** Lets the compiler check that the findings of a rule have only its names. */
export function rule<const Name extends string>(definition: Rule<Name>): Rule<Name> {
  return definition;
}

export function findingOf(name: string, draft: FindingDraft, group?: string): Finding {
  const { rule = name, severity, about, sentence, evidence = [], command, commandPurpose = '' } = draft;
  const subjects = { ...(group !== undefined && { group }), ...about };
  return { rule, severity, about: subjects, sentence, evidence, ...suggest(commandPurpose, command) };
}
