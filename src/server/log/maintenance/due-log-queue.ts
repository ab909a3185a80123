interface Entry<Log> {
  readonly log: Log;
  dueMs: number;
  index: number;
}

/** The logs that one periodic task must process: those that have changed, and those whose deadline has passed. */
export class DueLogQueue<Log> {
  readonly #changed = new Set<Log>();
  readonly #entries = new Map<Log, Entry<Log>>();
  /** A binary heap with the earliest time first. */
  readonly #heap: Entry<Log>[] = [];

  /** Makes a log due at once. */
  add(log: Log): void {
    this.#changed.add(log);
  }

  /** Sets the time at which a log is due even if it does not change; Infinity means never. */
  setDue(log: Log, dueMs: number): void {
    this.#removeEntry(this.#entries.get(log));
    if (dueMs === Number.POSITIVE_INFINITY) return;
    const entry = { log, dueMs, index: this.#heap.length };
    this.#entries.set(log, entry);
    this.#heap.push(entry);
    this.#sift(entry);
  }

  remove(log: Log): void {
    this.#changed.delete(log);
    this.#removeEntry(this.#entries.get(log));
  }

  /** Removes and returns the logs that are due. */
  take(nowMs: number): Log[] {
    for (let first = this.#heap[0]; first !== undefined && first.dueMs <= nowMs; first = this.#heap[0]) {
      this.#changed.add(first.log);
      this.#removeEntry(first);
    }
    const logs = [...this.#changed];
    this.#changed.clear();
    return logs;
  }

  #removeEntry(entry: Entry<Log> | undefined): void {
    if (entry === undefined) return;
    this.#entries.delete(entry.log);
    const last = this.#heap.pop();
    if (last === undefined || last === entry) return;
    last.index = entry.index;
    this.#heap[last.index] = last;
    this.#sift(last);
  }

  #sift(entry: Entry<Log>): void {
    for (;;) {
      const parent = entry.index === 0 ? undefined : this.#heap[(entry.index - 1) >> 1];
      const left = this.#heap[2 * entry.index + 1];
      const right = this.#heap[2 * entry.index + 2];
      const child = left !== undefined && right !== undefined && right.dueMs < left.dueMs ? right : left;
      if (parent !== undefined && parent.dueMs > entry.dueMs) this.#swap(entry, parent);
      else if (child !== undefined && child.dueMs < entry.dueMs) this.#swap(entry, child);
      else return;
    }
  }

  #swap(a: Entry<Log>, b: Entry<Log>): void {
    [a.index, b.index] = [b.index, a.index];
    this.#heap[a.index] = a;
    this.#heap[b.index] = b;
  }
}
