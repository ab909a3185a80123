/** Reads a user's password, which never appears in a message. */
import type { Option } from 'commander';
import { nameText } from '../../../admin/inspect/format.ts';
import { decodeText } from '../../../common/base/text/decode.ts';
import type { CommandContext } from '../../framework/context.ts';
import { CommandError, usageError } from '../../framework/error.ts';
import { option } from '../../framework/options/option.ts';
import { canPrompt, promptPassword } from '../../terminal/terminal.ts';

const PASSWORD_HINT = 'Type it at the prompt on a terminal, pipe it in with --password-stdin, or set OTTLA_PASSWORD.';
const MAX_PASSWORD_BYTES = 65_536;

export function passwordArgumentError(): CommandError {
  return usageError(
    "a password is not taken from the command line, which the process list and the shell's history show",
    PASSWORD_HINT,
  );
}

/** The options of rpk. They are declared, because the error for an unknown `-psecret` would repeat it. */
export function passwordOptions(): Option[] {
  return ['-p, --password [password]', '--new-password [password]'].map((flags) =>
    option(flags).implies({ unsupported: passwordArgumentError() }),
  );
}

async function readStdin({ stdin }: CommandContext): Promise<string> {
  let bytes = Buffer.alloc(0);
  for await (const chunk of stdin) {
    bytes = Buffer.concat([bytes, Buffer.from(chunk)]);
    if (bytes.length > MAX_PASSWORD_BYTES) throw new CommandError('INVALID_INPUT', 'stdin is too long for a password');
  }
  const password = decodeText(bytes, { name: 'stdin' }).replace(/\r?\n$/, '');
  if (password === '') throw new CommandError('INVALID_INPUT', 'the password on stdin is empty');
  if (/[\r\n]/.test(password))
    throw new CommandError('INVALID_INPUT', 'stdin has several lines, but a password is one');
  return password;
}

/** `--password-stdin` wins over the variable, and that over the prompt. */
export async function readPassword(user: string, isOnStdin: boolean, io: CommandContext): Promise<string> {
  if (isOnStdin && !canPrompt(io)) return readStdin(io);
  const variable = isOnStdin ? undefined : io.env['OTTLA_PASSWORD'];
  if (variable) return variable;
  if (!canPrompt(io))
    throw usageError(variable === '' ? 'OTTLA_PASSWORD is empty' : 'the password is missing', PASSWORD_HINT);
  const password = await promptPassword(`Password for ${nameText(user)}:`);
  if (password === (await promptPassword('Repeat the password:'))) return password;
  throw new CommandError('INVALID_INPUT', 'the two passwords differ');
}
