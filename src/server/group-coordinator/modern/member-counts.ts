/**
 * Counts the members of a group by key, such as subscribed topic, so that a request need not iterate over all members.
 */
export class MemberCounts<M> {
  readonly #keysOf: (member: M) => readonly string[];
  readonly #counts = new Map<string, number>();

  constructor(keysOf: (member: M) => readonly string[]) {
    this.#keysOf = keysOf;
  }

  /** The number of members for each key that some member has. */
  get counts(): ReadonlyMap<string, number> {
    return this.#counts;
  }

  /** Updates the counts when a member has joined, changed or left. */
  replace(before: M | undefined, after: M | undefined): void {
    this.#add(this.#counts, after, 1);
    this.#add(this.#counts, before, -1);
  }

  /**
   * Returns the counts that the group would have after a change. Pass an updated member as both leaving (old) and
   * joining (new).
   */
  countsAfter(leaving: readonly (M | undefined)[], joining?: M): ReadonlyMap<string, number> {
    const counts = new Map(this.#counts);
    this.#add(counts, joining, 1);
    for (const member of leaving) this.#add(counts, member, -1);
    return counts;
  }

  #add(counts: Map<string, number>, member: M | undefined, change: number): void {
    if (member === undefined) return;
    for (const key of this.#keysOf(member)) {
      const count = (counts.get(key) ?? 0) + change;
      if (count > 0) counts.set(key, count);
      else counts.delete(key);
    }
  }
}
