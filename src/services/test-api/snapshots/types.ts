/** The public types of `remember` (take a snapshot) and `restore`. */

export const RESTORE_TIMEOUT_MS = 10_000;

/**
 * Options of `remember`, for fixtures whose lifetimes overlap. Each is the id of a snapshot. The new snapshot is
 * `base`, plus the changes that were made between `since` and `until`.
 */
export interface RememberOptions {
  readonly base?: string | undefined;
  readonly since?: string | undefined;
  /** The default is the present. */
  readonly until?: string | undefined;
}

/** Options of `restore`. */
export interface RestoreOptions {
  /**
   * True to keep the members that joined after the snapshot, until another member joins their group. Use it if a
   * consumer that serves many tests may have joined late. By default these members are removed.
   */
  readonly keepMembers?: boolean | undefined;
  /**
   * True to keep the records of the topics that stay. A topic is still emptied if it must be recreated, or was seeded
   * after the snapshot.
   */
  readonly keepRecords?: boolean | undefined;
  /**
   * The longest wait for the remaining members to finish in-flight work. By default the wait ends after 10 s, or after
   * 3.5 s without progress.
   */
  readonly timeoutMs?: number | undefined;
}

export interface Restored {
  /** A warning for each thing that could affect the next test, such as a group that was still busy. */
  readonly notes: string[];
}
