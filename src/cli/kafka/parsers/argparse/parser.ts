import { closestNames } from '../../../../common/base/text/closest.ts';
import {
  type ArgumentDeclaration,
  type ArgumentGroup,
  type ArgumentParser,
  HELP_ARGUMENT,
  membersOf,
  nameOf,
  type ParserScope,
  type Subcommand,
  textualName,
} from '../../../framework/tool-options/argparse.ts';
import type { OptionToken } from '../../../framework/tool-options/tokens.ts';
import type { ArgReader } from '../extension-options.ts';
import { argparseUsage, wrapJustified } from './help.ts';

/** An error for a command line that argparse4j would reject. */
export class ArgumentError extends Error {
  readonly subcommand: Subcommand | undefined;
  /** Names that the user may have meant. */
  readonly candidates: readonly string[];
  /** The flag that was not recognized, without its value. */
  readonly unknownFlag: string | undefined;

  constructor(
    message: string,
    subcommand: Subcommand | undefined,
    candidates: readonly string[] = [],
    unknownFlag?: string,
  ) {
    super(message);
    this.name = 'ArgumentError';
    this.subcommand = subcommand;
    this.candidates = candidates;
    this.unknownFlag = unknownFlag;
  }
}

export const MISSING_SUBCOMMAND = 'too few arguments';

/** The parsed values of a command line. */
export class ParsedArguments {
  subcommand: string | undefined;
  /** True when help was requested; it is the help of the subcommand if there is one. */
  help = false;
  readonly explicit = new Map<string, string[]>();
  readonly defaults = new Map<string, string>();

  /** The format from `--output`, an option that ottla adds to every tool. */
  get output(): 'text' | 'json' {
    return this.valueOf('output') === 'json' ? 'json' : 'text';
  }

  has(name: string): boolean {
    return this.explicit.has(name);
  }

  /** The last value, or the default. */
  valueOf(name: string): string | undefined {
    return this.explicit.get(name)?.at(-1) ?? this.defaults.get(name);
  }

  valuesOf(name: string): readonly string[] {
    return this.explicit.get(name) ?? [];
  }

  numberOf(name: string): number | undefined {
    const value = this.valueOf(name);
    return value === undefined ? undefined : Number(value);
  }
}

/** Reads a command line by the rules of argparse4j. */
export class ArgumentScan {
  readonly values = new ParsedArguments();
  /** The first error. Later arguments are still read, because they may select JSON output. */
  error: ArgumentError | undefined;
  readonly #parser: ArgumentParser;
  readonly #reader: ArgReader;
  readonly #allowsGlobalsAfterSubcommand: boolean;
  #subcommand: Subcommand | undefined;

  /** @param allowsGlobalsAfterSubcommand true when the tool's own options may also follow the subcommand */
  constructor(parser: ArgumentParser, reader: ArgReader, allowsGlobalsAfterSubcommand = false) {
    this.#parser = parser;
    this.#reader = reader;
    this.#allowsGlobalsAfterSubcommand = allowsGlobalsAfterSubcommand;
    this.#scan(parser);
  }

