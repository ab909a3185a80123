/** Reads the values of start options that need files, variables or the terminal. */
import { parseTopicSpec, plainConfigs } from '../../../configs/topic-spec.ts';
import { parseRules } from '../../../control/faults/rule.ts';
import type { StartFlags, StartOptions } from '../../../node/options/table.ts';
import type { User } from '../../../security/setup/choice.ts';
import type { CommandContext } from '../../framework/context.ts';
import { usageError } from '../../framework/error.ts';
import { warnOfDoubt } from '../../framework/options/duration.ts';

const USERS_VARIABLE = 'OTTLA_USERS';

/**
 * May ask for passwords. Throws CommandError for an invalid topic or user, and KafkaError for an invalid fault or seed.
 * @param directory the directory of the broker or cluster, which may have the seed already
 */
export async function readStartValues(
  flags: StartFlags,
  io: CommandContext,
  folder = (): string | undefined => undefined,
): Promise<StartOptions> {
  const { topics = [], faults = [], seed, users: _, ...others } = flags;
  const specs = topics
    .map(topicOf)
    .map((spec) => ({ ...spec, configs: plainConfigs(spec.configs, (warning) => warnOfDoubt(io, warning)) }));
  const parsed = { ...others, topics: specs, faults: parseRules(faults) };
  const users = await usersOf(flags, io);
  const seeds = seed === undefined ? undefined : await import('../../../control/seeds/reading/start-seed.ts');
  const source = await seeds?.loadStartSeed(seed, { cwd: io.cwd, folder, warn: (text) => warnOfDoubt(io, text) });
  return {
    ...parsed,
    ...(users.length > 0 && { users }),
    ...(source !== undefined && { seed: source }),
  };
}

function topicOf(text: string): ReturnType<typeof parseTopicSpec> {
  try {
    return parseTopicSpec(text);
  } catch (error) {
    throw error instanceof RangeError ? usageError(error.message) : error;
  }
}

/** The users of `--user`, or else of OTTLA_USERS. */
async function usersOf({ users: given = [], noUsers }: StartFlags, io: CommandContext): Promise<User[]> {
  if (noUsers === true && given.length > 0) throw usageError('--no-users cannot be used with --user');
  if (noUsers === true) return [];
  const listed = (io.env[USERS_VARIABLE] ?? '').trim();
  // Users on separate lines may have commas in their passwords.
  const inVariable = listed === '' ? [] : listed.split(listed.includes('\n') ? /\r?\n/ : ',');
  const users: User[] = [];
  for (const [i, text] of (given.length > 0 ? given : inVariable).entries()) {
    const at = text.indexOf(':');
    if (at < 0 && given.length === 0)
      throw usageError(`${USERS_VARIABLE} must be name:password,...; entry ${i + 1} has no colon`);
    const name = (at < 0 ? text : text.slice(0, at)).trim();
    users.push({ name, password: at < 0 ? await passwordOf(name, i, io) : text.slice(at + 1) });
  }
  return users;
}

async function passwordOf(name: string, index: number, io: CommandContext): Promise<string> {
  const { askPassword, canAsk } = await import('../../terminal/terminal.ts');
  if (canAsk(io)) return askPassword(`Password for ${name}:`);
  const hint = `Use --user name:password, or set ${USERS_VARIABLE}=name:password`;
  throw usageError(`user ${index + 1} has no password, and there is no terminal to ask`, hint);
}
