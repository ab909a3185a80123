/** Errors for unknown commands and options, with a "did you mean" suggestion only when there is a close match. */

import { similarName } from '../../common/base/text/closest.ts';
import { hintText, type Message } from '../../common/base/text/hint.ts';
import { findTypographicCharacter } from '../../common/base/text/pasted.ts';
import type { CommandDeclaration } from '../framework/declaration.ts';
import { type CommandError, usageError } from '../framework/error.ts';
import { didYouMean } from './typed-args.ts';

/** Finds the name of which `word` is a prefix or a likely typo. */
export function similarWord(word: string, names: readonly string[]): string | undefined {
  const sortedCharacters = (text: string): string => [...text].sort().join('');
  const isClose = (name: string): boolean =>
    name !== word && word.length > 2 && (name.startsWith(word) || sortedCharacters(name) === sortedCharacters(word));
  return similarName(word, names) ?? names.find(isClose);
}

/** @param args the other arguments, which are added to the command that was meant */
export function hintFor(
  hints: CommandDeclaration['hints'],
  word: string,
  args: readonly string[] = [],
): Message | undefined {
  const hint = Object.entries(hints ?? {}).find(([words]) => words.split(' ').includes(word))?.[1];
  return typeof hint === 'object' && 'meant' in hint ? didYouMean(hint.meant, args) : hint;
}

/**
 * @param path the command before the word, such as `ottla cluster`
 * @param args the other arguments, which are added to a similar command
 */
export function unknownCommand(
  word: string,
  path: string,
  names: readonly string[],
  args: readonly string[],
  hint?: Message,
): CommandError {
  const similar = similarWord(word, names);
  const pasted = findTypographicCharacter(word);
  const list = hintText`For a list, run: [[${path === 'ottla' ? 'ottla help --all' : `${path} --help`}]]`;
  const suggestion = hint ?? (similar ? didYouMean(`${path} ${similar}`, args) : list);
  return usageError(`unknown command ${JSON.stringify(word)}`, pasted === undefined ? suggestion : `It has ${pasted}.`);
}

/** @param flags the long options of the command */
export function unknownOption(flag: string, path: string, flags: readonly string[], hint?: Message): CommandError {
  const similar = similarWord(
    flag.replace(/^-+/, ''),
    flags.map((long) => long.slice(2)),
  );
  const suggestion =
    similar === undefined ? hintText`For a list, run: [[${path} --help]]` : `Did you mean --${similar}?`;
  return usageError(`unknown option ${flag}`, hint ?? suggestion);
}
