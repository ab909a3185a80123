/** The form of a verdict. The browser shares it, so this file imports nothing. */

export type VerdictKind =
  | 'caught-up'
  | 'working'
  | 'falling-behind'
  | 'standing'
  | 'crashing'
  | 'rebalancing'
  | 'dead'
  | 'held'
  | 'stopped'
  | 'unknown';

/** The verdict on a group. The waits, the doctor, `ottla topics` and the page all show these words. */
export interface Verdict {
  readonly group: string;
  readonly kind: VerdictKind;
  /** `note`: nothing is known to be wrong. */
  readonly severity: 'problem' | 'warning' | 'note';
  /** The name of the doctor's rule; null when the doctor has nothing to say. */
  readonly rule: VerdictRule | null;
  /** The verdict in a few words, such as `standing at orders-0 offset 5`. */
  readonly label: string;
  readonly sentence: string;
  readonly evidence: readonly string[];
  /** The time since which it is so, or has at least been so; null when that is not known. */
  readonly sinceMs: number | null;
  /** The client id that the verdict is about. */
  readonly client: string | null;
  readonly place: Place | null;
  /** The topics that the trouble concerns; empty when it concerns the whole group. */
  readonly topics: readonly string[];
  /** The transaction that holds the group back. */
  readonly transactionalId: string | null;
  /** The one command that helps. */
  readonly command: string | null;
  /** The records that wait for the group, and the age of the oldest of them; null when that is not known. */
  readonly lag: number;
  readonly lagMs: number | null;
  /** The time since which the standing client has not fetched; null when it fetches, or when that is not known. */
  readonly notFetchingSinceMs: number | null;
}

/** The topics in which a group has trouble. A group that crashes before its first commit is linked to them in no other way. */
export function troubledTopics(verdict: Verdict | undefined): readonly string[] {
  return verdict === undefined || verdict.severity === 'note' ? [] : verdict.topics;
}

export interface Place {
  readonly topic: string;
  readonly partition: number;
  readonly offset: number;
}

/** The names under which the doctor shows verdicts. */
const RULES = [
  'group-at-the-end',
  'group-working',
  'group-rebalancing',
  'group-reads-with-assign',
  'group-unclear',
  'lag-grows',
  'group-stands-still',
  'nothing-committed',
  'member-does-not-fetch',
  'member-crashes',
  'member-dead',
  'group-rebalances-often',
  'held-by-transaction',
  'offsets-in-transaction',
  'group-without-members',
] as const;

export type VerdictRule = (typeof RULES)[number];

/** The headline of a diagnosis without problems and warnings. */
export function quietHeadline(findings: readonly { readonly rule: string }[]): string {
  return findings.some(({ rule }) => rule === 'group-unclear' || rule === 'nothing-committed')
    ? 'Nothing is known to be wrong'
    : 'All is well';
}

export const VERDICT_RULES: ReadonlySet<string> = new Set(RULES);
