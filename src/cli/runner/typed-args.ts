/** Carries the arguments of a mistaken command line over to a suggested command. */
import { safeLine } from '../../common/base/text/escape.ts';
import { isSecretProperty, maskSecrets } from '../../common/base/text/secret-names.ts';
import { suggestedCommand } from '../../common/base/text/suggested-command.ts';
import type { CommandContext } from '../framework/context.ts';

const HIDDEN = 'VALUE';
const CLIENT_PROPERTY = /^(?:-X|--command-property)$/;

/** The command's arguments without the first occurrence of each word. */
export function argsWithout({ args = [] }: CommandContext, ...words: string[]): string[] {
  return args.filter((arg, i) => !words.includes(arg) || args.indexOf(arg) < i);
}

/** Replaces each argument, or the part of it, that may be a password. */
export function withoutSecrets(args: readonly string[]): string[] {
  const hasUser = args.some((arg) => /^(?:-u$|login$|passwd$|[a-z-]*user)/.test(arg));
  return args.map((arg, i) => {
    const [previous = '', beforeThat] = [args[i - 1], args[i - 2]];
    const isAfterSecretName =
      (isSecretProperty(previous.replace(/=$/, '')) && previous !== 'passwd') || /^--(?:hmac|token|pw)$/.test(previous);
    const isAfterUser = beforeThat === '--user' && !arg.startsWith('-');
    if (isAfterSecretName || isAfterUser || (hasUser && previous === '-p')) return HIDDEN;
    if (CLIENT_PROPERTY.test(previous) && !/^(?:brokers|bootstrap\.servers)=[^@]*$/.test(arg))
      return arg.replace(/=.*/s, `=${HIDDEN}`);
    const masked = maskSecrets(arg, HIDDEN).replace(
      /^(-X[\w.]+=|--(?:hmac|token|pw)=|[\w.-]+:(?=[^/].*@)).*/s,
      `$1${HIDDEN}`,
    );
    return hasUser
      ? masked.replace(/^((?:--user=)?[\w.-]+[:=](?<!^--[\w-]+=)(?!\d{4,5}$(?<=(?:host|\.\w+):\d+))).*/s, `$1${HIDDEN}`)
      : masked;
  });
}

/** @param command the words after `ottla` */
export function withTypedArgs(command: string, args: readonly string[]): string {
  return safeLine(suggestedCommand('ottla', [...command.split(' '), ...withoutSecrets(args)]));
}
