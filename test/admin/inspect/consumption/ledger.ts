/** The oracle's model: the records of each partition, and which of them a group's application received. It uses no code of the product. */
import { type Doubt, mayBeUnknown } from './unknown-causes.ts';

export const CLASSES = ['read', 'waiting', 'skipped', 'deleted', 'unknown'] as const;
export type RecordClass = (typeof CLASSES)[number];
export type Counts = Record<RecordClass, number>;

/** A `filler` is the marker of a transaction, or an aborted record. */
type Slot = 'record' | 'filler' | 'compacted';

/** A gone record may be in no class. */
type Answer = RecordClass | 'omitted';
const ANSWERS: readonly Answer[] = [...CLASSES, 'omitted'];

export interface GroupTraits {
  readonly usesAssign: boolean;
  /** True for a history of `pinned-seeds.ts`. */
  readonly isPinned: boolean;
}

export class PartitionLedger {
  readonly topic: string;
  readonly partition: number;
  readonly group: GroupTraits;
  readonly slots: Slot[] = [];
  logStart = 0;
  committed: number | undefined;
  /** The log start when the group first had a place here. */
  beganAt: number | undefined;
  /** The lowest offset at which the present consumer has been, and the one that it hands to the application next. */
  consumer: { readonly start: number; position: number } | undefined;
  /**
   * True when that consumer uses `assign()`, and had never committed when it began here, or the coordinator has changed since. Nothing
   * ties its fetches to the group.
   */
  isConsumerAnonymous = false;
  /** The offsets that a library of the group has fetched, and those that it has handed to the application. */
  readonly fetched = new Set<number>();
  readonly processed = new Set<number>();
  /** The fillers and compacted offsets in those fetches. A broker cannot tell them from records once they are deleted. */
  readonly fetchedFillers = new Set<number>();
  /** The offsets that a consumer or a commit had gone past while they still existed. */
  readonly passed = new Set<number>();
  /** The offsets that a consumer of another application with the group's client id has fetched. */
  readonly fetchedByTwins = new Set<number>();
  /** The offsets that each event affects. */
  readonly doubts = new Map<Doubt, Set<number>>();
  /** True from a change of the coordinator until the first commit: the group's consumer may have begun anywhere. */
  isStartForgotten = false;

  /** False until the coordinator can know that the group reads here: a member has had the partition, or there is a commit. */
  hasHadMember = false;
  /** True when the present coordinator has assigned the partition. It then counts for the group, also without a member or a commit. */
  wasAssigned = false;
  /** True when the group has begun in the topic before it got to this partition. */
  isLate = false;
  /** True when several clients with `assign()` and one client id have run at once. Only a commit tells their fetches from a twin's. */
  hasNamesakes = false;
  /** True when the group uses `assign()` beside a twin. Until the first commit here, either of them may have started in this partition. */
  hasTwin = false;
  /** True once a twin has consumed this partition. */
  isReadByTwin = false;
  /** True once a consumer of the group has lost its connections while it had this partition. */
  hasReconnected = false;
  /** True when the last commit came from a producer. */
  isCommittedInTransaction = false;
  #firstCommitLogStart: number | undefined;
  readonly jumpedByPredecessors = new Set<number>();

  constructor(topic: string, partition: number, group: GroupTraits = { usesAssign: false, isPinned: false }) {
    this.topic = topic;
    this.partition = partition;
    this.group = group;
  }

  get name(): string {
    return `${this.topic}-${this.partition}`;
  }

  get end(): number {
    return this.slots.length;
  }

  /** Notes that the group has got to an offset, by a commit or by the position of a consumer. */
  reach(offset: number): void {
    this.beganAt ??= this.logStart;
    for (let each = this.logStart; each < offset; each++) this.passed.add(each);
  }

  commit(offset: number, isInTransaction = false): void {
    this.isCommittedInTransaction = isInTransaction;
    this.reach(offset);
    if (this.isStartForgotten) this.doubt('a new coordinator', 0, offset);
    this.isStartForgotten = false;
    this.#firstCommitLogStart ??= this.logStart;
    this.committed = offset;
  }

  /** Notes that an event affects the offsets from `from` up to `to`, or only those of them that are in `among`. */
  doubt(event: Doubt, from: number, to: number, among?: ReadonlySet<number>): void {
    const offsets = this.doubts.get(event) ?? new Set();
    for (let offset = from; offset < to; offset++) if (among?.has(offset) ?? true) offsets.add(offset);
    this.doubts.set(event, offsets);
  }

