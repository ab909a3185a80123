/** One argument of a tool whose command line follows argparse4j. */
export interface ArgumentDeclaration {
  /** The aliases, the main name first: `['--config', '-c']`. */
  readonly flags: readonly string[];
  /** The name of the value in the usage; an argument without it is a flag. */
  readonly metavar?: string;
  /** True when the argument takes one or more values, up to the next flag. */
  readonly many?: true;
  /** True when the argument may be given several times; its values are collected. */
  readonly repeatable?: true;
  readonly type?: 'Short' | 'Integer' | 'Long' | 'Double';
  readonly choices?: readonly string[];
  readonly help: string;
  /** The value when the argument is absent. The help shows it if the parser shows defaults; for flags it shows `false`. */
  readonly defaultValue?: string;
  readonly required?: true;
  /** True for ottla's own options: they are accepted, but the usage does not show them. */
  readonly hidden?: true;
}

/** Arguments that belong together. */
export interface ArgumentGroup {
  readonly title?: string;
  readonly description?: string;
  /** At most one member may be given; with `required` exactly one. */
  readonly exclusive?: true;
  readonly required?: true;
  /** The main names of the members. */
  readonly members: readonly string[];
}

/** The main parser, or one of its subcommands. */
export interface ParserScope {
  readonly description?: string;
  readonly arguments: readonly ArgumentDeclaration[];
  readonly groups?: readonly ArgumentGroup[];
}

/** A command line by the rules of argparse4j, possibly with subcommands. */
export interface ArgumentParser extends ParserScope {
  readonly prog: string;
  /** True when the help shows defaults. */
  readonly showsDefaults?: true;
  readonly subcommands?: readonly Subcommand[];
  /** The heading of the list of subcommands; without it they are listed as positional arguments. */
  readonly subcommandsTitle?: string;
  /** The name of the subcommand argument in the usage; without it the usage lists all names in braces. */
  readonly subcommandsMetavar?: string;
}

export interface Subcommand extends ParserScope {
  readonly name: string;
  /** The line in the list of subcommands. */
  readonly help: string;
}

/** The help flag that every parser has. */
export const HELP_ARGUMENT: ArgumentDeclaration = { flags: ['-h', '--help'], help: 'show this help message and exit' };

type Details = Omit<ArgumentDeclaration, 'flags'>;

/** Arguments by their flags, such as `--config -c`. */
export type DeclaredArguments = Readonly<Record<string, Details>>;

export function flag(help: string): Details {
  return { help };
}

/** Declares an argument with a value, which is named after its flag by default. */
export function value(help: string, more: Partial<Details> = {}): Details {
  return { help, metavar: '', ...more };
}

/** The help flag, then the given arguments. `separator` joins the words in the default name of a value. */
export function argumentsOf(declared: DeclaredArguments, separator = '_'): ArgumentDeclaration[] {
  const declarations = Object.entries(declared).map(([flagList, details]) => {
    const argument = { ...details, flags: flagList.split(' ') };
    const metavar = nameOf(argument).toUpperCase().replaceAll('-', separator);
    return details.metavar === '' ? { ...argument, metavar } : argument;
  });
  return [HELP_ARGUMENT, ...declarations];
}

/** The option `--output`, which ottla adds to every tool, as the help at a terminal shows it. */
export const VISIBLE_OUTPUT_ARGUMENT: ArgumentDeclaration = {
  flags: ['--output'],
  metavar: '',
  choices: ['text', 'json'],
  help: 'Print text or JSON. (default: text)',
};

/** The same option for parsing. */
export const OUTPUT_ARGUMENT: ArgumentDeclaration = { ...VISIBLE_OUTPUT_ARGUMENT, metavar: 'OUTPUT', hidden: true };

/** The name that identifies the value of an argument. */
export function nameOf(argument: ArgumentDeclaration): string {
  const long = argument.flags.find((flag) => flag.startsWith('--')) ?? argument.flags[0] ?? '';
  return long.replace(/^-+/, '');
}

/** The name of an argument in error messages. */
export function textualName(argument: ArgumentDeclaration): string {
  return argument.flags.join('/');
}

export function membersOf(scope: ParserScope, { members }: ArgumentGroup): ArgumentDeclaration[] {
  return members.flatMap((member) => scope.arguments.filter(({ flags }) => flags[0] === member));
}
