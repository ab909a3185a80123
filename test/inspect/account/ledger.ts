/** The judge's own books: the records of each partition, and what a group's application got of them. It uses no code of the account. */

export const CLASSES = ['read', 'waiting', 'skipped', 'deleted', 'unknown'] as const;
export type RecordClass = (typeof CLASSES)[number];
export type Counts = Record<RecordClass, number>;

/** A `filler` is the marker of a transaction, or an aborted record. */
type Slot = 'record' | 'filler' | 'compacted';

/** The classes that are true of an offset. An optional one may also be left out of the account. */
interface Truth {
  readonly classes: readonly RecordClass[];
  readonly isOptional?: boolean;
}

export class PartitionLedger {
  readonly topic: string;
  readonly partition: number;
  readonly slots: Slot[] = [];
  logStart = 0;
  committed: number | undefined;
  /** The log start when the group first had a place here. */
  beganAt: number | undefined;
  /** The lowest offset at which the present reader has been, and the one that it hands to the application next. */
  reader: { readonly start: number; position: number } | undefined;
  /** The offsets that a library of the group has fetched, and those that it has handed to the application. */
  readonly fetched = new Set<number>();
  readonly processed = new Set<number>();
  /** A broker cannot tell these from records once they are deleted. */
  readonly fetchedFillers = new Set<number>();
  /** The offsets that a reader or a commit had gone past while they still existed. */
  readonly passed = new Set<number>();
  /** The causes from the manual for which records may be `unknown`. */
  readonly doubts = new Set<string>();

  /** False until the coordinator can know that the group reads here: a member has had the partition, or there is a commit. */
  hasHadMember = false;
  /** True when the group has begun in the topic before it got to this partition. */
  isLate = false;
  /** True when several clients with `assign()` and one client id have run at once. Only a commit tells their fetches from a twin's. */
  hasNamesakes = false;
  /** True when the last commit came from a producer. */
  isCommittedInTransaction = false;
  #firstCommitLogStart: number | undefined;

  constructor(topic: string, partition: number) {
    this.topic = topic;
    this.partition = partition;
  }

  get name(): string {
    return `${this.topic}-${this.partition}`;
  }

  get end(): number {
    return this.slots.length;
  }

  /** Notes that the group has got to an offset, by a commit or by the position of a reader. */
  reach(offset: number): void {
    this.beganAt ??= this.logStart;
    for (let each = this.logStart; each < offset; each++) this.passed.add(each);
  }

  commit(offset: number, isInTransaction = false): void {
    this.isCommittedInTransaction = isInTransaction;
    this.reach(offset);
    this.#firstCommitLogStart ??= this.logStart;
    this.committed = offset;
  }

  /** True when the manual names a cause for which records may be `unknown`. */
  get isInDoubt(): boolean {
    return this.doubts.size > 0 || (this.hasNamesakes && (this.committed ?? -1) < this.logStart);
  }

  hasSkippedFrom(from: number): boolean {
    return this.slots.some(
      (slot, at) => slot === 'record' && at >= from && at < (this.committed ?? 0) && !this.fetched.has(at),
    );
  }

  #truthOf(offset: number): Truth {
    const slot = this.slots[offset];
    const isGone = offset < this.logStart;
    if (slot === 'filler' && !isGone) return { classes: [] };
    const past = this.#pastClasses(offset);
    if (isGone || slot === 'compacted') {
      if (slot !== 'record') return { classes: isGone ? ['deleted', 'read', 'skipped'] : past, isOptional: true };
      const isUnseen = !this.hasHadMember && offset < (this.#firstCommitLogStart ?? this.end);
      if (this.beganAt === undefined) return { classes: ['deleted'], isOptional: true };
      if (offset < this.beganAt) return { classes: this.isLate ? ['deleted'] : [], isOptional: true };
      const isCommitted = offset < (this.committed ?? 0);
      // After a restart, a broker does not know that a group has read records before it was reset back to them.
      const read: RecordClass[] = this.doubts.has('a new coordinator') ? ['read', 'deleted'] : ['read'];
      if (this.processed.has(offset) && isCommitted) return { classes: read, isOptional: true };
      if (this.fetched.has(offset) || isUnseen) return { classes: ['deleted', ...past], isOptional: true };
      return { classes: this.passed.has(offset) ? ['deleted', 'skipped'] : ['deleted'] };
    }
    if (offset < (this.committed ?? 0)) return { classes: past };
    const mayBeSkipped = !this.processed.has(offset) && this.passed.has(offset);
    // A new coordinator knows a client with assign() only from its next commit on.
    const isUnmet = !this.hasHadMember && this.doubts.has('a new coordinator');
    if (this.committed === undefined && this.reader !== undefined && offset < this.reader.start)
      return { classes: this.fetched.has(offset) || isUnmet ? [...past, 'waiting'] : past };
    // A reader that has jumped without a commit may still fall back to the commit.
    const hasJumped = this.reader === undefined ? this.committed === undefined : offset < this.reader.position;
    return { classes: mayBeSkipped && hasJumped ? ['waiting', 'skipped'] : ['waiting'] };
  }

  /** A broker cannot see that a program has dropped records which its library has fetched. */
  #pastClasses(offset: number): RecordClass[] {
    if (this.processed.has(offset)) return ['read'];
    return this.fetched.has(offset) ? ['read', 'skipped'] : ['skipped'];
  }

  #truths(): Truth[] {
    return this.slots.map((_, offset) => this.#truthOf(offset)).filter(({ classes }) => classes.length > 0);
  }

  /** The number of records that can be in this class only. */
  atLeast(name: RecordClass): number {
    return this.#truths().filter(({ classes, isOptional }) => !isOptional && classes.join() === name).length;
  }

  atMost(name: RecordClass): number {
    return this.#truths().filter(({ classes }) => classes.includes(name)).length;
  }

  /** True when the broker has sent each record that the group had to read. */
  get mayBeAllRead(): boolean {
    return this.#truths().every(({ classes, isOptional }) => isOptional || classes.includes('read'));
  }

  /** Returns the ways in which an account contradicts these books. */
  objectionsTo(counts: Counts): string[] {
    const objections: string[] = [];
    const truths = this.#truths();
    for (const name of CLASSES.filter((each) => each !== 'unknown')) {
      if (counts[name] > this.atMost(name)) objections.push(`at most ${this.atMost(name)} are ${name}`);
      if (counts[name] + counts.unknown < this.atLeast(name) && (name !== 'deleted' || !this.isInDoubt))
        objections.push(`at least ${this.atLeast(name)} are ${name}`);
    }
    const sum = CLASSES.reduce((total, name) => total + counts[name], 0);
    // A broker without its history cannot know of records that are gone.
    const needed = truths.filter(
      ({ classes, isOptional }) => !isOptional && !(this.doubts.size > 0 && classes.includes('deleted')),
    );
    if (sum < needed.length || sum > truths.length) objections.push(`the sum is ${needed.length} to ${truths.length}`);
    const hasPlace = this.committed !== undefined || this.reader !== undefined;
    const fillerCount = [...this.fetchedFillers].filter((offset) => offset < this.logStart).length;
    if (counts.unknown > fillerCount && !this.isInDoubt && hasPlace) objections.push('nothing is unknown');
    return objections.map((text) => `${this.name} has ${JSON.stringify(counts)}, but ${text}`);
  }
}
