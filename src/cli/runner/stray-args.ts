/**
 * Detects arguments that were probably misparsed, for example because of Unicode dashes or spaces pasted from a web
 * page. Such an argument may specify a broker or directory, so the command must not fall back to a default. Messages
 * never include option values, which may be passwords.
 */
import { findTypographicCharacter, isAscii, normalizeTypography } from '../../common/base/text/pasted.ts';

export interface ParsedCommandLine {
  readonly args: readonly string[];
  /** The arguments that the parser did not consume. */
  readonly unconsumed: readonly string[];
  /** The options of the command that the parser has not found, without their dashes. */
  readonly absentOptions: readonly string[];
}

/** The options that choose the broker, the cluster or the directory of a command. */
const TARGET_OPTION = /^(?:bootstrap-\w+|broker-list|command-config|profile|data-dir|file|project-\w+)$/;
const PLAIN_OPTION = /^--?[a-zA-Z][\w.-]*$/;

export function looksLikeAddress(arg: string): boolean {
  return /^\S+:\d+\/?$|^\w+:\/\//.test(normalizeTypography(arg).trim());
}

/** True for an argument that would be an option if its pasted Unicode characters were ASCII. */
export function isUnicodeMangledOption(arg: string): boolean {
  return !arg.startsWith('-') && !isAscii(arg) && normalizeTypography(arg).trimStart().startsWith('-');
}

/** The name of the option that an argument, or a part of it, looks like. */
function optionNameOf(part: string): string | undefined {
  return /^["']?-{1,3}([a-zA-Z][\w.-]*)(?:["'=]|$)/.exec(part)?.[1];
}

/** The option names in an argument. An invisible character may be inside a name, or in place of a space. */
function optionsInside(arg: string): string[] {
  const parts = [normalizeTypography(arg), normalizeTypography(arg, ' ')].flatMap((text) => text.split(/\s+/));
  return parts.flatMap((part) => optionNameOf(part) ?? []);
}

function describeArg(args: readonly string[], index: number): string {
  const [arg = '', previous = ''] = [args[index], args[index - 1]];
  const [first = ''] = arg.trimStart().split(/[=\s\u200b]/);
  const isValue = PLAIN_OPTION.test(previous) && optionNameOf(normalizeTypography(first)) === undefined;
  return isValue
    ? `the word after ${previous}`
    : JSON.stringify(first.replace(/[^ -~]/g, (c) => normalizeTypography(c) && c));
}

function describePastedCharacter(args: readonly string[], index: number, option?: string): string | undefined {
  const character = findTypographicCharacter(args[index] ?? '');
  if (character === undefined) return undefined;
  const hint = option === undefined ? 'type it again' : `type ${option.length === 1 ? '-' : '--'}${option} again`;
  return `${describeArg(args, index)} has ${character}; ${hint}`;
}

/** Describes the first argument with a pasted Unicode character where no value would have one. */
export function findUnicodeMangledArg(args: readonly string[]): string | undefined {
  for (const [index, arg] of args.entries()) {
    if (isAscii(arg)) continue;
    const [name = ''] = arg.split('=');
    const [option] = isAscii(name) ? [] : optionsInside(name);
    // Non-Latin text and emoji contain such characters legitimately, as does a value with a dash inside.
    const isPlain = isAscii(normalizeTypography(arg));
    const hasNonAsciiEdge = /^[^ -~]|[^ -~]$|=[^ -~]/.test(arg);
    if (option !== undefined || (isPlain && (hasNonAsciiEdge || normalizeTypography(arg, ' ').includes(' -'))))
      return describePastedCharacter(args, index, option);
  }
  return undefined;
}

function findUnparsedOption({ args, unconsumed, absentOptions }: ParsedCommandLine): string | undefined {
  for (const [index, arg] of args.entries()) {
    const absent = optionsInside(arg).filter((name) => absentOptions.includes(name));
    const pasted = absent[0] === undefined ? undefined : describePastedCharacter(args, index, absent[0]);
    if (pasted !== undefined) return pasted;
    const [swallowed] = absent.filter((name) => arg === `--${name}` || arg.startsWith(`--${name}=`));
    // A value may look like an option, as in `--grep --exit`. That matters only for a target option, or if arguments
    // remain unconsumed.
    const matters = swallowed !== undefined && (TARGET_OPTION.test(swallowed) || unconsumed.length > 0);
    if (matters && PLAIN_OPTION.test(args[index - 1] ?? ''))
      return `${args[index - 1]} lacks its value, and has taken --${swallowed} for it`;
    // A value may mention other options, as the text for --grep does.
    const target = absent.find((name) => TARGET_OPTION.test(name));
    if (target !== undefined) return `--${target} is not read as an option; check the spaces and quotes around it`;
  }
  return undefined;
}

function findUnconsumedArg({ args, unconsumed }: ParsedCommandLine): string | undefined {
  // An empty argument comes from an unset variable, and specifies nothing.
  const strays = unconsumed.filter((arg) => arg !== '');
  const arg = strays.find((stray) => findTypographicCharacter(stray)) ?? strays.find(looksLikeAddress) ?? strays[0];
  if (arg === undefined) return undefined;
  const redacted = JSON.stringify(arg.replace(/(=|\/\/(?=.*@)).*/s, '$1...'));
  const hint = looksLikeAddress(arg) ? '; the address of a broker follows --bootstrap-server' : '';
  return (
    describePastedCharacter(args, args.indexOf(arg), optionsInside(arg)[0]) ?? `${redacted} belongs to no option${hint}`
  );
}

/** Describes the argument that makes it unsafe to use a default broker or directory, if any. */
export function findStrayArg(line: ParsedCommandLine): string | undefined {
  return findUnparsedOption(line) ?? findUnconsumedArg(line);
}

/** The usage error for a result of `findStrayArg`. */
export function strayArgMessage(problem: string): string {
  return `${problem}. Nothing was done, because the command might have acted on the wrong broker or data`;
}