  hasDoubt(event: Doubt, offset: number): boolean {
    return this.doubts.get(event)?.has(offset) === true;
  }

  isForgotten(offset: number): boolean {
    return this.isStartForgotten || this.hasDoubt('a new coordinator', offset);
  }

  /** Notes that a consumer with `assign()` gives up the partition at a position, and stays connected. */
  handOver(position: number): void {
    for (let offset = this.committed ?? 0; offset < position; offset++)
      if (this.passed.has(offset) && !this.fetched.has(offset)) this.jumpedByPredecessors.add(offset);
  }

  /** The offset after everything that the group has committed, passed or fetched. */
  get furthest(): number {
    return Math.max(this.committed ?? 0, ...[...this.passed, ...this.fetched].map((offset) => offset + 1));
  }

  /** The classes that are true of an offset. There are several only where a broker cannot see the difference. */
  #truthOf(offset: number): Answer[] {
    const slot = this.slots[offset];
    const isGone = offset < this.logStart;
    if (slot === 'filler' && !isGone) return ['omitted'];
    const past = this.#pastClasses(offset);
    if (isGone || slot === 'compacted') {
      if (slot !== 'record') return isGone ? ['omitted', 'deleted', 'read', 'skipped'] : ['omitted', ...past];
      const isUnseen = !this.hasHadMember && offset < (this.#firstCommitLogStart ?? this.end);
      if (this.beganAt === undefined) return ['omitted', 'deleted'];
      if (offset < this.beganAt) return this.isLate ? ['omitted', 'deleted'] : ['omitted'];
      if (this.processed.has(offset) && offset < (this.committed ?? 0)) return ['omitted', 'read'];
      if (this.fetched.has(offset) || isUnseen) return ['omitted', 'deleted', ...past];
      return this.passed.has(offset) ? ['deleted', 'skipped'] : ['deleted'];
    }
    if (offset < (this.committed ?? 0)) return past;
    if (this.committed === undefined && this.consumer !== undefined && this.isConsumerAnonymous) return ['waiting'];
    if (this.committed === undefined && this.consumer !== undefined && offset < this.consumer.start)
      return this.fetched.has(offset) ? [...past, 'waiting'] : past;
    // A consumer that has jumped without a commit may still fall back to the commit.
    const hasJumped = this.consumer === undefined ? this.committed === undefined : offset < this.consumer.position;
    return hasJumped && !this.processed.has(offset) && this.passed.has(offset) ? ['waiting', 'skipped'] : ['waiting'];
  }

  /** A broker cannot see that an application has dropped records which its library has fetched. */
  #pastClasses(offset: number): RecordClass[] {
    if (this.processed.has(offset)) return ['read'];
    return this.fetched.has(offset) ? ['read', 'skipped'] : ['skipped'];
  }

  /** The accepted answers for each offset: the truth, or `unknown` where a cause covers it. */
  #answers(): Answer[][] {
    return this.slots.map((_, offset) => {
      return [
        ...this.#truthOf(offset),
        ...(mayBeUnknown(this, offset) ? (['unknown'] as const) : []),
        // A broker without its history does not know of records that are gone.
        ...(this.isForgotten(offset) && offset < this.logStart ? (['omitted'] as const) : []),
      ];
    });
  }

  /** The number of records that can be in this class only. */
  atLeast(name: RecordClass): number {
    return this.#answers().filter((answers) => answers.join() === name).length;
  }

  atMost(name: RecordClass): number {
    return this.#answers().filter((answers) => answers.includes(name)).length;
  }

  /**
   * Returns the ways in which counts contradict the model. By Hall's theorem, each offset can be given an accepted answer exactly when
   * no set of answers has fewer records than there are offsets that accept only those answers.
   */
  objectionsTo(counts: Counts): string[] {
    const all = this.#answers();
    const given = { ...counts, omitted: all.length - CLASSES.reduce((sum, name) => sum + counts[name], 0) };
    const sets = Array.from({ length: 2 ** ANSWERS.length }, (_, bits) => ANSWERS.filter((__, at) => (bits >> at) & 1));
    const violations = sets.flatMap((set) => {
      const offsets = [...all.keys()].filter((offset) => all[offset]?.every((answer) => set.includes(answer)));
      const isShort = set.reduce((sum, name) => sum + given[name], 0) < offsets.length;
      return isShort
        ? `${this.name} has ${JSON.stringify(counts)}, but the offsets [${offsets}] are ${set.join(' or ')}`
        : [];
    });
    return violations.slice(0, 1);
  }
}
