/** Turns declarations into commander's commands. */

import { Command, type CommanderError, InvalidArgumentError, Option, type ParseOptionsResult } from 'commander';
import { attempt } from '../../common/base/errors.ts';
import { hintText, type Message } from '../../common/base/text/hint.ts';
import { maskSecrets } from '../../common/base/text/secret-names.ts';
import type { CommandContext, OutputFormat } from '../framework/context.ts';
import type { CommandDeclaration } from '../framework/declaration.ts';
import { type CommandError, usageError } from '../framework/error.ts';
import { examplesText } from '../framework/examples.ts';
import { wrapIndented, wrapText } from '../framework/message-layout.ts';
import { option, optionGroup, storedAs, withAliases } from '../framework/options/option.ts';
import { targetOptions } from '../targeting/options.ts';
import { WRAPPED_HELP_CONFIG } from './help.ts';
import { hintFor, unknownCommand, unknownOption } from './suggestions.ts';

/** The options that the framework reads itself. */
export interface GeneralOptions {
  readonly output?: OutputFormat;
  readonly json?: true;
  readonly watch?: true;
}

function generalOptions({ json, watch, subcommands }: CommandDeclaration, commandOptions: readonly Option[]): Option[] {
  const isFree = (flag: string): boolean => !commandOptions.some(({ long, short }) => long === flag || short === flag);
  const output = option('--output <format>', json && 'Output format').choices(['text', 'json']);
  // The spellings of kubectl, docker and Confluent's CLI.
  const parseShort = (text: string) =>
    output.parseArg?.(text.replace(/^=/, '').replace(/^(?:wide|table|human)$/, 'text'), undefined);
  return optionGroup('General options', [
    // A command with subcommands takes the format before their name, and reports an unknown one in it.
    ...(json === undefined && subcommands === undefined
      ? []
      : [
          withAliases(output, ...['--format'].filter(isFree)),
          ...(isFree('-o') ? [storedAs('output', option('-o <format>', undefined, parseShort))] : []),
          option('--json', json && 'Same as --output json'),
          storedAs('json', option('-J')),
        ]),
    watch === undefined ? [] : option('-w, --watch', watch === true ? 'Repeat every second' : undefined),
  ]);
}

export class CommandParser extends Command {
  declare parent: CommandParser | null;
  declare readonly commands: readonly CommandParser[];
  /** Commander's commands are event emitters. `guessed` tells one that it runs for a line of `guesses.ts`. */
  declare emit: (event: 'guessed') => boolean;
  /** Undefined until the command is loaded, and for Kafka's tools. */
  declaration: CommandDeclaration | undefined;
  /** The first invalid value. It is thrown after the whole line is read, so that a later `--output json` applies to it. */
  invalidValue: CommandError | undefined;
  #unknownArgs: readonly string[] = [];

  override parseOptions(argv: string[]): ParseOptionsResult {
    const parsed = super.parseOptions(argv);
    this.#unknownArgs = parsed.unknown;
    return parsed;
  }

  /** The commands from the root to this one. */
  get chain(): CommandParser[] {
    return [...(this.parent?.chain ?? []), this];
  }

  /** Such as `ottla topics create`. */
  get path(): string {
    return this.chain.map((command) => command.name()).join(' ');
  }

  /** The root has the options that choose a cluster only to pass them on. */
  get connects(): boolean {
    return this.chain.slice(1).some(({ declaration }) => declaration?.connects === true);
  }

  get outputFormat(): OutputFormat {
    const { output, json } = this.opts<GeneralOptions>();
    return json === true ? 'json' : (output ?? this.parent?.outputFormat ?? 'text');
  }

