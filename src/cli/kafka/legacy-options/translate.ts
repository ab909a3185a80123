/** Translates the options and class names that Kafka has removed to their replacements. */

import type { CommandContext } from '../../framework/context.ts';
import { usageError } from '../../framework/error.ts';
import type { LegacyUsages, ToolDeclaration } from '../../framework/tool.ts';
import type { OptionToken, ScannedCommandLine } from '../../framework/tool-options/tokens.ts';
import { warn } from '../../framework/warnings.ts';
import { LEGACY_CLASSES, LEGACY_OPTIONS, LEGACY_SCRIPTS, type LegacyClass, type LegacyOption } from './table.ts';

/** The Avro, Protobuf and JSON Schema console tools have the legacy options of the plain ones. */
export function legacyOptionsOf({ name, options }: ToolDeclaration): LegacyOption[] {
  const short = name.replace(/^kafka-(?:.+-(?=console-))?/, '');
  const hasAddress = options?.['bootstrap-server'] !== undefined;
  return LEGACY_OPTIONS.filter(({ tools }) => tools.includes(short) || (hasAddress && tools.includes('*')));
}

export function findLegacyOption(name: string | undefined): LegacyOption | undefined {
  return LEGACY_OPTIONS.find((legacy) => legacy.name === name);
}

export function legacyClassOf({ name, value = '' }: OptionToken): LegacyClass | undefined {
  return LEGACY_CLASSES.find(({ options, names }) => options.includes(name) && names.includes(value));
}

export function withCurrentClassName(option: OptionToken): OptionToken {
  const legacy = legacyClassOf(option);
  return legacy === undefined || legacy.legacyOutput !== undefined ? option : { ...option, value: legacy.replacement };
}

/** The option that has ZooKeeper's address, with only that address as its value. */
export function zooKeeperOption({ extensions }: ScannedCommandLine): OptionToken | undefined {
  for (const { name, value } of extensions.toReversed()) {
    const prefix = findLegacyOption(name)?.zooKeeperPrefix;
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
  { extensions, options }: ScannedCommandLine,
  found: LegacyUsages,
): OptionToken[] {
  if (Object.hasOwn(LEGACY_SCRIPTS, tool.name)) found.set(tool.name, `using ${LEGACY_SCRIPTS[tool.name]}`);
  for (const option of options) {
    const legacy = legacyClassOf(option);
    if (legacy !== undefined)
      found.set(
        option.value ?? '',
        legacy.legacyOutput ? `its successor ${legacy.replacement} prints JSON` : `using ${legacy.replacement}`,
      );
  }
  return extensions.flatMap(({ name, flag, value }) => {
    const legacy = findLegacyOption(name);
    if (legacy === undefined) return [];
    found.set(`--${name}`, legacy.subcommand ? `using ${legacy.subcommand}` : 'ignored');
    if (legacy.isFlag || legacy.zooKeeperPrefix !== undefined) return [];
    if (value === undefined) throw usageError(`${flag} lacks its value`);
    if (legacy.replacement === undefined || options.some((option) => option.name === legacy.replacement)) return [];
    found.set(`--${name}`, `using --${legacy.replacement}`);
    return [{ name: legacy.replacement, value }];
  });
}

export function warnOfLegacyUsages(found: LegacyUsages, io: CommandContext): void {
  if (found.size > 0)
    warn(io, `Kafka 4 has removed ${[...found].map(([legacy, effect]) => `${legacy} (${effect})`).join(', ')}.`);
}
