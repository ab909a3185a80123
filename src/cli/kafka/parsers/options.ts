import type { OptionDeclarations } from '../../framework/tool-options/jopt.ts';
import type { OptionToken } from '../../framework/tool-options/tokens.ts';
import { JoptError } from './jopt-error.ts';
import type { TokenizedCommandLine } from './jopt-tokens.ts';

/** The name of an option in `D`. */
export type JoptOptionName<D extends OptionDeclarations> = keyof D & string;

/** The parsed options of a command line. Each value is checked only when it is read, like in jopt-simple. */
export class ParsedOptions<D extends OptionDeclarations> {
  readonly declarations: D;
  /** The names of the options in the order of the command line, with repetitions. */
  readonly occurrences: readonly string[];
  readonly options: readonly OptionToken[];

  constructor(declarations: D, { options }: Pick<TokenizedCommandLine, 'options'>) {
    this.declarations = declarations;
    this.occurrences = options.map(({ name }) => name);
    this.options = options;
  }

  /** True when the option is on the command line. */
  has(name: JoptOptionName<D>): boolean {
    return this.occurrences.includes(name);
  }

  /** The values on the command line, without defaults. */
  explicitValuesOf(name: JoptOptionName<D>): string[] {
    return this.options.flatMap((option) => (option.name === name ? (option.value ?? []) : []));
  }

  /** The values on the command line, or the defaults when there are none. */
  valuesOf(name: JoptOptionName<D>): readonly string[] {
    const values = this.explicitValuesOf(name);
    return values.length > 0 ? values : (this.declarations[name]?.defaults ?? []);
  }

  /** The only value or the default. Throws {@link JoptError} when there are several values. */
  valueOf(name: JoptOptionName<D>): string | undefined {
    const values = this.valuesOf(name);
    if (values.length > 1) {
      throw new JoptError(
        'MultipleArgumentsForOptionException',
        `Found multiple arguments for option ${name}, but you asked for only one`,
      );
    }
    return values[0];
  }

  /** The only value as Java's int. Throws {@link JoptError} when it is not a number or out of range. */
  integerOf(name: JoptOptionName<D>): number | undefined {
    return this.#numberOf(name, -(2n ** 31n), 2n ** 31n - 1n);
  }

  /** The only value as Java's long, rounded beyond 2^53. Throws {@link JoptError} like {@link integerOf}. */
  longOf(name: JoptOptionName<D>): number | undefined {
    return this.#numberOf(name, -(2n ** 63n), 2n ** 63n - 1n);
  }

  #numberOf(name: JoptOptionName<D>, min: bigint, max: bigint): number | undefined {
    const value = this.valueOf(name);
    if (value === undefined) return undefined;
    const number = /^[+-]?\d{1,20}$/.test(value) ? BigInt(value.replace('+', '')) : undefined;
    if (number === undefined || number < min || number > max) {
      throw new JoptError('OptionArgumentConversionException', `Cannot parse argument '${value}' of option ${name}`);
    }
    return Number(number);
  }
}

function checkRequired(declarations: OptionDeclarations, parsed: ParsedOptions<OptionDeclarations>): void {
  const missing = Object.keys(declarations).filter(
    (name) => declarations[name]?.required === true && !parsed.has(name),
  );
  if (missing.length > 0) {
    throw new JoptError('MissingRequiredOptionsException', `Missing required option(s) [${missing.join(', ')}]`);
  }
}

function checkAvailable(declarations: OptionDeclarations, parsed: ParsedOptions<OptionDeclarations>): void {
  const unavailable = Object.keys(declarations).filter((name) => {
    if (!parsed.has(name)) return false;
    const { onlyWith, notWith } = declarations[name] ?? {};
    const missesAll = onlyWith !== undefined && !onlyWith.some((other) => parsed.has(other));
    return missesAll || (notWith ?? []).some((other) => parsed.has(other));
  });
  if (unavailable.length > 0) {
    throw new JoptError(
      'UnavailableOptionException',
      `Option(s) [${unavailable.join(', ')}] are unavailable given other options on the command line`,
    );
  }
}

/** Makes the checks of jopt-simple that need the whole line. Throws {@link JoptError}. */
export function checkOptions(parsed: ParsedOptions<OptionDeclarations>): void {
  if (parsed.has('help') || parsed.has('version')) return;
  checkRequired(parsed.declarations, parsed);
  checkAvailable(parsed.declarations, parsed);
}
