/** The options `--user`, `--tls` and `--acls` of `ottla serve`, `ottla cluster start` and `ottla exec`. */
import type { Command } from 'commander';
import { KafkaError } from '../../../base/kafka-error.ts';
import type { User } from '../../../security/setup/choice.ts';
import type { ToolIo } from '../tool.ts';
import { collect } from './ottla-command.ts';

export interface SecurityOptions {
  /** Each is `name:password`, or a name. */
  readonly user?: readonly string[];
  /** False after `--no-users`. */
  readonly users?: boolean;
  readonly tls?: boolean;
  readonly acls?: boolean;
}

const USERS_VARIABLE = 'OTTLA_USERS';

export function addSecurityOptions(command: Command): void {
  command
    .option(
      '--user <name[:password]>',
      `let only users in; repeatable. A missing password is asked for (default: ${USERS_VARIABLE}=name:password,...)`,
      collect,
      [],
    )
    .option('--tls', 'encrypt all traffic, with a certificate that is made once and kept with the data')
    .option('--acls', 'the first user may do everything, the others what kafka-acls allows them');
}

/** Adds the options that take protection away from a folder that has it. */
export function addOpeningOptions(command: Command): void {
  command
    .option('--no-users', 'let everybody in again, although the data had users')
    .option('--no-tls', 'stop encrypting')
    .option('--no-acls', 'stop checking ACLs');
}

/** The users of `--user`, or else of OTTLA_USERS. Throws KafkaError INVALID_CONFIG. */
export async function usersOf({ user: given = [], users: hasUsers }: SecurityOptions, io: ToolIo): Promise<User[]> {
  if (hasUsers === false && given.length > 0)
    throw new KafkaError('INVALID_CONFIG', '--no-users cannot be used with --user');
  if (hasUsers === false) return [];
  const listed = (io.env[USERS_VARIABLE] ?? '').trim();
  // Users on separate lines may have commas in their passwords.
  const inVariable = listed === '' ? [] : listed.split(listed.includes('\n') ? /\r?\n/ : ',');
  const users: User[] = [];
  for (const [i, text] of (given.length > 0 ? given : inVariable).entries()) {
    const at = text.indexOf(':');
    if (at < 0 && given.length === 0)
      throw new KafkaError(
        'INVALID_CONFIG',
        `${USERS_VARIABLE} must be name:password,...; entry ${i + 1} has no colon`,
      );
    const name = (at < 0 ? text : text.slice(0, at)).trim();
    users.push({ name, password: at < 0 ? await passwordOf(name, i, io) : text.slice(at + 1) });
  }
  return users;
}

async function passwordOf(name: string, index: number, io: ToolIo): Promise<string> {
  const { askPassword, canAsk } = await import('../terminal/terminal.ts');
  if (canAsk(io)) return askPassword(`Password for ${name}:`);
  const ways = `write --user name:password, or set ${USERS_VARIABLE}=name:password`;
  throw new KafkaError('INVALID_CONFIG', `user ${index + 1} has no password, and there is no terminal to ask; ${ways}`);
}
