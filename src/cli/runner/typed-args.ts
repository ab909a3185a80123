/** Carries the arguments of a mistaken command line over to the suggested command. */
import { safeLine } from '../../common/base/text/escape.ts';
import { hintText, type Message } from '../../common/base/text/hint.ts';
import { isSecretProperty, maskSecrets } from '../../common/base/text/secret-names.ts';
import { suggestedCommand } from '../../common/base/text/suggested-command.ts';
import type { CommandContext } from '../framework/context.ts';

const HIDDEN = 'VALUE';
const SWITCH = /^-(?:[deyJ]|-(?:json|yes|exit|detach|from-beginning))$/;
/** The value of any other option may be a password. */
const PUBLIC_OPTION =
  /^-(?:[bcgnort]|-(?:bootstrap-server|brokers?|profile|command-config|connect-to|name|data-dir|host|port|topic|group|partitions?|replication-factor|config|override|seed|output|from|to))=?$/;

/** The command's arguments without the first occurrence of each word. */
export function argsWithout({ args = [] }: CommandContext, ...words: string[]): string[] {
  return args.filter((arg, i) => !words.includes(arg) || args.indexOf(arg) < i);
}

/** No option is left out, because it may name another cluster: a copied line must rather fail than act on the default one. */
function splitArgs(command: string, args: readonly string[]) {
  const isUsers = command.startsWith('users');
  const names: string[] = [];
  const options: string[] = [];
  let flag = '';
  for (const [i, arg] of args.entries()) {
    const isSecret = isSecretProperty(/^([^=]*)=?$/.exec(args[i - 1] ?? '')?.[1] ?? '');
    const prefix = isSecret && flag ? '' : (/^--[\w.-]*=?|^-\w/.exec(arg)?.[0] ?? '');
    const value = arg.slice(prefix.length);
    if (prefix) flag = SWITCH.test(arg) ? '' : prefix;
    const isName = flag ? /^(?:-t|--topic=?)$/.test(flag) && /^topics \w+ NAME/.test(command) : !prefix;
    const isPublic = flag
      ? PUBLIC_OPTION.test(flag) || (flag === '-p' && !isUsers && /^\d+$/.test(value))
      : !/^[\w.-]+:/.test(value) && !(isUsers && (names.length > 0 || value.includes('=')));
    const key = flag === '-X' ? (/^[a-z]+\.[a-z.]+=/.exec(value)?.[0] ?? '') : '';
    const shown = value && (isPublic && !isSecret && !value.includes('@') ? maskSecrets(value, HIDDEN) : key + HIDDEN);
    if (!isName) options.push(prefix + shown);
    else if (value) names.push(shown);
    // The words after a hidden value stay hidden, as in `--user alice secret`.
    if (value && isPublic) flag = '';
  }
  return { names, options };
}

/** @param command the words after `ottla`. Names replace its placeholders, and typed options replace its own. */
export function withTypedArgs(command: string, args: readonly string[]): string {
  const { names, options } = splitArgs(command, args);
  const isTyped = (word = ''): boolean => word.startsWith('-') && options.some((arg) => arg.split('=')[0] === word);
  const words = command.split(' ').filter((word, i, all) => !isTyped(word) && !isTyped(all[i - 1]));
  for (const placeholder of ['NAME', 'TOPIC', 'ID', 'SUBJECT', 'FILE', 'NAME=VALUE', 'CONFIG=VALUE'])
    if (words.includes(placeholder)) words[words.indexOf(placeholder)] = names.shift() ?? placeholder;
  const text = command === 'produce' ? names.splice(1).join(' ') : '';
  const line = suggestedCommand('ottla', [...words, ...names, ...options]);
  return safeLine(text ? `${suggestedCommand('echo', [text])} | ${line}` : line);
}

export function didYouMean(command: string, args: readonly string[]): Message {
  return hintText`Did you mean: [[${withTypedArgs(command.replace(/^ottla /, ''), args)}]]`;
}
