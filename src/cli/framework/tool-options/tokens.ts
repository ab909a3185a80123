/** The command line of a Kafka tool, split into options by either parser. */

/** One option on the command line. */
export interface OptionToken {
  readonly name: string;
  /** Absent for a flag and for an optional argument that was left out. */
  readonly value?: string | undefined;
}

/** The names of the options that ottla adds, by their flags. */
export type AddedOptions = ReadonlyMap<string, string>;

export interface ScannedCommandLine {
  /** The tool's own options, and its subcommand. */
  readonly options: readonly OptionToken[];
  readonly added: readonly (OptionToken & { readonly flag: string })[];
  /** The command line without the added options. */
  readonly args: readonly string[];
  /** The arguments that belong to no option. */
  readonly unconsumed: readonly string[];
}
