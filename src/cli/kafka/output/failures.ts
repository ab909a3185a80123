/** The errors of Kafka's tools. Each has a message for a terminal, and Kafka's exact text for scripts. */

import { KafkaError } from '../../../common/base/kafka-error.ts';
import { safeLine } from '../../../common/base/text/escape.ts';
import { type Message, mapMessage } from '../../../common/base/text/hint.ts';
import { hasReason } from '../../../common/network/errors.ts';
import type { CommandContext } from '../../framework/context.ts';
import { CommandError, type ErrorCode, type KafkaToolOutput } from '../../framework/error.ts';
import { fileErrorMessage } from '../../framework/file-errors.ts';
import { printError } from '../../framework/render.ts';
import { javaClassOf, javaMessageOf, javaTrace, rootCauseMessage } from '../../java/errors.ts';

function codeOf(error: unknown): ErrorCode {
  if (error instanceof CommandError) return error.code;
  if (hasReason(error, 'other-cluster')) return 'INVALID_TARGET';
  if (error instanceof KafkaError) return error.errorName as ErrorCode;
  if (fileErrorMessage(error) !== undefined) return 'FILE_ERROR';
  if (javaClassOf(error).startsWith('joptsimple.')) return 'USAGE_ERROR';
  return error instanceof Error && error.cause !== undefined ? codeOf(error.cause) : 'FAILED';
}

/** Wraps a thrown value with the output that Kafka's tool prints for it. A CommandError is returned unchanged. */
export function javaFailure(error: unknown, kafka: KafkaToolOutput, message = rootCauseMessage(error)): CommandError {
  return error instanceof CommandError ? error : new CommandError(codeOf(error), message, { kafka });
}

/** An error for which Kafka's tool prints only `text`, on stderr. */
export function terseError(text: string, code: ErrorCode = 'FAILED', message = text): CommandError {
  return new CommandError(code, message, { kafka: { stderr: `${text}\n` } });
}

/** The usual format: the message, the first line of the stack trace and an empty line. */
export function errorWithStackTrace(error: unknown, message?: Message): CommandError {
  return javaFailure(error, { stderr: `${javaMessageOf(error)}\n${javaTrace(error)}\n\n` }, message);
}

/** The format of the JVM for an uncaught exception. */
export function uncaughtException(error: unknown): CommandError {
  const reason = javaTrace(error);
  return javaFailure(error, { stderr: `Exception in thread "main" ${reason}\n`, reason });
}

/** Keeps a message on one line, even if it contains untrusted names. */
export function oneLine(message: Message): Message {
  return mapMessage(message, (text) => safeLine(text.replaceAll('\n at [Source', ' at [Source')));
}

/** Prints a fatal or non-fatal error. The first one becomes the tool's JSON error. Returns its exit code. */
export function printFailure(io: CommandContext, error: CommandError): number {
  if (io.tool !== undefined) io.tool.failure ??= error;
  return printError(io, error);
}

/** Prints a problem that only a terminal gets. */
export function printProblem(io: CommandContext, message: Message): void {
  printError(io, new CommandError('FAILED', oneLine(message)));
}