  /** Adds options, and checks for missing ones. Throws {@link ArgumentError}. */
  finish(injectedOptions: readonly OptionToken[] = []): ParsedArguments {
    if (this.error !== undefined) throw this.error;
    for (const { name, value = '' } of injectedOptions) this.values.explicit.set(name, [value]);
    if (this.values.help) return this.values;
    this.#checkRequired(this.#parser, undefined);
    if (this.#subcommand !== undefined) this.#checkRequired(this.#subcommand, this.#subcommand);
    return this.values;
  }

  #fail(message: string, argument?: ArgumentDeclaration): ArgumentError {
    const text = argument === undefined ? message : `argument ${textualName(argument)}: ${message}`;
    return new ArgumentError(text, this.#subcommand);
  }

  #scan(scope: ParserScope): void {
    for (const argument of scope.arguments) {
      if (argument.defaultValue !== undefined) this.values.defaults.set(nameOf(argument), argument.defaultValue);
    }
    const subcommands = scope === this.#parser ? this.#parser.subcommands : undefined;
    for (let arg = this.#reader.next(); arg !== undefined; arg = this.#reader.next()) {
      try {
        if (isFlag(arg)) this.#parseFlag(scope, arg);
        else if (subcommands !== undefined) this.#parseSubcommand(subcommands, arg);
        else throw this.#fail(`unrecognized arguments: '${[arg, ...this.#reader.rest].join(' ')}'`);
      } catch (error) {
        if (!(error instanceof ArgumentError)) throw error;
        this.error ??= error;
        if (isFlag(arg)) this.#reader.options.push({ name: arg.replace(/^-+|=.*/gs, '') });
      }
      if (this.values.help || (subcommands !== undefined && this.#subcommand !== undefined)) return;
    }
    if (subcommands !== undefined) this.error ??= this.#fail(MISSING_SUBCOMMAND);
  }

  #parseSubcommand(subcommands: readonly Subcommand[], arg: string): void {
    const exact = subcommands.filter(({ name }) => name === arg);
    const matches = exact.length > 0 ? exact : subcommands.filter(({ name }) => name.startsWith(arg));
    const names = matches.map(({ name }) => name);
    if (matches.length > 1) {
      throw this.#fail(`ambiguous command: ${arg} could match ${names.sort().join(', ')}`);
    }
    const subcommand = matches[0];
    if (subcommand === undefined) {
      const choices = subcommands.map(({ name }) => name);
      throw new ArgumentError(
        `invalid choice: '${arg}' (choose from ${choices.map((name) => `'${name}'`).join(', ')})`,
        undefined,
        closestNames(arg, choices),
      );
    }
    this.#subcommand = subcommand;
    this.values.subcommand = subcommand.name;
    this.#reader.options.push({ name: subcommand.name });
    this.#scan(subcommand);
  }

  #parseFlag(current: ParserScope, arg: string): void {
    const at = arg.indexOf('=');
    const flag = at < 0 ? arg : arg.slice(0, at);
    const has = ({ arguments: all }: ParserScope) =>
      all.find(({ flags }) => flags.some((known) => known.startsWith(flag)));
    const globalArgument = this.#parser.arguments.find(
      ({ flags, metavar }) => flags.includes(flag) && metavar !== undefined,
    );
    const isGlobal =
      this.#allowsGlobalsAfterSubcommand &&
      globalArgument !== undefined &&
      !has(current) &&
      !this.#isGiven(globalArgument);
    const scope = isGlobal ? this.#parser : current;
    const argument = this.#resolve(scope, flag, arg);
    this.values.help = argument === HELP_ARGUMENT;
    if (this.values.help) return;
    this.#checkExclusive(scope, argument);
    const attached = at < 0 ? undefined : arg.slice(at + 1);
    if (argument.metavar === undefined) {
      if (attached !== undefined) throw this.#fail(`ignore implicit argument '${attached}'`, argument);
      this.#store(argument, []);
    } else this.#store(argument, this.#valuesFor(argument, attached));
  }

  #resolve(scope: ParserScope, flag: string, arg: string): ArgumentDeclaration {
    const flags = scope.arguments.flatMap((argument) => argument.flags);
    const matches = flags.includes(flag) ? [flag] : flags.filter((candidate) => candidate.startsWith(flag));
    if (matches.length > 1) {
      throw this.#fail(`ambiguous option: ${flag} could match ${matches.sort().join(', ')}`);
    }
    const found = scope.arguments.find((argument) => argument.flags.includes(matches[0] ?? ''));
    if (found !== undefined) return found;
    const body = arg.replace(/^-+/, '');
    const longFlags = flags.filter((candidate) => candidate.startsWith('--'));
    const candidates =
      body.length < 2
        ? []
        : closestNames(
            body,
            longFlags.map((candidate) => candidate.slice(2)),
          );
    throw new ArgumentError(
      `unrecognized arguments: '${arg}'`,
      this.#subcommand,
      candidates.map((name) => `--${name}`),
      flag,
    );
  }

  #valuesFor(argument: ArgumentDeclaration, attached: string | undefined): string[] {
    if (attached !== undefined) return [attached];
    const values: string[] = [];
    const atMost = argument.many === true ? Number.POSITIVE_INFINITY : 1;
    while (values.length < atMost && this.#reader.rest[0] !== undefined && !isFlag(this.#reader.rest[0])) {
      values.push(this.#reader.take() ?? '');
    }
    if (values.length === 0) {
      throw this.#fail(argument.many === true ? 'expected 1 argument(s)' : 'expected one argument', argument);
    }
    return values;
  }

  #store(argument: ArgumentDeclaration, values: string[]): void {
    for (const value of values) this.#checkValue(argument, value);
    const name = nameOf(argument);
    const before = argument.repeatable === true ? (this.values.explicit.get(name) ?? []) : [];
    this.values.explicit.set(name, [...before, ...values]);
  }

  #checkValue(argument: ArgumentDeclaration, value: string): void {
    const { type, choices } = argument;
    if (choices !== undefined && !choices.includes(value)) {
      throw this.#fail(`invalid choice: '${value}' (choose from {${choices.join(',')}})`, argument);
    }
    if (type === undefined) return;
    const isNumber = type === 'Double' ? value.trim() !== '' && !Number.isNaN(Number(value)) : /^[+-]?\d+$/.test(value);
    if (isNumber && type === 'Short' && (Number(value) << 16) >> 16 !== Number(value)) {
      throw this.#fail(
        `could not convert '${value}' to Short (Value out of range. Value:"${value}" Radix:10)`,
        argument,
      );
    }
    if (isNumber) return;
    throw this.#fail(`could not convert '${value}' to ${type} (For input string: "${value}")`, argument);
  }

  #isGiven(argument: ArgumentDeclaration): boolean {
    return this.values.has(nameOf(argument));
  }

  #checkExclusive(scope: ParserScope, argument: ArgumentDeclaration): void {
    for (const members of exclusiveGroups(scope).map((group) => membersOf(scope, group))) {
      const other = members.find((member) => member !== argument && this.#isGiven(member));
      if (other !== undefined && members.includes(argument))
        throw this.#fail(`not allowed with argument ${textualName(other)}`, argument);
    }
  }

  #checkRequired(scope: ParserScope, subcommand: Subcommand | undefined): void {
    const missing = scope.arguments.find((argument) => argument.required === true && !this.#isGiven(argument));
    if (missing !== undefined) throw new ArgumentError(`argument ${textualName(missing)} is required`, subcommand);
    for (const group of exclusiveGroups(scope)) {
      const members = membersOf(scope, group);
      if (group.required !== true || members.some((member) => this.#isGiven(member))) continue;
      throw new ArgumentError(`one of the arguments ${members.map(textualName).join(' ')} is required`, subcommand);
    }
  }
}

function exclusiveGroups({ groups = [] }: ParserScope): ArgumentGroup[] {
  return groups.filter(({ exclusive }) => exclusive === true);
}

function isFlag(arg: string): boolean {
  return arg.startsWith('-') && arg.length > 1 && !/^-\d+$/.test(arg);
}

/** The text that argparse4j prints on stderr for an error: usage, the wrapped message, and similar names. */
export function argumentErrorText(parser: ArgumentParser, error: ArgumentError): string {
  const message = wrapJustified(`${parser.prog}: error: ${error.message}\n`);
  const similar =
    error.candidates.length === 0 ? '' : `\nDid you mean:\n${error.candidates.map((name) => `\t${name}\n`).join('')}`;
  return `${argparseUsage(parser, error.subcommand)}${message}${similar}`;
}
