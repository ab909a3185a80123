/** The forms that ottla cannot run exactly. Each ends the script. The list in the manual is generated from this table. */
import { ScriptError } from '../host.ts';
import { HOOK_PATH } from './prelude.ts';
import { command, type SimpleCommand } from './tree.ts';

const OUTSIDE = 'run that program outside, and pipe it into `ottla compose exec -T`';

export const REJECTED_FORMS = {
  option: ['an unknown or invalid option of a text tool', `use the options of POSIX, or ${OUTSIDE}`],
  regex: ['an invalid regular expression, or one with `[.x.]` or `[=x=]`', 'write it in the syntax of POSIX'],
  reference: [
    'a back-reference to a group that may not have matched, as in `(a)?\\1`',
    'write one alternative for each case',
  ],
  perl: ['`grep -P` with possessive, atomic, recursive or conditional parts', 'use `grep -E` or `sed -E`'],
  sed: ['a `sed` script that is invalid, or has `e`, `R` or `W`', 'use a `while read` loop'],
  awk: [
    'an `awk` program that is invalid, or has extensions of gawk such as `asort`, `switch` or `PROCINFO`',
    'write it in the syntax of POSIX, and pipe it into `sort`',
  ],
  jq: ['`jq` with modules, `input_filename` or `input_line_number`', 'write one filter, and pass values with `--arg`'],
  format: ['an unknown conversion in a format of `printf`, `seq` or `date`', 'use `%s`, `%d`, `%f`, `%F` or `%T`'],
  date: [
    'a date with a weekday alone or an unusual notation',
    'write `2026-01-02 10:30:00`, `@SECONDS` or `2 hours ago`',
  ],
  zone: [
    'a `TZ` that is no name of a zone, or `%Z` of `printf` and `awk` for a zone without a common abbreviation',
    'write `TZ=Europe/Berlin`, and `%z`',
  ],
  arithmetic: ['an error in `$((…))`, such as a division by 0', 'check the operands first; they must be integers'],
  integer: ['a value above 2^53 in a variable of `declare -i`', 'leave out `-i`, and assign `$((…))`'],
  braces: [
    'a list in braces right after `$NAME`, or in an argument `NAME=…`',
    `write \`\${NAME}{a,b}\`, or quote the braces`,
  ],
  replacement: [`an unquoted \`&\` in \`\${NAME/pattern/text}\``, 'quote the `&`, or use `sed`'],
  bytes: [
    '`s///g` or `gsub` that inserts text between all characters of text that is not ASCII',
    'write a pattern that cannot be empty',
  ],
  declaration: ['an array after another variable in one declaration', 'declare each array by itself'],
  redirection: [
    'assignments such as `$((i++))` both in the arguments and in a redirection of one program',
    'assign before the command',
  ],
  input: [
    'a second reader after a program that may stop early, as in `| { head -1; cat; }`',
    'take the first lines with `read`, or give each command its own input',
  ],
  exec: ['a pipe after an `exec < FILE` that is inside a block, a function or `eval`', 'write `{ …; } < FILE`'],
  syntax: [
    'nested quotes and `$(…)` that its parser misreads, or some signs in a here-document with an unusual or missing end',
    'move the inner commands into a function, or end the here-document with a line `EOF`',
  ],
  limit: ['a script beyond its limits', OUTSIDE],
} as const satisfies Record<string, readonly [form: string, alternative: string]>;

export type RejectedForm = keyof typeof REJECTED_FORMS;

/** The most rounds of a loop, and numbers of a range. */
export const MAX_ROUNDS = 1_000_000;

/** @param found the part of the script, or the limit */
export function describeForm(name: RejectedForm, found: string): string {
  const [form, alternative] = REJECTED_FORMS[name].map((text) => text.replaceAll('`', ''));
  return `${form} (${found}); ${alternative}`;
}

export class Rejection extends ScriptError {}

export function reject(name: RejectedForm, found: string): never {
  throw new Rejection(`ottla's bash does not support ${describeForm(name, found)}`);
}

/** The command that rejects a form when the script reaches it. */
export const rejection = (name: RejectedForm, found: string): SimpleCommand =>
  command(HOOK_PATH, 'unsupported', describeForm(name, found));
