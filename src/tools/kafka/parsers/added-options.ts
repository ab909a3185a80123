/**
 * The hidden options that ottla adds to Kafka's jopt-simple and argparse4j tools. They need an exact match, so Kafka's
 * abbreviations keep their meaning.
 */
import { parseTunnels } from '../../../network/tunnels.ts';
import { usageError } from '../../framework/error.ts';
import { mergedOptions, type TargetOptions } from '../../targeting/words.ts';
import { oldOptionNamed, oldOptionsOf } from '../old-spellings/translate.ts';
import type { ToolDeclaration } from '../runner/tool.ts';
import type { OptionToken } from './jopt-tokens.ts';

/** The names of the added options, by their flags. */
export type AddedOptions = ReadonlyMap<string, string>;

export interface ScannedLine {
  /** The tool's own options, and its subcommand. */
  readonly options: readonly OptionToken[];
  readonly added: readonly (OptionToken & { readonly flag: string })[];
  /** The command line without the added options. */
  readonly words: readonly string[];
  /** The arguments that belong to no option. */
  readonly leftOver: readonly string[];
}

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

export function addedOptionsOf(tool: ToolDeclaration, canWatch: boolean): AddedOptions {
  const { options, parser, connects } = tool;
  const parts = parser === undefined ? [] : [parser, ...(parser.subcommands ?? [])];
  const own = [
    ...Object.keys(options ?? {}).map((option) => `--${option}`),
    ...parts.flatMap((part) => part.arguments.flatMap(({ flags }) => flags)),
  ];
  const added = new Map<string, string>(connects === undefined ? [] : Object.entries(TARGET_OPTIONS)).set(
    '--json',
    'json',
  );
  if (canWatch) added.set('-w', 'watch').set('--watch', 'watch');
  for (const { name } of oldOptionsOf(tool))
    if (!own.includes(`--${name}`)) added.set(`--${name}`, name).set(`-${name}`, name);
  for (const flag of own) added.delete(flag);
  return added;
}

/**
 * An option with its value in the same argument. Kafka's tools also take long options with one dash, such as
 * `-broker-list=host:1`.
 */
const JOINED = /^(-b)(?!=)([^=]*:\d[^=]*)$|^(-X)(?!=)(.+)$|^([^=]*)=(.*)$/s;

/** Feeds command-line arguments to a parser, and intercepts the options that ottla adds. */
export class WordReader implements ScannedLine {
  readonly options: OptionToken[] = [];
  readonly added: (OptionToken & { flag: string })[] = [];
  readonly words: string[] = [];
  readonly leftOver: string[] = [];
  readonly rest: string[];
  readonly #known: AddedOptions;

  constructor(argv: readonly string[], known: AddedOptions = new Map()) {
    this.rest = [...argv];
    this.#known = known;
  }

  /** Takes the next argument, whatever it is. */
  take(): string | undefined {
    const word = this.rest.shift();
    if (word !== undefined) this.words.push(word);
    return word;
  }

  /** Takes the next argument at a position where an option may begin. */
  next(): string | undefined {
    const [word = ''] = this.rest;
    const [flag = word, joined] =
      JOINED.exec(word)
        ?.slice(1)
        .filter((part) => part !== undefined) ?? [];
    const name = this.#known.get(flag);
    const old = oldOptionNamed(name);
    const isFlag = name === 'json' || name === 'watch' || old?.isFlag === true;
    if (name === undefined || (isFlag && joined !== undefined)) return this.take();
    this.rest.shift();
    const value = joined ?? (isFlag || /^-(?!\d+$)/.test(this.rest[0] ?? '') ? undefined : this.rest.shift());
    if (name === 'json') this.options.push({ name: 'output', value: 'json' });
    else this.added.push({ name, flag, value });
    if (old?.subcommand !== undefined) this.rest.push(old.subcommand);
    return this.next();
  }
}

/** Merges the added options that choose a cluster with those before the command's name; undefined when there are none. */
export function addedTarget({ added }: ScannedLine, leading: TargetOptions | undefined): TargetOptions | undefined {
  let options = leading;
  for (const { flag, value } of added) {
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
