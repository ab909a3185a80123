/** `scripts/check-hints.mjs` must reject exactly the marked lines. It relies on an unstable API of TypeScript. */
import { hintText, type Message } from '../../src/common/base/text/hint.ts';

export function misuses(message: Message, messages: readonly Message[], text: string): unknown[] {
  let appended = text;
  appended += message; // rejected
  return [
    appended,
    `${message}.`, // rejected
    text + message, // rejected
    String(message), // rejected
    messages.join(' '), // rejected
    messages.includes(message), // rejected
    new Set(messages), // rejected
    new Set([text, message]), // rejected
    hintText`${message}.`,
    `${message.toString()}.`,
    [text].join(' '),
  ];
}
