/** State that ottla or Apache Kafka writes to a data directory, and that the other must be able to load. */
import type { ResponseRecorder } from './side-by-side.ts';

/** Writes state through a running broker. */
export type DataDirState = (bootstrap: string) => Promise<WrittenState>;

export interface WrittenState {
  /** Modifies the directory after the broker has stopped, for states that are only transient in a running broker. */
  whileStopped?(dataDir: string): void;
  /**
   * Continues on a copy of the directory. It runs against both ottla and Apache Kafka, and their recorded observations
   * must be equal.
   */
  resume(bootstrap: string, observe: ResponseRecorder): Promise<void>;
  /** The fields whose values may differ between the observations. */
  readonly ignoredFields?: readonly string[];
}
