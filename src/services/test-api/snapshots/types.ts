/** The public types of `remember` (take a snapshot) and `restore`. */

export const RESTORE_TIMEOUT_MS = 10_000;

/** Options of `remember`, for scopes that do not nest. It then returns the snapshot `base` plus the changes from `since` to `until`. */
export interface RememberOptions {
  readonly base?: string | undefined;
  readonly since?: string | undefined;
  /** The default is the present. */
  readonly until?: string | undefined;
}

/** Options of `restore`. */
export interface RestoreOptions {
  /**
   * True to keep the members that have joined since, until another member joins their group. Use it when a consumer of a wider
   * scope may have joined late. The default is false: they are expired.
   */
  readonly keepMembers?: boolean | undefined;
  /** True to leave the records in the topics that stay. Only a topic with a seed that the snapshot does not have is emptied. */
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
