import type { KafkaClient } from '../../../client/client.ts';
import { exceptionName } from '../../../common/network/errors.ts';
import type { CommandContext } from '../../framework/context.ts';
import { JavaException, javaMessageOf, javaTrace, rootCauseMessage, withoutClassNames } from '../../java/errors.ts';
import { javaFailure, oneLine, printFailure } from '../output/failures.ts';
import type { PlannedOffset } from './csv.ts';

/** Shared by all actions of the consumer, share and streams group tools. */
export interface GroupsContext {
  readonly client: KafkaClient;
  readonly io: CommandContext;
  /** The timeout of each admin call, from `--timeout`. */
  readonly timeoutMs: number;
  /** True for `--output json`. */
  readonly json: boolean;
  /** The offsets of `--from-file` by group, once the file is read. */
  plan?: Map<string, PlannedOffset[]>;
}

/** The text in a column that has no value. */
export const MISSING = '-';

/** Formats a failure like Java's Throwable.toString. */
export function throwableText(error: unknown): string {
  const className = error instanceof JavaException ? error.className : exceptionName(error);
  return `${className}: ${javaMessageOf(error)}`;
}

/** Wraps a failure in a java.lang.RuntimeException. */
export function runtimeException(error: unknown): JavaException {
  return new JavaException('java.lang.RuntimeException', throwableText(error), { cause: error });
}

/** Wraps a failure like the futures of Kafka's admin client do. */
export function futureException(error: unknown): JavaException {
  return new JavaException('java.util.concurrent.ExecutionException', throwableText(error), { cause: error });
}

/**
 * Prints an empty line and `Error: …` on stdout, and the failure with its causes on stderr. A terminal gets a one-line
 * message.
 */
export function printError(io: CommandContext, reason: string, error?: unknown): void {
  const stderr = error === undefined ? '' : `${javaTrace(error, throwableText(error))}\n`;
  const message = oneLine(error === undefined ? withoutClassNames(reason) : rootCauseMessage(error));
  printFailure(io, javaFailure(error, { stdout: `\nError: ${reason}\n`, stderr, reason }, message));
}

/** The length of the longest text of the rows, but at least `minimum`. */
export function columnWidth<T>(minimum: number, rows: readonly T[], textOf: (row: T) => string): number {
  return rows.reduce((width, row) => Math.max(width, textOf(row).length), minimum);
}
