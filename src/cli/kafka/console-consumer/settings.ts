import { READ_ONLY_SETTING } from '../../../client/read-only.ts';
import type { Random } from '../../../common/base/random.ts';
import type { Properties } from '../../../common/configs/properties.ts';
import type { CommandContext } from '../../framework/context.ts';
import { warn } from '../../framework/warnings.ts';
import { addressOf } from '../admin/admin-session.ts';
import { resourceNameLookup } from '../admin/resource-name-lookup.ts';
import { timeoutOf, userConsumerProperties } from '../console/settings.ts';
import { terseError } from '../output/failures.ts';
import type { CommandLine } from '../parsers/command-line.ts';
import type { CONSOLE_CONSUMER_OPTIONS } from './options.ts';

export type ConsumerCommandLine = CommandLine<typeof CONSOLE_CONSUMER_OPTIONS>;

/** The checked values of the command line. */
export interface ConsumerSettings {
  /** Kafka consumer properties. */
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

const RANDOM_GROUP_ID_BOUND = 100_000;

function checkRequired(line: ConsumerCommandLine, io: CommandContext): void {
  const sources = line.count('topic', 'include');
  if (sources !== 1) {
    const message = 'Exactly one of the following arguments is required: [topic], [include]';
    if (sources > 1) line.reject(message);
    // The list of topics to choose from comes from the broker, so its address is needed first.
    if (!line.has('bootstrap-server')) line.rejectOrPrompt(message, ['bootstrap-server']);
    const names = resourceNameLookup(io, addressOf(line));
    line.rejectOrPrompt(message, ['topic'], names, { allowsCustomValue: true });
  }
  if (line.integerOf('partition') !== undefined) {
    if (!line.has('topic')) line.reject('The topic is required when partition is specified.');
    if (line.has('from-beginning') && line.has('offset')) {
      line.reject('Options from-beginning and offset cannot be specified together.');
    }
  } else if (line.has('offset')) line.reject('The partition is required when offset is specified.');
  line.require('bootstrap-server');
}

// An explicit property takes precedence, but --from-beginning does not allow a different one.
function setOffsetReset(line: ConsumerCommandLine, properties: Properties): void {
  const configured = properties.get('auto.offset.reset');
  const fromBeginning = line.has('from-beginning');
  if (configured === undefined) {
    properties.set('auto.offset.reset', fromBeginning ? 'earliest' : 'latest');
  } else if (fromBeginning && configured !== 'earliest') {
    const both = `--from-beginning and 'auto.offset.reset=${configured}'`;
    throw terseError(`Can't simultaneously specify ${both}, please remove one option`, 'USAGE_ERROR');
  }
}

function consumerProperties(line: ConsumerCommandLine, io: CommandContext): Properties {
  const properties = userConsumerProperties(line, io, 'consumer.config');
  if (properties.has(READ_ONLY_SETTING) && !line.has('group') && properties.delete('group.id'))
    warn(io, 'group.id has no effect, because a read-only profile joins no group');
  const groupId = properties.get('group.id');
  if (groupId !== undefined && line.has('partition'))
    line.reject('Options group and partition cannot be specified together.');
  setOffsetReset(line, properties);
  if (!properties.has('client.id')) properties.set('client.id', 'console-consumer');
  if (line.has('isolation-level') || !properties.has('isolation.level')) {
    io.target.origins.set('isolation.level', '--isolation-level');
    properties.set('isolation.level', line.valueOf('isolation-level') ?? '');
  }
  // A read-only client joins no group.
  if (groupId === undefined && !properties.has(READ_ONLY_SETTING)) properties.set('group.id', randomGroup(io.random));
  // Nobody will use this random group name again, so its offsets need not be committed.
  if (groupId === undefined && !properties.has('enable.auto.commit')) properties.set('enable.auto.commit', 'false');
  return properties;
}

function randomGroup(random: Random): string {
  return `console-consumer-${random.int(RANDOM_GROUP_ID_BOUND)}`;
}

function offsetOf(line: ConsumerCommandLine): number | 'earliest' | 'latest' {
  if (!line.has('offset')) return line.has('from-beginning') ? 'earliest' : 'latest';
  const text = line.valueOf('offset') ?? '';
  const name = text.toLowerCase();
  if (name === 'earliest' || name === 'latest') return name;
  const offset = /^\+?\d{1,19}$/.test(text) ? Number(text) : Number.NaN;
  if (Number.isSafeInteger(offset)) return offset;
  return line.reject(
    `The provided offset value '${text}' is incorrect. Valid values are 'earliest', 'latest', or a non-negative long.`,
  );
}

/** Reads the command line with the same checks as Kafka's tool, in the same order. Throws CommandError, JoptError and file errors. */
export function readSettings(line: ConsumerCommandLine, io: CommandContext): ConsumerSettings {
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
