/**
 * Detects arguments that were probably misparsed, for example because of Unicode dashes or spaces pasted from a web
 * page. Such an argument may specify a broker or directory, so the command must not fall back to a default. Messages
 * never include option values, which may be passwords.
 */
import { asTyped, isAscii, pastedCharacterIn } from '../../../base/text/pasted.ts';

export interface ReadLine {
  readonly words: readonly string[];
  /** The arguments that the parser did not consume. */
  readonly leftOver: readonly string[];
  /** The options of the command that the parser has not found, without their dashes. */
  readonly absentOptions: readonly string[];
}

/** The options that choose the broker, the cluster or the directory of a command. */
const TARGET_OPTION = /^(?:bootstrap-\w+|broker-list|command-config|profile|data-dir|file|project-\w+)$/;
const PLAIN_OPTION = /^--?[a-zA-Z][\w.-]*$/;

export function looksLikeAddress(word: string): boolean {
  return /^\S+:\d+\/?$|^\w+:\/\//.test(asTyped(word).trim());
}

/** True for an argument that would be an option if its pasted Unicode characters were ASCII. */
export function isPastedOption(word: string): boolean {
  return !word.startsWith('-') && !isAscii(word) && asTyped(word).trimStart().startsWith('-');
}

/** The name of the option that an argument, or a part of it, looks like. */
function optionNameOf(part: string): string | undefined {
  return /^["']?-{1,3}([a-zA-Z][\w.-]*)(?:["'=]|$)/.exec(part)?.[1];
}

/** The option names in an argument. An invisible character may be inside a name, or in place of a space. */
function optionsInside(word: string): string[] {
  const parts = [asTyped(word), asTyped(word, ' ')].flatMap((text) => text.split(/\s+/));
  return parts.flatMap((part) => optionNameOf(part) ?? []);
}

function placeOf(words: readonly string[], at: number): string {
  const [word = '', before = ''] = [words[at], words[at - 1]];
  const [first = ''] = word.trimStart().split(/[=\s\u200b]/);
  const isValue = PLAIN_OPTION.test(before) && optionNameOf(asTyped(first)) === undefined;
  return isValue ? `the word after ${before}` : JSON.stringify(first.replace(/[^ -~]/g, (c) => asTyped(c) && c));
}

function aboutCharacter(words: readonly string[], at: number, option?: string): string | undefined {
  const character = pastedCharacterIn(words[at] ?? '');
  if (character === undefined) return undefined;
  const remedy = option === undefined ? 'type it again' : `type ${option.length === 1 ? '-' : '--'}${option} again`;
  return `${placeOf(words, at)} has ${character}; ${remedy}`;
}

/** Describes the first argument with a pasted Unicode character where no value would have one. */
export function pastedWordIn(words: readonly string[]): string | undefined {
  for (const [at, word] of words.entries()) {
    if (isAscii(word)) continue;
    const [name = ''] = word.split('=');
    const [option] = isAscii(name) ? [] : optionsInside(name);
    // Non-Latin text and emoji contain such characters legitimately, as does a value with a dash inside.
    const isPlain = isAscii(asTyped(word));
    const isFramed = /^[^ -~]|[^ -~]$|=[^ -~]/.test(word);
    if (option !== undefined || (isPlain && (isFramed || asTyped(word, ' ').includes(' -'))))
      return aboutCharacter(words, at, option);
  }
  return undefined;
}

function hiddenOptionIn({ words, leftOver, absentOptions }: ReadLine): string | undefined {
  for (const [at, word] of words.entries()) {
    const absent = optionsInside(word).filter((name) => absentOptions.includes(name));
    const pasted = absent[0] === undefined ? undefined : aboutCharacter(words, at, absent[0]);
    if (pasted !== undefined) return pasted;
    const [swallowed] = absent.filter((name) => word === `--${name}` || word.startsWith(`--${name}=`));
    // A value may look like an option, as in `--grep --exit`. That matters only for a target option, or if arguments
    // remain unconsumed.
    const matters = swallowed !== undefined && (TARGET_OPTION.test(swallowed) || leftOver.length > 0);
    if (matters && PLAIN_OPTION.test(words[at - 1] ?? ''))
      return `${words[at - 1]} lacks its value, and has taken --${swallowed} for it`;
    // A value may mention other options, as the text for --grep does.
    const target = absent.find((name) => TARGET_OPTION.test(name));
    if (target !== undefined) return `--${target} is not read as an option; check the spaces and quotes around it`;
  }
  return undefined;
}

function leftOverIn({ words, leftOver }: ReadLine): string | undefined {
  // An empty argument comes from an unset variable, and specifies nothing.
  const strays = leftOver.filter((word) => word !== '');
  const word = strays.find((stray) => pastedCharacterIn(stray)) ?? strays.find(looksLikeAddress) ?? strays[0];
  if (word === undefined) return undefined;
  const shown = JSON.stringify(word.replace(/(=|\/\/(?=.*@)).*/s, '$1...'));
  const hint = looksLikeAddress(word) ? '; the address of a broker follows --bootstrap-server' : '';
  return aboutCharacter(words, words.indexOf(word), optionsInside(word)[0]) ?? `${shown} belongs to no option${hint}`;
}

/** Describes the argument that makes it unsafe to use a default broker or directory, if any. */
export function strayWordIn(line: ReadLine): string | undefined {
  return hiddenOptionIn(line) ?? leftOverIn(line);
}

/** The usage error for a result of `findStrayArg`. */
export function strayWordMessage(strayWord: string): string {
  return `${strayWord}. Nothing was done, because the command might have acted on the wrong broker or data`;
}
