/** Translates the options and class names that Kafka has removed to their replacements. */
import type { CommandContext } from '../../framework/context.ts';
import { usageError } from '../../framework/error.ts';
import { warn } from '../../framework/warnings.ts';
import type { ScannedLine } from '../parsers/added-options.ts';
import type { OptionToken } from '../parsers/jopt-tokens.ts';
import type { ToolDeclaration } from '../runner/tool.ts';
import { OLD_CLASSES, OLD_OPTIONS, OLD_SCRIPTS, type OldClass, type OldOption } from './table.ts';

/** The legacy options, classes and scripts of one command line, each with a description of what is done instead. */
export type OldSpellings = Map<string, string>;

/** The Avro, Protobuf and JSON Schema console tools have the legacy options of the plain ones. */
export function oldOptionsOf({ name, options }: ToolDeclaration): OldOption[] {
  const short = name.replace(/^kafka-(?:.+-(?=console-))?/, '');
  const hasAddress = options?.['bootstrap-server'] !== undefined;
  return OLD_OPTIONS.filter(({ tools }) => tools.includes(short) || (hasAddress && tools.includes('*')));
}

export function oldOptionNamed(name: string | undefined): OldOption | undefined {
  return OLD_OPTIONS.find((old) => old.name === name);
}

export function oldClassOf({ name, value = '' }: OptionToken): OldClass | undefined {
  return OLD_CLASSES.find(({ options, names }) => options.includes(name) && names.includes(value));
}

export function withTodaysClass(option: OptionToken): OptionToken {
  const old = oldClassOf(option);
  return old === undefined || old.oldOutput !== undefined ? option : { ...option, value: old.today };
}

/** The option that has ZooKeeper's address, with only that address as its value. */
export function zooKeeperOption({ added }: ScannedLine): OptionToken | undefined {
  for (const { name, value } of added.toReversed()) {
    const prefix = oldOptionNamed(name)?.zooKeeperPrefix;
    if (prefix !== undefined && (value ?? '').startsWith(prefix)) return { name, value: value?.slice(prefix.length) };
  }
  return undefined;
}

/**
 * Adds the command line's legacy usages to `found`, and returns the renamed options under their current names. A legacy
 * option is ignored when its replacement is also present, as in Kafka 3.
 */
export function translateOptions(
  tool: ToolDeclaration,
  { added, options }: ScannedLine,
  found: OldSpellings,
): OptionToken[] {
  if (Object.hasOwn(OLD_SCRIPTS, tool.name)) found.set(tool.name, `using ${OLD_SCRIPTS[tool.name]}`);
  for (const option of options) {
    const old = oldClassOf(option);
    if (old !== undefined)
      found.set(option.value ?? '', old.oldOutput ? `its successor ${old.today} prints JSON` : `using ${old.today}`);
  }
  return added.flatMap(({ name, flag, value }) => {
    const old = oldOptionNamed(name);
    if (old === undefined) return [];
    found.set(`--${name}`, old.subcommand ? `using ${old.subcommand}` : 'ignored');
    if (old.isFlag || old.zooKeeperPrefix !== undefined) return [];
    if (value === undefined) throw usageError(`${flag} lacks its value`);
    if (old.today === undefined || options.some((option) => option.name === old.today)) return [];
    found.set(`--${name}`, `using --${old.today}`);
    return [{ name: old.today, value }];
  });
}

export function warnOfOldSpellings(found: OldSpellings, io: CommandContext): void {
  if (found.size > 0)
    warn(io, `Kafka 4 has removed ${[...found].map(([old, effect]) => `${old} (${effect})`).join(', ')}.`);
}
