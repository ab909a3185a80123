/** Carries the arguments of a mistaken command line over to a suggested command. */
import { safeLine } from '../../common/base/text/escape.ts';
import { isSecretProperty, maskSecrets } from '../../common/base/text/secret-names.ts';
import { suggestedCommand } from '../../common/base/text/suggested-command.ts';
import type { CommandContext } from '../framework/context.ts';

const HIDDEN = 'VALUE';
const CLIENT_PROPERTY = /^(?:-X|--command-property)$/;
const ADDRESS_PROPERTY = /^(?:brokers|bootstrap\.servers)=[^@]*$/;
const SECRET_OPTION = /^--(?:hmac|token|pw)$/;
const USER_WORD = /^(?:login|passwd|useradd|(?:add|create|new)?-?users?)$/;
/** As in `-Xname=secret`, `--token=secret`, `--user=alice:secret` and `alice:secret@host`. */
const SECRET_AFTER_PREFIX = /^(-X[\w.]+=|--(?:hmac|token|pw)=|--user=[^:=]*[:=]|[\w.-]+:(?=[^/].*@)).*/s;

/** The command's arguments without the first occurrence of each word. */
export function argsWithout({ args = [] }: CommandContext, ...words: string[]): string[] {
  return args.filter((arg, i) => !words.includes(arg) || args.indexOf(arg) < i);
}

/** Replaces each argument, or the part of it, that may be a password. */
export function withoutSecrets(args: readonly string[]): string[] {
  const isAboutUsers = args.some((arg) => USER_WORD.test(arg)) && !args.some((arg) => /^topics?$/.test(arg));
  return args.map((arg, i) => {
    const [previous = '', beforeThat] = [args[i - 1], args[i - 2]];
    const isAfterSecretName =
      SECRET_OPTION.test(previous) || (previous !== 'passwd' && isSecretProperty(previous.replace(/=$/, '')));
    // As in `--user alice secret`.
    if (isAfterSecretName || (beforeThat === '--user' && !arg.startsWith('-'))) return HIDDEN;
    const isProperty = CLIENT_PROPERTY.test(previous) && !ADDRESS_PROPERTY.test(arg);
    const mayBeUser = /^(?:--user|-u)$/.test(previous) || (isAboutUsers && !previous.startsWith('-'));
    const masked = maskSecrets(arg, HIDDEN).replace(SECRET_AFTER_PREFIX, `$1${HIDDEN}`);
    return isProperty || mayBeUser ? masked.replace(/^(\w[\w.-]*[:=]).*/s, `$1${HIDDEN}`) : masked;
  });
}

/** @param command the words after `ottla` */
export function withTypedArgs(command: string, args: readonly string[]): string {
  return safeLine(suggestedCommand('ottla', [...command.split(' '), ...withoutSecrets(args)]));
}
