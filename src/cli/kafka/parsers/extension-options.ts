/**
 * The hidden options that ottla adds to Kafka's jopt-simple and argparse4j tools. They need an exact match, so Kafka's
 * abbreviations keep their meaning.
 */

import { parseTunnels } from '../../../common/network/tunnels.ts';
import { usageError } from '../../framework/error.ts';
import type { TargetOptions } from '../../framework/target-state.ts';
import type { ToolDeclaration } from '../../framework/tool.ts';
import type { ExtensionOptions, OptionToken, ScannedCommandLine } from '../../framework/tool-options/tokens.ts';
import { mergedOptions } from '../../targeting/target-options.ts';
import { findLegacyOption, legacyOptionsOf } from '../legacy-options/translate.ts';

const TARGET_OPTIONS: Readonly<Record<string, Exclude<keyof TargetOptions, 'propertyOptions'>>> = {
  '-b': 'bootstrapServer',
  '--brokers': 'bootstrapServer',
  '--bootstrap-server': 'bootstrapServer',
  '--profile': 'profile',
  '--command-config': 'commandConfig',
  '--connect-to': 'connectTo',
  '-X': 'commandProperty',
  '--command-property': 'commandProperty',
};

export function extensionOptionsOf(tool: ToolDeclaration, canWatch: boolean): ExtensionOptions {
  const { options, parser, connects } = tool;
  const parsers = parser === undefined ? [] : [parser, ...(parser.subcommands ?? [])];
  const toolFlags = [
    ...Object.keys(options ?? {}).map((option) => `--${option}`),
    ...parsers.flatMap((part) => part.arguments.flatMap(({ flags }) => flags)),
  ];
  const extensions = new Map<string, string>(connects === undefined ? [] : Object.entries(TARGET_OPTIONS)).set(
    '--json',
    'json',
  );
  if (canWatch) extensions.set('-w', 'watch').set('--watch', 'watch');
  for (const { name } of legacyOptionsOf(tool))
    if (!toolFlags.includes(`--${name}`)) extensions.set(`--${name}`, name).set(`-${name}`, name);
  for (const flag of toolFlags) extensions.delete(flag);
  return extensions;
}

/**
 * An option with its value in the same argument. Kafka's tools also take long options with one dash, such as
 * `-broker-list=host:1`.
 */
const ATTACHED_VALUE = /^(-b)(?!=)([^=]*:\d[^=]*)$|^(-X)(?!=)(.+)$|^([^=]*)=(.*)$/s;

/** Feeds command-line arguments to a parser, and intercepts the options that ottla adds. */
export class ArgReader implements ScannedCommandLine {
  readonly options: OptionToken[] = [];
  readonly extensions: (OptionToken & { flag: string })[] = [];
  readonly args: string[] = [];
  readonly unconsumed: string[] = [];
  readonly rest: string[];
  readonly #extensionOptions: ExtensionOptions;

  constructor(argv: readonly string[], extensionOptions: ExtensionOptions = new Map()) {
    this.rest = [...argv];
    this.#extensionOptions = extensionOptions;
  }

  /** Takes the next argument, whatever it is. */
  take(): string | undefined {
    const arg = this.rest.shift();
    if (arg !== undefined) this.args.push(arg);
    return arg;
  }

  /** Takes the next argument at a position where an option may begin. */
  next(): string | undefined {
    // None of Kafka's tools has -o.
    if (this.rest[0] === '-o' && this.rest[1] === 'json' && this.#extensionOptions.has('--json'))
      this.rest.splice(0, 2, '--json');
    const [arg = ''] = this.rest;
    const [flag = arg, attachedValue] =
      ATTACHED_VALUE.exec(arg)
        ?.slice(1)
        .filter((part) => part !== undefined) ?? [];
    const name = this.#extensionOptions.get(flag);
    const legacy = findLegacyOption(name);
    const isFlag = name === 'json' || name === 'watch' || legacy?.isFlag === true;
    if (name === undefined || (isFlag && attachedValue !== undefined)) return this.take();
    this.rest.shift();
    const value = attachedValue ?? (isFlag || /^-(?!\d+$)/.test(this.rest[0] ?? '') ? undefined : this.rest.shift());
    if (name === 'json') this.options.push({ name: 'output', value: 'json' });
    else this.extensions.push({ name, flag, value });
    if (legacy?.subcommand !== undefined) this.rest.push(legacy.subcommand);
    return this.next();
  }
}

/**
 * Merges the extension options that select a cluster with the global options before the command name; undefined when
 * there are none.
 */
export function mergeTargetOptions(
  { extensions }: ScannedCommandLine,
  globalOptions: TargetOptions | undefined,
): TargetOptions | undefined {
  let options = globalOptions;
  for (const { flag, value } of extensions) {
    const field = TARGET_OPTIONS[flag];
    if (field === undefined) continue;
    if (!value) throw usageError(`${flag} lacks its value`);
    const at = value.indexOf('=');
    if (field === 'connectTo') {
      const connectTo = [options?.connectTo ?? [], value].flat().join();
      const tunnels = parseTunnels(connectTo);
      if (typeof tunnels === 'string') throw usageError(`invalid value for ${flag}`, tunnels);
      options = { ...options, connectTo };
    } else if (field !== 'commandProperty') {
      if ((options?.[field] ?? value) !== value) throw usageError(`${flag} is given twice, with different values`);
      options = { ...options, [field]: value };
    } else if (at <= 0) throw usageError(`${flag} takes KEY=VALUE`);
    else
      options = mergedOptions(options, {
        commandProperty: { [value.slice(0, at).trim()]: value.slice(at + 1).trim() },
      });
  }
  return options;
}
