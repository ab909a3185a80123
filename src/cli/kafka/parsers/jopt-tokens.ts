import type { OptionDeclarations } from '../../framework/tool-options/jopt.ts';
import type { ExtensionOptions, ScannedCommandLine } from '../../framework/tool-options/tokens.ts';
import { ArgReader } from './extension-options.ts';
import { JoptError, unrecognizedOption } from './jopt-error.ts';

/** A command line that was split by the rules of jopt-simple. */
export interface TokenizedCommandLine extends ScannedCommandLine {
  /** The first error. Later arguments are still read, because they may select JSON output. */
  readonly error?: JoptError | undefined;
}

function looksLikeOption(text: string): boolean {
  return text.startsWith('-') && text !== '-' && text !== '--';
}

function isNumber(text: string): boolean {
  return /^[+-]?\d+$/.test(text);
}

class Tokenizer {
  readonly #declarations: OptionDeclarations;
  readonly #reader: ArgReader;

  constructor(declarations: OptionDeclarations, reader: ArgReader) {
    this.#declarations = declarations;
    this.#reader = reader;
  }

  run(): TokenizedCommandLine {
    const reader = this.#reader;
    let error: JoptError | undefined;
    for (let token = reader.next(); token !== undefined; token = reader.next()) {
      try {
        if (token === '--') while (reader.rest.length > 0) reader.unconsumed.push(reader.take() ?? '');
        else if (token.startsWith('--')) this.#longOption(token.slice(2));
        else if (looksLikeOption(token)) this.#shortOption(token.slice(1));
        else reader.unconsumed.push(token);
      } catch (thrown) {
        if (!(thrown instanceof JoptError)) throw thrown;
        error ??= thrown;
        reader.options.push({ name: splitAtEquals(token.replace(/^--?/, '')).name });
      }
    }
    return { ...reader, error };
  }

  #isDeclared(name: string): boolean {
    return Object.hasOwn(this.#declarations, name);
  }

  #unrecognized(name: string, fullName = name): JoptError {
    return unrecognizedOption(name, Object.keys(this.#declarations), fullName);
  }

  #longOption(token: string): void {
    const { name, value } = splitAtEquals(token);
    if (!this.#isDeclared(name)) throw this.#unrecognized(name);
    this.#addOption(name, value);
  }

  // A single dash starts a long name if that name is declared; otherwise a group of one-letter options.
  #shortOption(token: string): void {
    const { name, value } = splitAtEquals(token);
    if (this.#isDeclared(name)) {
      this.#addOption(name, value);
      return;
    }
    const letters = [...token];
    for (const letter of letters) {
      if (!this.#isDeclared(letter)) throw this.#unrecognized(letter, name);
      if (this.#declarations[letter]?.takes !== 'nothing') break;
    }
    for (const [index, letter] of letters.entries()) {
      const rest = letters.slice(index + 1).join('');
      if (this.#declarations[letter]?.takes !== 'nothing' && rest !== '') {
        this.#addOption(letter, rest);
        return;
      }
      this.#addOption(letter, undefined);
    }
  }

  #addOption(name: string, attached: string | undefined): void {
    const takes = this.#declarations[name]?.takes;
    if (takes === 'nothing') {
      this.#reader.options.push({ name });
      return;
    }
    const value = attached ?? (takes === 'argument' ? this.#requiredArgument(name) : this.#optionalArgument(name));
    if (value === undefined) this.#reader.options.push({ name });
    else for (const part of this.#split(name, value)) this.#reader.options.push({ name, value: part });
  }

  /** A required argument takes the next token, even if that is another option. */
  #requiredArgument(name: string): string {
    const next = this.#reader.take();
    if (next === undefined) {
      throw new JoptError('OptionMissingRequiredArgumentException', `Option ${name} requires an argument`);
    }
    return next;
  }

  #optionalArgument(name: string): string | undefined {
    const next = this.#reader.rest[0];
    if (next === undefined) return undefined;
    const expectsNumber = ['Integer', 'Long'].includes(this.#declarations[name]?.type ?? '');
    if (looksLikeOption(next) || next === '--' ? expectsNumber && isNumber(next) : !expectsNumber || isNumber(next)) {
      return this.#reader.take();
    }
    return undefined;
  }

  #split(name: string, value: string): string[] {
    const separator = this.#declarations[name]?.separator;
    const parts = separator === undefined ? [] : value.split(separator).filter((part) => part !== '');
    return parts.length === 0 ? [value] : parts;
  }
}

function splitAtEquals(token: string): { name: string; value: string | undefined } {
  const at = token.indexOf('=');
  return at < 0 ? { name: token, value: undefined } : { name: token.slice(0, at), value: token.slice(at + 1) };
}

/** Splits a command line like jopt-simple 5 does: `--name value`, `--name=value`, one dash or two, no abbreviations. */
export function scanOptions(
  declarations: OptionDeclarations,
  argv: readonly string[],
  extensions?: ExtensionOptions,
): TokenizedCommandLine {
  return new Tokenizer(declarations, new ArgReader(argv, extensions)).run();
}

/** Like {@link scanOptions}, but throws {@link JoptError}. Also returns the arguments that belong to no option. */
export function tokenize(declarations: OptionDeclarations, argv: readonly string[]) {
  const { options, unconsumed, error } = scanOptions(declarations, argv);
  if (error !== undefined) throw error;
  return { options, args: unconsumed };
}
