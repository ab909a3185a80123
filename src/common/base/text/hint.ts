/** Messages that suggest commands. A terminal shows each command on a line of its own; logs, pipes and JSON get the plain text. */
import { messageOf } from '../errors.ts';
import { type ErrorCause, KafkaError } from '../kafka-error.ts';
import { safeLine } from './escape.ts';

export interface HintPart {
  readonly text: string;
  readonly isCommand: boolean;
}

/** A text with its commands. `scripts/check-hints.mjs` rejects implicit conversions to a string, which would lose them. */
export class Hint {
  /** No part is empty, and adjacent prose is one part. */
  readonly parts: readonly HintPart[];

  constructor(parts: readonly HintPart[]) {
    const merged: HintPart[] = [];
    for (const part of parts.filter(({ text }) => text !== '')) {
      const continuesProse = !part.isCommand && merged.at(-1)?.isCommand === false;
      merged.push(continuesProse ? { ...part, text: `${merged.pop()?.text}${part.text}` } : part);
    }
    this.parts = merged;
  }

  toString(): string {
    return this.parts.map(({ text }) => text).join('');
  }

  toJSON(): string {
    return this.toString();
  }
}

/** Text for the user. A string has no commands, whatever it contains. */
export type Message = string | Hint;

export function partsOf(message: Message): readonly HintPart[] {
  return typeof message === 'string' ? [{ text: message, isCommand: false }] : message.parts;
}

/** Prose alone stays a string, so an empty message is always `''`. */
export function messageFromParts(parts: readonly HintPart[]): Message {
  const hint = new Hint(parts);
  return hint.parts.some(({ isCommand }) => isCommand) ? hint : hint.toString();
}

/**
 * The tag for a message with commands between `[[` and `]]`, or with other messages in it. Only the brackets of the template count, so
 * a name or a server's message cannot suggest a command. A command follows a colon or starts a line, and ends its sentence.
 */
export function hintText(literals: TemplateStringsArray, ...values: readonly (Message | number | bigint)[]): Message {
  const parts: HintPart[] = [];
  let commandStart = 0;
  for (const [i, literal] of literals.entries()) {
    for (const text of literal.split(/(\[\[|\]\])/)) {
      if (text === '[[') commandStart = parts.length;
      else if (text === ']]') parts.push({ text: new Hint(parts.splice(commandStart)).toString(), isCommand: true });
      else parts.push({ text, isCommand: false });
    }
    const value = values[i] ?? '';
    parts.push(...partsOf(value instanceof Hint ? value : String(value)));
  }
  return messageFromParts(parts);
}

/** Joins the messages that are not empty. */
export function joinMessages(messages: readonly (Message | undefined)[], separator = ''): Message {
  const present = messages.flatMap((message) => message || []);
  return messageFromParts(
    present.flatMap((message, i) => (i === 0 ? [message] : [separator, message])).flatMap(partsOf),
  );
}

/** Keeps one message of each text. A Set would compare hints by identity. */
export function uniqueMessages(messages: readonly Message[]): Message[] {
  return [...new Map(messages.map((message) => [message.toString(), message])).values()];
}

/** Applies a change, such as escaping or indenting, to the prose and to each command. */
export function mapMessage(message: Message, change: (text: string) => string): Message {
  if (typeof message === 'string') return change(message);
  return messageFromParts(message.parts.map((part) => ({ ...part, text: change(part.text) })));
}

/** Like `safeLine`. */
export function safeMessage(message: Message): Message {
  return mapMessage(message, safeLine);
}

/** The property is hidden, because the fields of the library's errors are public. */
const HINTED_MESSAGE = Symbol('hintedMessage');

/** Sets the message of an error: `error.message` is its text, and {@link hintedMessageOf} also has its commands. */
export function withMessage<E extends Error>(error: E, message: Message): E {
  error.message = message.toString();
  return Object.defineProperty(error, HINTED_MESSAGE, { value: message, configurable: true });
}

/** Creates an error of a class that takes only a string. */
export function hintedError<E extends Error>(
  type: new (text: string, options?: ErrorCause) => E,
  message: Message,
  options?: ErrorCause,
): E {
  return withMessage(new type(message.toString(), options), message);
}

export function hintedKafkaError(errorName: string, message: Message, options?: ErrorCause): KafkaError {
  return withMessage(new KafkaError(errorName, message.toString(), options), message);
}

/** Like `messageOf`, with the commands. */
export function hintedMessageOf(thrown: unknown): Message {
  const text = messageOf(thrown);
  const message = thrown instanceof Error && HINTED_MESSAGE in thrown ? thrown[HINTED_MESSAGE] : undefined;
  // `error.message` is writable.
  return message instanceof Hint && message.toString() === text ? message : text;
}
