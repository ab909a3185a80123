import { formatCount, pluralize } from '../../common/base/text/counts.ts';
import { durationText } from '../../common/base/text/durations.ts';
import { safeLine } from '../../common/base/text/escape.ts';
import { suggestedCommand } from '../../common/base/text/suggested-command.ts';

/** Clients choose the names of groups, members and topics. A name with other characters is quoted, so that it cannot confuse. */
const PLAIN_NAME = /^[\w.:/-]+$/;
const MAX_NAME_LENGTH = 120;
const MAX_LISTED = 5;

/** A name for a message: truncated, and quoted when it has unusual characters. */
export function nameText(name: string): string {
  const short = name.length > MAX_NAME_LENGTH ? `${name.slice(0, MAX_NAME_LENGTH)}…` : name;
  return PLAIN_NAME.test(short) ? short : safeLine(JSON.stringify(short));
}

/** `a, b and c`; of a long list the first items and the number of the others. */
export function formatList<T>(items: readonly T[], textOf: (item: T) => string = String): string {
  const texts = items.slice(0, MAX_LISTED).map(textOf);
  if (items.length > MAX_LISTED) return `${texts.join(', ')} and ${formatCount(items.length - MAX_LISTED)} more`;
  return texts.length < 2 ? texts.join('') : `${texts.slice(0, -1).join(', ')} and ${texts.at(-1)}`;
}

export function agoText(ms: number): string {
  return ms < 1000 ? 'a moment ago' : `${durationText(ms)} ago`;
}

/** `6 times in 5 seconds, the last time 1 second ago` */
export function timesText(
  { count: total, firstMs, lastMs }: { count: number; firstMs: number; lastMs: number },
  nowMs: number,
): string {
  const last = agoText(nowMs - lastMs);
  if (total === 1) return last;
  const period = lastMs - firstMs < 1000 ? '' : ` in ${durationText(lastMs - firstMs)}`;
  return `${pluralize(total, 'time')}${period}, the last time ${last}`;
}

/** The parts of a suggested command that make it reach the cluster. */
export interface CommandPrefix {
  /** The command that runs ottla: `ottla`, or a path to it. */
  readonly command: string;
  /** The address of the brokers. */
  readonly bootstrapServers: string;
  /** More options that each command needs, such as `--command-config client.properties`. */
  readonly options?: readonly string[];
  /** Fewer options with which an `ottla` command reaches the same cluster without the address; undefined when it needs the address. */
  readonly shortOptions?: readonly string[] | undefined;
  /** The principal of these options, such as `User:bob`, when it is known. */
  readonly principal?: string | undefined;
}

/** The options with which a tool reaches the cluster, quoted for a shell. */
export function connectOptions({ bootstrapServers, options = [] }: CommandPrefix): string {
  return suggestedCommand('--bootstrap-server', [bootstrapServers, ...options]);
}

/** A command line to paste. `tool` may include a subcommand, as in `acls create`. */
export function commandLine(prefix: CommandPrefix, ...[tool = '', ...args]: readonly string[]): string {
  const { command, bootstrapServers, options = [], shortOptions } = prefix;
  const target =
    shortOptions && !tool.startsWith('kafka-') ? shortOptions : ['--bootstrap-server', bootstrapServers, ...options];
  return suggestedCommand(command, [...tool.split(' '), ...target, ...args]);
}

/**
 * A command line for a subcommand of `ottla topics` or `ottla groups`. An unusual name is passed as an option, so that
 * it cannot be misparsed.
 */
export function subcommandLine(
  { command, bootstrapServers, options = [], shortOptions }: CommandPrefix,
  noun: 'topic' | 'group',
  subcommand: string,
  name: string,
  ...args: readonly string[]
): string {
  const nameArgs = /^(?:\w[\w.-]*)?$/.test(name) ? [name] : [`--${noun}`, name];
  const target = shortOptions ?? ['-b', bootstrapServers, ...options];
  return suggestedCommand(command, [`${noun}s`, subcommand, ...nameArgs, ...args, ...target]);
}

/** An `ottla consume` command line. A topic name may begin with a dash, like an option. */
export function consumeCommandLine(prefix: CommandPrefix, topic: string, ...options: readonly string[]): string {
  return commandLine(prefix, 'consume', ...(topic.startsWith('-') ? [...options, '--', topic] : [topic, ...options]));
}
