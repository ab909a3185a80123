/** Recognizes Kafka's tools in a command, and what their calls can do. */

import { posix } from 'node:path';
import type { ContainerFiles } from '../container/container-files.ts';

export interface ToolCall {
  readonly name: string;
  readonly args: readonly string[];
}

const TOOL_NAME = /^(?:(?:kafka|connect)-[a-z\d-]+|zookeeper-(?:shell|server-stop))$/;
const READ_ONLY_TOOL = /^kafka-(?:broker-api-versions|get-offsets|log-dirs|dump-log|groups|jmx)$/;
const READ_ONLY_ARG =
  /^(?:--(?:list|describe|help|version|verify|generate|dry-run)|list|describe(?:-producers)?|cluster-id|list-endpoints|find-hanging)$/;
const DESTRUCTIVE_ARG =
  /^(?:--?(?:del|alt|exe|rem|force|reset)|(?:abort|forceTerminateTransaction|unregister|downgrade|disable|format|delete(?:all)?|rmr)$|[\w.]+\.(?:DeleteRecordsCommand|StreamsResetter)$)/;

export const isShell = (program: string): boolean => /(?:^|\/)(?:ba|a|da|z|k)?sh$/.test(program);

/** The tool that a path in any image names. */
export function toolNameOf(program: string): string | undefined {
  return TOOL_NAME.exec(posix.basename(program).replace(/\.(?:sh|bat)$/, ''))?.[0];
}

/** True for a file in a mounted distribution of Kafka, whose scripts would start Java. */
export function isInDistribution(files: ContainerFiles, path: string): boolean {
  return files.find(posix.join(path, '../kafka-run-class.sh'))?.host !== undefined;
}

/** Undefined for a command that needs the interpreter, such as a mounted `kafka-setup.sh`. */
export function toolOfCommand(
  [program = '', ...args]: readonly string[],
  files: ContainerFiles,
  cwd = '/',
): ToolCall | undefined {
  const name = toolNameOf(program);
  const paths = (program.includes('/') ? [cwd] : ['/usr/local/bin', '/usr/bin']).map((each) =>
    posix.resolve(each, program),
  );
  return name === undefined || paths.some((path) => files.find(path) && !isInDistribution(files, path))
    ? undefined
    : { name, args };
}

/** The options of kafka-topics, kafka-configs and kafka-acls that take no value. */
const SWITCH =
  /^--(?:create|alter|delete|list|describe|add|remove|all|force|if-(?:not-)?exists|producer|consumer|cluster|idempotent|exclude-internal|entity-default|disable-rack-aware|topics-with-overrides|\w+-defaults|[\w-]+-partitions)$/;

/**
 * Separates the commands that YAML or an unquoted `command` has put on one line. One begins at a tool with an option, and
 * at `echo`, `sleep` or `cub`, unless that word is the value of an option or the command of `cub`.
 */
export function splitAtTools(words: readonly string[]): string[][] {
  const commands: string[][] = [];
  for (const [i, word] of words.entries()) {
    const previous = words[i - 1] ?? '';
    const isValue = /^(?:--\w[^=]*|cub)$/.test(previous) && !SWITCH.test(previous);
    const isProgram =
      /^(?:echo|sleep|cub)$/.test(word) || (toolNameOf(word) !== undefined && words[i + 1]?.startsWith('-'));
    if (i === 0 || (isProgram && !isValue)) commands.push([]);
    commands.at(-1)?.push(word);
  }
  return commands;
}

/** True for a call that changes nothing. Scripts use such calls to wait for the broker, or to show their result. */
export function isReadOnly({ name, args }: ToolCall): boolean {
  if (name.endsWith('console-consumer')) return !args.some((arg) => /^--group\b|group\.id=/.test(arg));
  // `--topic list` names a topic.
  const isAction = (arg: string, i: number): boolean => arg.startsWith('--') || !args[i - 1]?.startsWith('--');
  return READ_ONLY_TOOL.test(name) || args.some((arg, i) => READ_ONLY_ARG.test(arg) && isAction(arg, i));
}

/** True when a call can delete records, or change what exists. */
export function mayDestroy({ name, args }: ToolCall): boolean {
  return /delete|reset/.test(name) || args.some((arg) => DESTRUCTIVE_ARG.test(arg));
}

/** True for a call that runs until it is interrupted. */
export function isEndless({ name, args }: ToolCall): boolean {
  return (
    /console-(?:share-)?consumer|verifiable/.test(name) &&
    !args.some((arg) => /^--?(?:max-m|timeout|help|version)/.test(arg))
  );
}
