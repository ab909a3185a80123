/**
 * The subscribers of a topic, sorted by their number of partitions. Selects the source and the destination of the next
 * partition move, round-robin among equally loaded members. Each selection counts as if the partition had already
 * moved.
 */
export class MemberAssignmentBalancer {
  /** The difference between the highest and the lowest partition count at the start. */
  readonly imbalance: number;
  readonly #members: number[];
  readonly #sizes: readonly number[];
  /** The members before this index have `#leastSize` partitions. */
  #leastEnd = 0;
  #leastSize: number;
  #nextLeast = 0;
  /** The members before `#mostEnd` and from `#mostStart` on have `#mostSize` partitions. The later ones have none to give. */
  #mostStart: number;
  #mostEnd: number;
  #mostSize: number;
  #nextMost: number;

  /**
   * @param members indices of members; not empty
   * @param sizes the number of partitions by member index; read again for each selection
   */
  constructor(members: readonly number[], sizes: readonly number[]) {
    const sizeOf = (member: number): number => sizes[member] ?? 0;
    this.#members = [...members].sort((a, b) => sizeOf(a) - sizeOf(b) || a - b);
    this.#sizes = sizes;
    const least = this.#sizeAt(0);
    const most = this.#sizeAt(this.#members.length - 1);
    this.imbalance = most - least;
    this.#leastSize = least - 1;
    this.#mostStart = this.#members.length;
    this.#mostEnd = this.#members.length;
    this.#mostSize = most + 1;
    this.#nextMost = this.#members.length - 1;
  }

  get isBalanced(): boolean {
    return this.#mostSize - this.#leastSize <= 1;
  }

  nextLeastLoaded(): number {
    if (this.#nextLeast >= this.#leastEnd) {
      this.#leastSize++;
      while (this.#leastEnd < this.#members.length && this.#sizeAt(this.#leastEnd) === this.#leastSize)
        this.#leastEnd++;
      this.#nextLeast = 0;
    }
    return this.#members[this.#nextLeast++] ?? 0;
  }

  /** Returns undefined when no member can give a partition. */
  nextMostLoaded(): number | undefined {
    if (this.#nextMost < this.#mostStart) {
      if (this.#mostEnd <= this.#mostStart && this.#mostStart > 0) this.#mostSize = this.#sizeAt(this.#mostStart - 1);
      else this.#mostSize--;
      while (this.#mostStart > 0 && this.#sizeAt(this.#mostStart - 1) === this.#mostSize) this.#mostStart--;
      this.#nextMost = this.#mostEnd - 1;
    }
    return this.#nextMost < 0 ? undefined : this.#members[this.#nextMost--];
  }

  /** Excludes the member that `nextMostLoaded` returned last. */
  excludeMostLoaded(): void {
    const at = this.#nextMost + 1;
    const last = this.#mostEnd - 1;
    [this.#members[at], this.#members[last]] = [this.#members[last] ?? 0, this.#members[at] ?? 0];
    this.#mostEnd--;
  }

  #sizeAt(at: number): number {
    return this.#sizes[this.#members[at] ?? -1] ?? 0;
  }
}
