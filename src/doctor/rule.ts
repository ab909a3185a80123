import type { ExaminedGroup, Facts } from './facts.ts';
import type { Finding } from './types.ts';

/**
 * A kind of facts that the doctor may fail to get.
 * - `metadata`: all topics and their partitions, as an active controller knows them
 * - `quorum`: the state of the controllers
 * - `disks`: the space in the brokers' data folders
 * - `configs`: the configs of topics
 * - `groups`: all groups, with their members and offsets
 * - `history`: the past of the groups, which brokers of ottla remember
 * - `inside`: a broker's own memory, for example of its clients. Each broker checks such a rule by itself, and their findings are joined.
 */
export type Need = 'metadata' | 'quorum' | 'disks' | 'configs' | 'groups' | 'history' | 'inside';

/** A rule of the doctor. Everything else that the doctor knows about a rule follows from this object. */
export interface Rule<Name extends string = string> {
  /** The values of `rule` in its findings. Each needs a row in docs/reference/doctor.md. */
  readonly names: readonly Name[];
  readonly needs: readonly Need[];
  /** The state that the doctor confirms when the rule has all that it needs and finds nothing; null when it confirms none. */
  readonly healthy: string | null;
  /** True when a note of the rule means that the doctor is not sure, or that records were not read. It then does not say that all is well. */
  readonly isDoubt?: true;
  /** Looks at the whole cluster. */
  find?(facts: Facts): Iterable<Finding<NoInfer<Name>>>;
  /** Looks at one group. */
  findInGroup?(group: ExaminedGroup, facts: Facts): Iterable<Finding<NoInfer<Name>>>;
  /** The types of groups that `findInGroup` leaves out. Members of a share group share partitions and commit no offsets. */
  readonly notFor?: readonly string[];
}

/** Lets the compiler check that the findings of a rule have only its names. */
export function rule<const Name extends string>(definition: Rule<Name>): Rule<Name> {
  return definition;
}
