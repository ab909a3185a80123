import type { Message } from '../../../common/base/text/hint.ts';
import { CommandError } from '../../framework/error.ts';
import type { OptionDeclarations } from '../../framework/tool-options/jopt.ts';
import type { OptionToken } from '../../framework/tool-options/tokens.ts';
import { LOCAL_BROKER } from '../../targeting/local-broker.ts';
import { scanOptions } from './jopt-tokens.ts';
import { joptUsage } from './jopt-usage.ts';
import { MissingOptionError, type PromptableOption, type PromptOptions } from './missing-option.ts';
import { type JoptOptionName, ParsedOptions } from './options.ts';

/** The name of an option in Kafka's messages. */
function bracketed(name: string): string {
  return `[${name}]`;
}

/** Functions that look up the possible values of an option, by the name of the option. */
export type Choices<D extends OptionDeclarations> = {
  readonly [name in JoptOptionName<D>]?: () => Promise<readonly string[]>;
};

/** The first sentence of Kafka's description, without the word `REQUIRED`. */
function firstSentence(description: string): string {
  const [sentence = ''] = description.replace(/^REQUIRED: */, '').split(/(?<=[^.]\.)\s/);
  return sentence.replace(/\s+/g, ' ');
}

/** A parsed command line with the checks that Kafka's tools make. A failed check throws CommandError. */
export class CommandLine<D extends OptionDeclarations> extends ParsedOptions<D> {
  /** The arguments in Kafka's syntax. */
  readonly args: readonly string[];

  constructor(declarations: D, options: readonly OptionToken[], args: readonly string[]) {
    super(declarations, { options });
    this.args = args;
  }

  /** The format from `--output`, an option that ottla adds to every tool. */
  get output(): 'text' | 'json' {
    return this.explicitValuesOf('output').at(-1) === 'json' ? 'json' : 'text';
  }

  /** Appends the answers to a prompt. */
  with(args: readonly string[]): CommandLine<D> {
    const { options } = scanOptions(this.declarations, args);
    return new CommandLine(this.declarations, [...this.options, ...options], [...this.args, ...args]);
  }

  /**
   * Exits with code 1 and prints `message` and the usage table on stderr. A terminal gets `reason` instead, if given.
   */
  reject(message: string, reason?: Message): never {
    throw this.#usageError(message, reason);
  }

  /** By default a terminal gets the options as they are typed, where Kafka's messages have `"[topic]"`. */
  #usageError(text: string, message: Message = text.replaceAll(/"?\[([a-z][a-z.-]+)\]"?/g, '--$1')): CommandError {
    return new CommandError('USAGE_ERROR', message, { kafka: { stderr: `${text}\n${joptUsage(this.declarations)}` } });
  }

  /** Rejects the command line like {@link reject}. At a terminal, prompts for one of `names` instead. */
  rejectOrPrompt(
    message: string,
    names: readonly JoptOptionName<D>[],
    choices: Choices<D> = {},
    promptOptions: PromptOptions = {},
  ): never {
    throw this.errorOrPrompt(this.#usageError(message), names, choices, promptOptions);
  }

  /** Wraps a fatal error so that, at a terminal, the user is prompted for one of `names` instead. */
  errorOrPrompt(
    error: CommandError,
    names: readonly JoptOptionName<D>[],
    choices: Choices<D> = {},
    promptOptions: PromptOptions = {},
  ): MissingOptionError {
    const options = names.map((name): PromptableOption => {
      const { takes, type = '', description = '', defaults } = this.declarations[name] ?? {};
      const defaultValue = name === 'bootstrap-server' ? LOCAL_BROKER : defaults?.[0];
      const takesValue = takes === 'argument';
      const isNumber = ['Integer', 'Long'].includes(type);
      return {
        name,
        description: firstSentence(description),
        takesValue,
        defaultValue,
        isNumber,
        choices: choices[name],
      };
    });
    return new MissingOptionError(error, options, promptOptions);
  }

  /**
   * Returns the one of `actions` that is given, or prompts at a terminal when there is none. `list` ends Kafka's
   * message.
   */
  requireOneAction<Action extends JoptOptionName<D>>(actions: readonly Action[], list: string): Action {
    const [action, ...more] = actions.filter((name) => this.has(name));
    const message = `Command must include exactly one action: ${list}`;
    if (action === undefined) this.rejectOrPrompt(message, actions);
    if (more.length > 0) this.reject(message);
    return action;
  }

  /** Rejects a command line without all of `names`. At a terminal, prompts for a missing value. */
  require(...names: JoptOptionName<D>[]): void {
    this.requireOrChoose(names, {});
  }

  /** Like {@link require}, with a list of choices in the prompt. */
  requireOrChoose(names: readonly JoptOptionName<D>[], choices: Choices<D>, promptOptions: PromptOptions = {}): void {
    for (const name of names) {
      if (this.has(name)) continue;
      const message = `Missing required argument "${bracketed(name)}"`;
      if (this.declarations[name]?.takes === 'nothing') this.reject(message);
      this.rejectOrPrompt(message, [name], choices, promptOptions);
    }
  }

  /** Rejects a command line that has `used` together with one of `others`. */
  forbidWith(used: JoptOptionName<D>, ...others: JoptOptionName<D>[]): void {
    if (!this.has(used)) return;
    for (const other of others) {
      if (this.has(other)) this.reject(`Option "${bracketed(used)}" can't be used with option "${bracketed(other)}"`);
    }
  }

  /** Rejects a command line that has all of `used` together with one of `others`. */
  forbidCombination(used: readonly JoptOptionName<D>[], others: readonly JoptOptionName<D>[], hint = ''): void {
    if (!used.every((name) => this.has(name))) return;
    for (const other of others) {
      if (!this.has(other)) continue;
      const combination = `[${used.map(bracketed).join(', ')}]`;
      this.reject(`Option combination "${combination}" can't be used with option "${bracketed(other)}"${hint}`);
    }
  }

  /** The number of options from `names` that are on the command line. */
  count(...names: JoptOptionName<D>[]): number {
    return names.filter((name) => this.has(name)).length;
  }
}
