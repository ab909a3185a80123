import { messageOf } from '../../common/base/errors.ts';
import { KafkaError } from '../../common/base/kafka-error.ts';
import { TextError } from '../../common/base/text/decode.ts';
import { safeLine } from '../../common/base/text/escape.ts';
import { Hint, hintedMessageOf, type Message, safeMessage } from '../../common/base/text/hint.ts';
import { exceptionName, hasReason } from '../../common/network/errors.ts';
import { fileErrorMessage } from '../framework/file-errors.ts';

/**
 * An expected failure that Kafka's tools print with the name of a Java class, such as `java.lang.IllegalArgumentException: The
 * partitions must be greater than 0`. Scripts look for these class names in the output.
 */
export class JavaException extends Error {
  /** The full class name. */
  readonly className: string;

  constructor(className: string, message: string, options?: ErrorOptions) {
    super(message, options);
    this.name = 'JavaException';
    this.className = className;
  }
}

export function illegalArgument(message: string): JavaException {
  return new JavaException('java.lang.IllegalArgumentException', message);
}

/** @param friendlyMessage replaces Kafka's message at a terminal */
export function adminCommandFailed(message: string, friendlyMessage?: string): JavaException {
  const options = friendlyMessage === undefined ? {} : { cause: new Error(friendlyMessage) };
  return new JavaException('org.apache.kafka.tools.AdminCommandFailedException', message, options);
}

/** The exception that Java's Integer.parseInt throws for `text`. */
export function numberFormatException(text: string): JavaException {
  return new JavaException('java.lang.NumberFormatException', `For input string: "${text}"`);
}

/** Throws like Java's Integer.parseInt when the text is not an integer. */
export function parseInteger(text: string): number {
  if (!/^[+-]?\d+$/.test(text)) throw numberFormatException(text);
  return Number(text);
}

const CLASS_BY_NODE_CODE: Readonly<Record<string, string>> = {
  ENOENT: 'java.nio.file.NoSuchFileException',
  EACCES: 'java.nio.file.AccessDeniedException',
  EISDIR: 'java.io.IOException',
};

interface NodeError extends Error {
  readonly code: string;
  readonly path?: string;
}

function isNodeError(error: unknown): error is NodeError {
  return error instanceof Error && 'code' in error && typeof error.code === 'string';
}

/** The Java class that Kafka's tools would name for a thrown value. */
export function javaClassOf(error: unknown): string {
  if (error instanceof JavaException) return error.className;
  if (error instanceof KafkaError) return exceptionName(error);
  if (error instanceof TextError) {
    if (error.problem === 'malformed') return 'java.lang.IllegalArgumentException';
    return isNodeError(error.cause) ? javaClassOf(error.cause) : 'java.io.IOException';
  }
  if (isNodeError(error)) return CLASS_BY_NODE_CODE[error.code] ?? 'java.io.IOException';
  return 'java.lang.RuntimeException';
}

/** The message that Kafka's tools would print for a thrown value: the error's own text, or the path of a file. */
export function javaMessageOf(error: unknown): string {
  if (error instanceof TextError && error.problem === 'directory') return 'Is a directory';
  if (error instanceof TextError && isNodeError(error.cause) && error.cause.code in CLASS_BY_NODE_CODE)
    return error.source;
  if (isNodeError(error) && error.path !== undefined) {
    if (error.code === 'EISDIR') return 'Is a directory';
    return error.path;
  }
  return messageOf(error);
}

/** A message for a terminal: without the Java class names that begin its lines, and without repeated lines. */
export function withoutClassNames(text: string): string {
  const lines = text.split('\n').map((line) => line.replace(/^(?:(?:[a-z]\w*\.)+[A-Z][\w$]*(?:: |$))+/, '').trim());
  return [...new Set(lines.filter((line) => line !== ''))].join('\n');
}

/** The message of the innermost cause, without Java class names, for a terminal. */
export function rootCauseMessage(error: unknown): Message {
  if (error instanceof JavaException && error.cause !== undefined) return rootCauseMessage(error.cause);
  const message = hintedMessageOf(error);
  // A hint is ottla's own text, which has no class names.
  if (message instanceof Hint) return error instanceof KafkaError ? safeMessage(message) : message;
  return (
    fileErrorMessage(error) ??
    withoutClassNames(error instanceof KafkaError ? safeLine(error.message) : javaMessageOf(error))
  );
}

/** Formats an error like Java's Throwable.toString: `class: message`. This is the first line of a stack trace. */
export function javaToString(error: unknown): string {
  const message = javaMessageOf(error);
  return message === '' ? javaClassOf(error) : `${javaClassOf(error)}: ${message}`;
}

/** Formats an error and its causes like a Java stack trace, but without the lines of the stack. */
export function javaTrace(error: unknown, firstLine = javaToString(error)): string {
  const texts = [firstLine];
  for (let cause = causeOf(error); cause !== undefined; cause = causeOf(cause)) {
    const text = javaToString(cause);
    // Skips a cause that repeats the previous text or that the first line already names.
    if (text !== texts.at(-1) && !texts[0]?.includes(`Caused by: ${text}`)) texts.push(text);
  }
  return texts.join('\nCaused by: ');
}

/** The cause of an error, if Java would have it too. Node's own errors are left out. */
function causeOf(error: unknown): unknown {
  const cause = error instanceof Error ? error.cause : undefined;
  return cause instanceof JavaException || cause instanceof KafkaError ? cause : undefined;
}

/** Converts a failure to create a client to the error that Kafka throws: errors from the constructor are wrapped. */
export function constructionFailure(client: 'producer' | 'consumer' | 'share consumer', error: unknown): unknown {
  if (!hasReason(error, 'found-by-constructor')) return error;
  const name = client === 'share consumer' ? 'Kafka share consumer' : `kafka ${client}`;
  const text = `Failed to construct ${name}\nCaused by: ${exceptionName(error)}: ${error.message}`;
  return new JavaException('org.apache.kafka.common.KafkaException', text, { cause: error });
}

/** Wraps an error in a `java.util.concurrent.ExecutionException`, like the futures of Kafka's admin client do. */
export function executionException(error: unknown): JavaException {
  return new JavaException('java.util.concurrent.ExecutionException', javaToString(error), { cause: error });
}
