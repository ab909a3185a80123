import { type Properties, parseKeyValues } from '../../../common/configs/properties.ts';
import type { CommandContext } from '../../framework/context.ts';
import { printMessage } from '../../framework/render.ts';
import { clientSettings, readSettingsFile } from '../../targeting/command-config.ts';
import { addressOf } from '../admin/admin-session.ts';
import { bootstrapAddressProblem } from '../admin/bootstrap-address.ts';
import { resourceNameLookup } from '../admin/resource-name-lookup.ts';
import type { CommandLine } from '../parsers/command-line.ts';
import type { CONSOLE_PRODUCER_OPTIONS } from './options.ts';

export type ProducerCommandLine = CommandLine<typeof CONSOLE_PRODUCER_OPTIONS>;
type OptionName = keyof typeof CONSOLE_PRODUCER_OPTIONS & string;

/** The current names of options, with their names before KIP-1147. */
const RENAMED: readonly (readonly [current: OptionName, old: OptionName])[] = [
  ['command-config', 'producer.config'],
  ['command-property', 'producer-property'],
  ['reader-property', 'property'],
];

/** Rejects contradictory options and warns about old names, before anything else happens, like Kafka's tool. */
export function checkArgs(line: ProducerCommandLine, io: CommandContext): void {
  // The list of topics to choose from comes from the broker, so its address is needed first.
  if (line.count('topic', 'bootstrap-server') === 0) {
    line.rejectOrPrompt('Missing required argument "[topic]"', ['bootstrap-server']);
  }
  const names = resourceNameLookup(io, addressOf(line));
  line.requireOrChoose(['topic'], names, { allowsCustomValue: true });
  for (const [current, old] of RENAMED) {
    if (line.has(current) && line.has(old)) {
      line.reject(`Options --${current} and --${old} cannot be specified together.`);
    }
  }
  const warn = (old: OptionName, when: string, current: OptionName) => {
    if (!line.has(old)) return;
    printMessage(io, `Warning: --${old} is deprecated and will be removed in ${when}. Use --${current} instead.\n`);
  };
  warn('producer-property', 'a future version', 'command-property');
  warn('producer.config', 'a future version', 'command-config');
  warn('property', 'a future version', 'reader-property');
  warn('max-partition-memory-bytes', 'Apache Kafka 5.0', 'batch-size');
  checkBootstrap(line);
}

function checkBootstrap(line: ProducerCommandLine): void {
  const text = line.valueOf('bootstrap-server') ?? '';
  if (text.trim() === '') line.rejectOrPrompt('Error while validating the bootstrap address\n', ['bootstrap-server']);
  const problem = bootstrapAddressProblem(text);
  if (problem !== undefined) line.reject(problem);
}

function usedOptionName(line: ProducerCommandLine, current: OptionName, old: OptionName): OptionName {
  return line.has(old) ? old : current;
}

/** The properties for the line reader. */
export function readerProperties(line: ProducerCommandLine, io: CommandContext): Properties {
  const path = line.valueOf('reader-config');
  const properties: Properties = path === undefined ? new Map() : readSettingsFile(path, io);
  properties.set('topic', line.valueOf('topic') ?? '');
  const overrides = parseKeyValues(line.valuesOf(usedOptionName(line, 'reader-property', 'property')));
  for (const [name, value] of overrides) properties.set(name, value);
  return properties;
}

/** Options that set a property. Explicit options take precedence over files and properties; their defaults do not. */
const SETTING_OPTIONS: readonly (readonly [setting: string, option: OptionName, type: 'string' | 'int' | 'long'])[] = [
  ['linger.ms', 'timeout', 'long'],
  ['acks', 'request-required-acks', 'string'],
  ['request.timeout.ms', 'request-timeout-ms', 'int'],
  ['retries', 'message-send-max-retries', 'int'],
  ['retry.backoff.ms', 'retry-backoff-ms', 'long'],
  ['send.buffer.bytes', 'socket-buffer-size', 'int'],
  ['buffer.memory', 'max-memory-bytes', 'long'],
  ['batch.size', 'batch-size', 'int'],
  ['batch.size', 'max-partition-memory-bytes', 'int'],
  ['metadata.max.age.ms', 'metadata-expiry-ms', 'long'],
  ['max.block.ms', 'max-block-ms', 'long'],
];

// The option without a value means gzip.
function codecOf(line: ProducerCommandLine): string {
  if (!line.has('compression-codec')) return 'none';
  const codec = line.valueOf('compression-codec');
  return codec === undefined || codec === '' ? 'gzip' : codec;
}

function userProperties(line: ProducerCommandLine, io: CommandContext): Properties {
  const properties = clientSettings(io);
  const overrides = parseKeyValues(line.valuesOf(usedOptionName(line, 'command-property', 'producer-property')));
  for (const [name, value] of overrides) properties.set(name, value);
  return properties;
}

/** True when the user chose batch.size, by an option, a property or a file. */
export function hasExplicitBatchSize(line: ProducerCommandLine, io: CommandContext): boolean {
  return line.count('batch-size', 'max-partition-memory-bytes') > 0 || userProperties(line, io).has('batch.size');
}

/** Throws JoptError, or Node's error when a file cannot be read. */
export function producerProperties(line: ProducerCommandLine, io: CommandContext): Properties {
  const properties = userProperties(line, io);
  properties.set('bootstrap.servers', line.valueOf('bootstrap-server') ?? '');
  // Kafka's tool ignores `compression.type` in its properties. It is honoured when the command line has ottla's
  // connection options.
  const keepsCodec =
    io.target.options !== undefined && !line.has('compression-codec') && properties.has('compression.type');
  if (!keepsCodec) properties.set('compression.type', codecOf(line));
  if (line.has('compression-codec')) io.target.origins.set('compression.type', '--compression-codec');
  if (!properties.has('client.id')) properties.set('client.id', 'console-producer');
  for (const [setting, option, type] of SETTING_OPTIONS) {
    if (!line.has(option) && properties.has(setting)) continue;
    if (line.has(option)) io.target.origins.set(setting, `--${option}`);
    const number = { string: () => undefined, int: () => line.integerOf(option), long: () => line.longOf(option) };
    const value = number[type]() ?? line.valueOf(option);
    if (value !== undefined) properties.set(setting, String(value));
  }
  return properties;
}
