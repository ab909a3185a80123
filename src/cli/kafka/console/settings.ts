import { type Properties, parseKeyValues } from '../../../common/configs/properties.ts';
import type { CommandContext } from '../../framework/context.ts';
import { printLine } from '../../framework/render.ts';
import type { OptionDeclarations } from '../../framework/tool-options/jopt.ts';
import { javaMessageOf } from '../../java/errors.ts';
import { clientSettings, readSettingsFile } from '../../targeting/command-config.ts';
import type { CommandLine } from '../parsers/command-line.ts';

/** The command line of kafka-console-consumer or kafka-console-share-consumer. */
export type ConsoleCommandLine = CommandLine<OptionDeclarations>;

function resolveDeprecatedOption(
  line: ConsoleCommandLine,
  io: CommandContext,
  oldName: string,
  newName: string,
): string {
  if (!line.has(oldName)) return newName;
  printLine(
    io,
    `Option --${oldName} is deprecated and will be removed in a future version. Use --${newName} instead.`,
    line.output === 'json' ? 'stderr' : 'stdout',
  );
  return oldName;
}

function rejectBoth(line: ConsoleCommandLine, oldName: string, newName: string): void {
  if (line.has(oldName) && line.has(newName)) {
    line.reject(`Options --${oldName} and --${newName} cannot be specified together.`);
  }
}

function groupIdOf(
  line: ConsoleCommandLine,
  oldFileOption: string,
  fromFile: Properties,
  overrides: Properties,
): string | undefined {
  const ids = new Set(
    [line.has('group') ? line.valueOf('group') : undefined, fromFile.get('group.id'), overrides.get('group.id')].filter(
      (id) => id !== undefined,
    ),
  );
  if (ids.size > 1) {
    const list = [...ids].map((id) => `'${id}'`).join(', ');
    line.reject(
      "The group ids provided in different places (directly using '--group', via '--consumer-property', or via " +
        `'--${oldFileOption}') do not match. Detected group ids: ${list}`,
    );
  }
  return [...ids][0];
}

/**
 * The settings from the file, the properties, `--group` and `--bootstrap-server`.
 * @param oldFileOption the deprecated name of `--command-config`
 */
export function userConsumerProperties(
  line: ConsoleCommandLine,
  io: CommandContext,
  oldFileOption: string,
): Properties {
  rejectBoth(line, 'consumer-property', 'command-property');
  rejectBoth(line, oldFileOption, 'command-config');
  const propertyName = resolveDeprecatedOption(line, io, 'consumer-property', 'command-property');
  resolveDeprecatedOption(line, io, oldFileOption, 'command-config');
  const fromFile = clientSettings(io);
  const overrides = parseKeyValues(line.valuesOf(propertyName));
  const groupId = groupIdOf(line, oldFileOption, fromFile, overrides);
  const properties: Properties = new Map([...fromFile, ...overrides]);
  if (groupId !== undefined) properties.set('group.id', groupId);
  return properties.set('bootstrap.servers', line.valueOf('bootstrap-server') ?? '');
}

/** A negative `--timeout-ms` means no timeout. */
export function timeoutOf(timeoutMs: number | undefined): number | undefined {
  return timeoutMs === undefined || timeoutMs < 0 ? undefined : timeoutMs;
}

export function formatterProperties(line: ConsoleCommandLine, io: CommandContext): Properties {
  rejectBoth(line, 'property', 'formatter-property');
  const name = resolveDeprecatedOption(line, io, 'property', 'formatter-property');
  let properties: Properties;
  try {
    const path = line.valueOf('formatter-config');
    properties = path === undefined ? new Map() : readSettingsFile(path, io);
  } catch (error) {
    return line.reject(javaMessageOf(error));
  }
  for (const option of ['key-deserializer', 'value-deserializer'] as const) {
    const className = line.valueOf(option);
    if (className !== undefined && className !== '') properties.set(option.replace('-', '.'), className);
  }
  for (const [property, value] of parseKeyValues(line.valuesOf(name))) properties.set(property, value);
  return properties;
}
