/** The command line of a Kafka tool, split into options by either parser. */

/** One option on the command line. */
export interface OptionToken {
  readonly name: string;
  /** Absent for a flag and for an optional argument that was left out. */
  readonly value?: string | undefined;
}

/** Maps each flag that ottla adds to a Kafka tool, such as `--profile`, to its option name. */
export type ExtensionOptions = ReadonlyMap<string, string>;

export interface ScannedCommandLine {
  /** The tool's own options, and its subcommand. */
  readonly options: readonly OptionToken[];
  readonly extensions: readonly (OptionToken & { readonly flag: string })[];
  /** The command line without ottla's extension options. */
  readonly args: readonly string[];
  /** The arguments that belong to no option. */
  readonly unconsumed: readonly string[];
}
