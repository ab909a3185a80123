/** Shorthands for commander's options. */
import { Option } from 'commander';

type Parser = (text: string, previous: never) => unknown;

/** An option without `help` is hidden. */
export function option(flags: string, help?: string, parse?: Parser): Option {
  const result = new Option(flags, help).hideHelp(help === undefined);
  return parse === undefined ? result : result.argParser(parse as (text: string) => unknown);
}

/** Stores the value of an option under another name. */
export function storedAs(name: string, base: Option): Option {
  return Object.assign(base, { attributeName: () => name });
}

/**
 * Adds hidden aliases that other tools use for an option with a value, such as `--replicas` for `--replication-factor`.
 */
export function withAliases(base: Option, ...aliases: readonly string[]): Option[] {
  const hidden = aliases.map((flags) =>
    storedAs(base.attributeName(), option(`${flags} <value>`, undefined, base.parseArg)),
  );
  return [base, ...hidden];
}

/** Puts options under a heading of the help. */
export function optionGroup(title: string, options: readonly (Option | readonly Option[])[]): Option[] {
  return options.flat().map((member) => member.helpGroup(`${title}:`));
}
