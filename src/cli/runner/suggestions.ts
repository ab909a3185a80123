/** Errors for unknown commands and options. `cli/suggestions` finds the command that was meant. */

import { hintText, joinMessages, type Message } from '../../common/base/text/hint.ts';
import { findTypographicCharacter } from '../../common/base/text/pasted.ts';
import type { CommandContext } from '../framework/context.ts';
import type { CommandDeclaration } from '../framework/declaration.ts';
import { type CommandError, usageError } from '../framework/error.ts';

export function hintFor(hints: CommandDeclaration['hints'], word: string): Message | undefined {
  return Object.entries(hints ?? {}).find(([words]) => words.split(' ').includes(word))?.[1];
}

/** @param path the command that lacks the word, such as `ottla cluster` */
export function noMatchHint(path: string): Message {
  return hintText`Nothing similar was found. For a list, run: [[${path === 'ottla' ? 'ottla help --all' : `${path} --help`}]]`;
}

/** @param hint the declared hint, which replaces the search */
export function unknownCommand(word: string, path: string, hint?: Message): CommandError {
  const pasted = findTypographicCharacter(word);
  return unknownWord(`unknown command ${JSON.stringify(word)}`, word, path, pasted ? `It has ${pasted}.` : hint);
}

export function unknownOption(flag: string, path: string, hint?: Message): CommandError {
  return unknownWord(`unknown option ${flag}`, flag, path, hint);
}

function unknownWord(message: string, word: string, path: string, hint: Message | undefined): CommandError {
  return usageError(message, hint ?? noMatchHint(path)).with(hint === undefined ? { unknownWord: word } : {});
}

/** Replaces the hint of an error about an unknown word with the nearest command, if there is one. */
export async function withNearestCommand(error: CommandError, io: CommandContext): Promise<CommandError> {
  const { unknownWord: word } = error.details;
  if (word === undefined || io.args === undefined) return error;
  const nearest = await io.commands.nearest([...io.name.split(' ').slice(1), ...io.args], word, io);
  if (nearest === undefined) return error;
  const { line, droppedFlags } = nearest;
  const omission = droppedFlags.length === 0 ? undefined : `Nothing similar to ${droppedFlags.join(' or ')} was found.`;
  // The hint for an unknown instance lists those that exist.
  const list = error.code === 'NOT_FOUND' ? error.details.hint : undefined;
  return error.with({
    hint: joinMessages([list, joinMessages([omission, hintText`Did you mean: [[${line}]]`], ' ')], '\n'),
  });
}
