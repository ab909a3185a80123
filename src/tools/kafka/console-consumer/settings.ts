import type { Random } from '../../../base/random.ts';
import { type Properties, parseKeyValues } from '../../../configs/properties.ts';
import { javaMessageOf } from '../../shared/java/errors.ts';
import { clusterNames } from '../../shared/names/cluster-names.ts';
import { readCommandConfig, readSettingsFile } from '../../shared/options/command-config.ts';
import type { CommandLine } from '../../shared/options/command-line.ts';
import type { OptionDeclarations } from '../../shared/options/option-types.ts';
import { ToolExit, type ToolIo } from '../../shared/tool.ts';
import type { CONSOLE_CONSUMER_OPTIONS } from './options.ts';

export type ConsumerLine = CommandLine<typeof CONSOLE_CONSUMER_OPTIONS>;
type Name = keyof typeof CONSOLE_CONSUMER_OPTIONS | 'consumer-config';
/** The command line of kafka-console-consumer or kafka-console-share-consumer. */
export type ConsoleLine = CommandLine<OptionDeclarations>;

/** The checked values of the command line. */
export interface ConsumerSettings {
  /** The consumer's settings, by Kafka's names. */
  readonly properties: Properties;
  readonly topic: string | undefined;
  /** The pattern for topic names, used when no topic is given. */
  readonly include: string | undefined;
  /** The single partition to read; it is read without a group. */
  readonly partition: number | undefined;
  readonly offset: number | 'earliest' | 'latest';
  /** undefined means no timeout. */
  readonly timeoutMs: number | undefined;
}

const RANDOM_GROUPS = 100_000;

function deprecated(line: ConsoleLine, io: ToolIo, oldName: Name, newName: Name): Name {
  if (!line.has(oldName)) return newName;
  const notes = line.output === 'json' ? io.stderr : io.stdout;
  notes.write(`Option --${oldName} is deprecated and will be removed in a future version. Use --${newName} instead.\n`);
  return oldName;
}

function refuseBoth(line: ConsoleLine, oldName: Name, newName: Name): void {
  if (line.has(oldName) && line.has(newName)) {
    line.refuse(`Options --${oldName} and --${newName} cannot be specified together.`);
  }
}

function checkRequired(line: ConsumerLine, io: ToolIo): void {
  const sources = line.count('topic', 'include');
  if (sources !== 1) {
    const message = 'Exactly one of the following arguments is required: [topic], [include]';
    if (sources > 1) line.refuse(message);
    // The list of topics to choose from comes from the broker, so its address is needed first.
    if (!line.has('bootstrap-server')) line.refuseOrAsk(message, ['bootstrap-server']);
    line.refuseOrAsk(
      message,
      ['topic'],
      clusterNames(
        io,
        line.valueOf('bootstrap-server'),
        line.valueOf('command-config') ?? line.valueOf('consumer.config'),
      ),
      { acceptsOthers: true },
    );
  }
  if (line.integerOf('partition') !== undefined) {
    if (!line.has('topic')) line.refuse('The topic is required when partition is specified.');
    if (line.has('from-beginning') && line.has('offset')) {
      line.refuse('Options from-beginning and offset cannot be specified together.');
    }
  } else if (line.has('offset')) line.refuse('The partition is required when offset is specified.');
  line.require('bootstrap-server');
}

function fileOf(line: ConsoleLine, name: Name, io: ToolIo): Properties {
  const path = line.has(name) ? line.valueOf(name) : undefined;
  return path === undefined ? new Map() : readSettingsFile(path, io);
}

function groupIdOf(
  line: ConsoleLine,
  oldFileOption: Name,
  fromFile: Properties,
  given: Properties,
): string | undefined {
  const ids = new Set(
    [line.has('group') ? line.valueOf('group') : undefined, fromFile.get('group.id'), given.get('group.id')].filter(
      (id) => id !== undefined,
    ),
  );
  if (ids.size > 1) {
    const list = [...ids].map((id) => `'${id}'`).join(', ');
    line.refuse(
      "The group ids provided in different places (directly using '--group', via '--consumer-property', or via " +
        `'--${oldFileOption}') do not match. Detected group ids: ${list}`,
    );
  }
  return [...ids][0];
}

