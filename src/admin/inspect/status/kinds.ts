/** The types of a group status. The web UI shares them, so this file imports only types. */
import type { ConsumptionCounts, MissedRecords } from '../consumption-types.ts';
import type { OptionalSuggestion } from '../suggestion.ts';

/** Part of the JSON output. `standing` means stalled, and `held` means blocked by a transaction. */
export type StatusKind =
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

export const STATUS_LABELS: Readonly<Record<StatusKind, string>> = {
  'caught-up': 'caught up',
  working: 'working',
  'falling-behind': 'falling behind',
  standing: 'stalled',
  crashing: 'crashing',
  rebalancing: 'rebalancing repeatedly',
  dead: 'dead member',
  held: 'blocked by a transaction',
  stopped: 'stopped',
  unknown: 'unknown',
};

/** The status of a group, as shown by the test waits, the doctor, `ottla topics` and the web UI. */
export type GroupStatus = StatusFields & OptionalSuggestion;

export interface StatusFields {
  readonly group: string;
  readonly kind: StatusKind;
  /** `note`: nothing is known to be wrong. */
  readonly severity: 'problem' | 'warning' | 'note';
  /** The name of the doctor's rule; null when the doctor has nothing to say. */
  readonly rule: StatusRule | null;
  /** The status in a few words, such as `stalled at orders-0 offset 5`. */
  readonly label: string;
  /** The full message. */
  readonly sentence: string;
  /** The message without the part about unconsumed records, for which the doctor has separate findings. */
  readonly summary: string;
  readonly evidence: readonly string[];
  /** Since when, at least, the group has had this status; null when unknown. */
  readonly sinceMs: number | null;
  /** The client id that the status is about. */
  readonly client: string | null;
  /** The partition and offset at which the group is stuck, or at which its consumer has ended. */
  readonly place: RecordPosition | null;
  /** The topics that the problem concerns; empty when it concerns the whole group. */
  readonly topics: readonly string[];
  /** The transaction that holds the group back. */
  readonly transactionalId: string | null;
  /** The lag in records, and the age of the oldest uncommitted record; the age is null when unknown. */
  readonly lag: number;
  readonly lagMs: number | null;
  /** False when no broker has reported the group's history. The status may then miss a problem. */
  readonly hasHistory: boolean;
  /** The group's record counts, and the positions of the records that it skipped or lost. */
  readonly records: ConsumptionCounts;
  readonly missed: readonly MissedRecords[];
  /** The time since which the stalled client has not fetched; null when it fetches, or when that is not known. */
  readonly notFetchingSinceMs: number | null;
}

export interface RecordPosition {
  readonly topic: string;
  readonly partition: number;
  readonly offset: number;
}

/**
 * The doctor rules that report statuses. A status with one of the `names` fails the `checkName` check. Some checks need
 * a broker's `history`. `group-refused`: it gets error responses. `group-stands-still`: it is stalled.
 */
export const STATUS_RULES = [
  { names: ['group-refused'], needs: ['groups', 'history'], checkName: 'no group gets error responses' },
  { names: ['held-by-transaction'], needs: ['groups'], checkName: 'no transaction blocks a group' },
  { names: ['offsets-in-transaction'], needs: ['groups'], checkName: 'no transaction holds offsets of a group' },
  {
    names: ['group-without-members', 'group-reads-with-assign'],
    needs: ['groups'],
    checkName: 'groups with lag have members',
  },
  {
    names: ['member-crashes', 'member-dead', 'group-rebalances-often'],
    needs: ['groups', 'history'],
    checkName: 'members are stable',
  },
  { names: ['member-does-not-fetch', 'member-dead'], needs: ['groups', 'history'], checkName: 'members are fetching' },
  {
    names: ['group-stands-still', 'nothing-committed', 'lag-grows', 'group-unclear', 'member-crashes'],
    needs: ['groups'],
    checkName: 'groups advance',
  },
  {
    names: ['group-rebalancing', 'group-rebalances-often'],
    needs: ['groups'],
    checkName: 'no group is rebalancing',
  },
  { names: [], needs: ['groups'], checkName: 'groups are caught up' },
  { names: ['group-at-the-end', 'group-working'], needs: ['groups'], checkName: null },
] as const;

type StatusRule = (typeof STATUS_RULES)[number]['names'][number];

export const STATUS_RULE_NAMES: ReadonlySet<string> = new Set(STATUS_RULES.flatMap(({ names }) => names));
