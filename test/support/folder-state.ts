/** State that one kind of broker leaves in a data folder, and that the other kind continues. */
import type { Note } from './side-by-side.ts';

/** Writes state through a running broker. */
export type FolderState = (bootstrap: string) => Promise<WrittenState>;

export interface WrittenState {
  /** Changes the folder after the broker has stopped, for state that a running broker does not stay in. */
  whileStopped?(dataDir: string): void;
  /** Continues on a copy of the folder. It runs for ottla and for Apache Kafka at once, and their notes must be equal. */
  goOn(bootstrap: string, note: Note): Promise<void>;
  /** The fields whose values may differ in the notes. */
  readonly hidden?: readonly string[];
}