// An explicit property takes precedence, but --from-beginning does not allow a different one.
function setOffsetReset(line: ConsumerLine, properties: Properties): void {
  const given = properties.get('auto.offset.reset');
  const fromBeginning = line.has('from-beginning');
  if (given === undefined) {
    properties.set('auto.offset.reset', fromBeginning ? 'earliest' : 'latest');
  } else if (fromBeginning && given !== 'earliest') {
    const both = `--from-beginning and 'auto.offset.reset=${given}'`;
    throw new ToolExit(1, { stderr: `Can't simultaneously specify ${both}, please remove one option\n` });
  }
}

/**
 * The settings from the file, the properties, `--group` and `--bootstrap-server`.
 * @param oldFileOption the deprecated name of `--command-config`
 */
export function givenProperties(line: ConsoleLine, io: ToolIo, oldFileOption: Name): Properties {
  refuseBoth(line, 'consumer-property', 'command-property');
  refuseBoth(line, oldFileOption, 'command-config');
  const propertyName = deprecated(line, io, 'consumer-property', 'command-property');
  const configName = deprecated(line, io, oldFileOption, 'command-config');
  const fromFile = readCommandConfig(line.valueOf(configName), io);
  const given = parseKeyValues(line.valuesOf(propertyName));
  const groupId = groupIdOf(line, oldFileOption, fromFile, given);
  const properties: Properties = new Map([...fromFile, ...given]);
  if (groupId !== undefined) properties.set('group.id', groupId);
  return properties.set('bootstrap.servers', line.valueOf('bootstrap-server') ?? '');
}

function consumerProperties(line: ConsumerLine, io: ToolIo): Properties {
  const properties = givenProperties(line, io, 'consumer.config');
  const groupId = properties.get('group.id');
  if (groupId !== undefined && line.has('partition'))
    line.refuse('Options group and partition cannot be specified together.');
  setOffsetReset(line, properties);
  if (!properties.has('client.id')) properties.set('client.id', 'console-consumer');
  if (line.has('isolation-level') || !properties.has('isolation.level')) {
    properties.set('isolation.level', line.valueOf('isolation-level') ?? '');
  }
  properties.set('group.id', groupId ?? randomGroup(io.random));
  // Nobody will use this random group name again, so its offsets need not be committed.
  if (groupId === undefined && !properties.has('enable.auto.commit')) properties.set('enable.auto.commit', 'false');
  return properties;
}

function randomGroup(random: Random): string {
  return `console-consumer-${random.int(RANDOM_GROUPS)}`;
}

function offsetOf(line: ConsumerLine): number | 'earliest' | 'latest' {
  if (!line.has('offset')) return line.has('from-beginning') ? 'earliest' : 'latest';
  const text = line.valueOf('offset') ?? '';
  const name = text.toLowerCase();
  if (name === 'earliest' || name === 'latest') return name;
  const offset = /^\+?\d{1,19}$/.test(text) ? Number(text) : Number.NaN;
  if (Number.isSafeInteger(offset)) return offset;
  return line.refuse(
    `The provided offset value '${text}' is incorrect. Valid values are 'earliest', 'latest', or a non-negative long.`,
  );
}

/** A negative `--timeout-ms` means no timeout. */
export function timeoutOf(timeoutMs: number | undefined): number | undefined {
  return timeoutMs === undefined || timeoutMs < 0 ? undefined : timeoutMs;
}

export function formatterProperties(line: ConsoleLine, io: ToolIo): Properties {
  refuseBoth(line, 'property', 'formatter-property');
  const name = deprecated(line, io, 'property', 'formatter-property');
  let properties: Properties;
  try {
    properties = fileOf(line, 'formatter-config', io);
  } catch (error) {
    return line.refuse(javaMessageOf(error));
  }
  for (const option of ['key-deserializer', 'value-deserializer'] as const) {
    const className = line.valueOf(option);
    if (className !== undefined && className !== '') properties.set(option.replace('-', '.'), className);
  }
  for (const [property, value] of parseKeyValues(line.valuesOf(name))) properties.set(property, value);
  return properties;
}

/** Reads the command line with the same checks as Kafka's tool, in the same order. Throws ToolExit, JoptError and file errors. */
export function readSettings(line: ConsumerLine, io: ToolIo): ConsumerSettings {
  checkRequired(line, io);
  const properties = consumerProperties(line, io);
  const offset = offsetOf(line);
  return {
    properties,
    topic: line.valueOf('topic'),
    include: line.valueOf('include'),
    partition: line.integerOf('partition'),
    offset,
    timeoutMs: timeoutOf(line.longOf('timeout-ms')),
  };
}
