import type { GroupStatus } from '../inspect/status/kinds.ts';
import type { OptionalSuggestion } from '../inspect/suggestion.ts';

/** A finding of the doctor. The web UI, `ottla doctor` and other tools show the same findings. */
export type Finding<Name extends string = string> = FindingFields<Name> & OptionalSuggestion;

/** A finding of the doctor. It is an interface, so that you can extend it. */
export interface PublicFinding extends FindingFields<string> {
  /** A command that helps, ready to paste; null when there is none. */
  readonly command: string | null;
  /** The purpose of the command, if there is one. */
  readonly commandPurpose?: string;
}

interface FindingFields<Name extends string> {
  /** The name of the rule, such as `more-members-than-partitions`. */
  readonly rule: Name;
  /** `problem`: something does not work. `warning`: it will not work later, or not as expected. `note`: all is well, but it helps to know. */
  readonly severity: 'problem' | 'warning' | 'note';
  /** The subjects of the finding. The web UI links to them and shows the finding beside them. */
  readonly about: {
    readonly topic?: string;
    readonly partition?: number;
    readonly group?: string;
    readonly client?: string;
    readonly node?: number;
  };
  /** The message: the observed state with its numbers, and the likely cause. */
  readonly sentence: string;
  /** Supporting details: names, offsets, times. */
  readonly evidence: readonly string[];
}

/** The response of GET /_/doctor (`?now` bypasses the cache), and of GET /_/doctor/groups/GROUP for one group. */
export interface Diagnosis {
  readonly findings: readonly Finding[];
  /** The checks that passed, such as `every partition has a leader`. */
  readonly checked: readonly string[];
  /** The checks that could not run. */
  readonly unchecked?: readonly string[];
  /** `All is well`, or a weaker statement when something is unknown; null when there are problems or warnings. */
  readonly headline?: string | null;
  /** The number of problems and warnings that `--group` or `--topic` has left out. */
  readonly leftOutCount?: number;
  /** The status of each examined group. */
  readonly verdicts?: readonly GroupStatus[];
}

/**
 * The in-flight state of a share partition that this broker leads, from the internal GET /_/groups/GROUP/deliveries.
 */
export interface PartitionDeliveries {
  readonly topic: string;
  readonly partition: number;
  /** The share-partition start offset (SPSO). The persisted one can be lower. */
  readonly startOffset: number;
  readonly lockedCount: number;
  /** New records, and those that wait for another delivery. */
  readonly waitingCount: number;
  /** True when the in-flight limit is reached, so that no new record is delivered until the start offset advances. */
  readonly isFull: boolean;
  readonly maxRecordLocks: number;
  readonly deliveryCountLimit: number;
  /** The reason why the last dead letters were dropped. */
  readonly deadLetterProblem: string | null;
  /** True when that reason was a missing config. It stays set after the config is fixed. */
  readonly isDeadLetterConfigMissing: boolean;
  /** The first ranges of in-flight records. */
  readonly ranges: readonly {
    readonly firstOffset: number;
    readonly lastOffset: number;
    readonly deliveryCount: number;
    /** `acquired`, `available` or `archiving`. */
    readonly state: string;
    readonly lock: { readonly memberId: string; readonly remainingMs: number } | null;
  }[];
  readonly omittedRangeCount: number;
}

export interface ExplainedDeliveries {
  readonly partitions: readonly PartitionDeliveries[];
  /** The ranges of all partitions, formatted for display. */
  readonly rows: readonly {
    readonly topic: string;
    readonly partition: number;
    readonly firstOffset: number;
    readonly offsets: string;
    readonly delivered: string;
    readonly state: string;
  }[];
  /** Messages about partitions that are blocked or lose dead letters. */
  readonly notes: readonly string[];
}
