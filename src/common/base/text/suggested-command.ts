/**
 * Formats the commands that ottla suggests for pasting. A name in them is quoted so that it stays one unchanged
 * argument.
 */
import { canBeShellWord, type Shell, shellWord, userShell } from '../system/shell-word.ts';

/** The options whose values are names that clients choose. */
const NAMING_OPTIONS: ReadonlySet<string> = new Set([
  '--allow-principal',
  '--entity-name',
  '--group',
  '--topic',
  '--transactional-id',
  '--transactionalId',
  '--user-principal',
]);

const NO_COMMAND = '# no command can carry this name';

/** kafka-acls trims its names, and `User:*` stands for every user. */
const UNSAFE_ACL_NAME = /^(?:User:\*)?$|^\s|\s$/;

/**
 * A line to paste into a terminal; a comment when no line can carry one of the names.
 * @param command the start of the line, which is not quoted
 */
export function suggestedCommand(command: string, args: readonly string[], shell: Shell = userShell()): string {
  const isGrant = args.includes('--allow-principal');
  const quotedArgs: string[] = [];
  for (let at = 0; at < args.length; at++) {
    const arg = args[at] as string;
    const name = NAMING_OPTIONS.has(arg) ? args[++at] : undefined;
    if (![arg, name ?? ''].every((text) => canBeShellWord(text, shell))) return NO_COMMAND;
    if (name !== undefined && isGrant && UNSAFE_ACL_NAME.test(name)) return NO_COMMAND;
    // A separate word that begins with a dash would be taken for an option.
    const value = name === undefined ? '' : `${name.startsWith('-') ? '=' : ' '}${shellWord(name, shell)}`;
    quotedArgs.push(shellWord(arg, shell) + value);
  }
  return [command, ...quotedArgs].join(' ');
}