  /**
   * Adds everything but the action. Errors of the command line are thrown as CommandError.
   * @param argv the arguments that will be parsed. With them, the subcommands are loaded only if they can be needed.
   */
  async apply(declaration: CommandDeclaration, io: CommandContext, argv?: readonly string[]): Promise<this> {
    const { summary, description, examples, exitCodes = {}, subcommands = [] } = declaration;
    this.declaration = declaration;
    const commandOptions = (declaration.options?.(io) ?? []).flat();
    const connection = declaration.connects === true || this.connects ? targetOptions(io.target) : [];
    for (const commandOption of [...commandOptions, ...connection, ...generalOptions(declaration, commandOptions)])
      this.addOption(this.#deferValidationErrors(commandOption));
    for (const [usage, help] of Object.entries(declaration.arguments ?? {})) this.argument(usage, help);
    const codes = Object.entries(exitCodes).map(([code, meaning]) => `  ${code}  ${meaning}`);
    const epilog = [description ?? [], codes.length === 0 ? [] : ['Exit codes:', ...codes].join('\n')].flat();
    this.description(summary)
      .enablePositionalOptions()
      .helpCommand(subcommands.length > 0 && declaration.run === undefined)
      .addHelpOption(new Option('-h, --help', 'Show this help').helpGroup('General options:'))
      .addHelpText('before', () => examplesText(examples, undefined, io))
      .addHelpText('after', () => epilog.map((text) => `\n${wrapIndented(text, io.columns)}`).join('\n'))
      .configureHelp(WRAPPED_HELP_CONFIG)
      .configureOutput({
        writeOut: (text) => io.stdout.write(wrapText(text, Math.max(io.columns, 80))),
        writeErr: (text) => this.outputFormat === 'text' && io.stderr.write(wrapText(text, Math.max(io.columns, 80))),
        outputError: () => {},
        getOutHelpWidth: () => io.columns,
        getErrHelpWidth: () => io.columns,
      })
      .exitOverride((error) => {
        throw error.exitCode === 0 ? error : this.#usageError(error);
      });
    const runsItself = declaration.run !== undefined && argv !== undefined && this.#areOwnOptions(argv);
    for (const module of runsItself ? [] : await Promise.all(subcommands.map((load) => load())))
      for (const subcommand of Object.values(module)) await this.addSubcommand(subcommand, io);
    declaration.configure?.(this);
    return this;
  }

  /** True when the arguments are only options of this command, each followed by its value. `--help` is not among them. */
  #areOwnOptions(argv: readonly string[]): boolean {
    for (let at = 0; at < argv.length; at++) {
      const known = this.options.find(({ long, short }) => argv[at] === long || argv[at] === short);
      if (known === undefined) return false;
      if (known.required) at++;
    }
    return true;
  }

  /** Adds a subcommand, and returns its parser. */
  addSubcommand(declaration: CommandDeclaration, io: CommandContext, argv?: readonly string[]): Promise<CommandParser> {
    const parser = new CommandParser(declaration.name).aliases(declaration.aliases ?? []);
    this.enablePositionalOptions().addCommand(parser, { hidden: declaration.hidden === true });
    return parser.apply(declaration, io, argv);
  }

  /** Tries a value on the parser of one of this command's options. */
  acceptsValue({ parseArg, defaultValue }: Option, value: string): boolean {
    this.invalidValue = undefined;
    return attempt(() => [parseArg?.(value, defaultValue)]) !== undefined && this.invalidValue === undefined;
  }

  #deferValidationErrors(commandOption: Option): Option {
    const { parseArg, long, short } = commandOption;
    if (parseArg === undefined) return commandOption;
    return commandOption.argParser((text, previous) => {
      try {
        return parseArg(text, previous);
      } catch (error) {
        if (!(error instanceof InvalidArgumentError)) throw error;
        // A setting without its `=` may be a password.
        const valueText = long === '--command-property' ? '' : ` ${JSON.stringify(maskSecrets(text, '[hidden]'))}`;
        this.invalidValue ??= usageError(`invalid value${valueText} for ${long ?? short}`, error.message);
        return previous;
      }
    });
  }

  #hintFor(arg: string): Message | undefined {
    return this.chain
      .slice(this.parent === null ? 0 : 1)
      .reduce<Message | undefined>((outer, { declaration }) => hintFor(declaration?.hints, arg) ?? outer, undefined);
  }

  #usageError({ code, message }: CommanderError): CommandError {
    const [arg = ''] = this.args;
    if (this.invalidValue !== undefined) return this.invalidValue;
    if (code === 'commander.help') return usageError('missing subcommand');
    if (code === 'commander.unknownCommand') return unknownCommand(arg, this.path, this.#hintFor(arg));
    if (code !== 'commander.unknownOption') {
      const isExcess = code === 'commander.excessArguments';
      const hint = (isExcess && this.#hintFor('ARGUMENT')) || hintText`For examples, run: [[${this.path} --help]]`;
      const unknownWord = isExcess ? this.args[this.registeredArguments.length] : undefined;
      return usageError(message.replace(/^error: |\.$/g, ''), hint).with({ unknownWord });
    }
    // The value of a misspelt option may be a password.
    const [flag = ''] = (this.#unknownArgs[0] ?? '').split('=');
    return unknownOption(flag, this.path, this.#hintFor(flag) ?? this.#hintFor(flag.slice(0, 2)));
  }
}
