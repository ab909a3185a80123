import type { Machine } from '../harness.ts';

/**
 * A kind of stored data. Only the machine's files and the expected contents pass from `write` to `check`, so an archive can
 * stand in for the release.
 */
export interface DataKind<Expected = unknown> {
  /** Its key in the archives. */
  readonly name: string;
  /** What holds after the upgrade. */
  readonly title: string;
  /** The first and the last release that write it; by default all do. */
  readonly since?: string;
  readonly until?: string;
  /** OpenSSL's clock cannot be set back. So the archive opens at the present time, and `write` must store nothing that expires. */
  readonly usesTls?: boolean;
  /** Runs with the release. Returns the expected contents, as JSON values in which ports are text. */
  write(machine: Machine): Promise<Expected>;
  /** Ends the nodes that `write` has left running, before their files are archived. */
  stopNodes?(machine: Machine, expected: Expected): Promise<void>;
  /** Runs with today's version. `isLive` is false when the files come from an archive. */
  check(machine: Machine, expected: Expected, isLive: boolean): Promise<void>;
}

/** Infers the type of the expected contents from `write`. */
export const dataKind = <Expected>(kind: DataKind<Expected>): DataKind => kind;
