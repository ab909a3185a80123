/** Reads the values of start options that need files, variables or the terminal. */
import { normalizeConfigs, parseTopicSpec } from '../../common/configs/topic-spec.ts';
import type { User } from '../../common/security/setup/security-options.ts';
import type { StartFlags, StartOptions } from '../../node/options/table.ts';
import type { CommandContext } from '../framework/context.ts';
import { usageError } from '../framework/error.ts';
import { warnIfAmbiguous } from '../framework/options/duration.ts';

const USERS_VARIABLE = 'OTTLA_USERS';

/**
 * May prompt for passwords. Throws CommandError for an invalid topic or user, and KafkaError for an invalid fault
 * injection rule or seed (initial test data).
 * @param directory the data directory of the broker or cluster, in which the seed may be applied already
 */
export async function resolveStartOptions(
  flags: StartFlags,
  io: CommandContext,
  directory = (): string | undefined => undefined,
): Promise<StartOptions> {
  const { topics = [], faults = [], seed, users: _, ...others } = flags;
  const specs = topics
    .map(topicOf)
    .map((spec) => ({ ...spec, configs: normalizeConfigs(spec.configs, (warning) => warnIfAmbiguous(io, warning)) }));
  const rules = faults.length === 0 ? undefined : await import('../../services/test-api/faults/rule.ts');
  const parsed = { ...others, topics: specs, faults: rules?.parseFaultRules(faults) ?? [] };
  const users = await usersOf(flags, io);
  const seeds = seed === undefined ? undefined : await import('../../services/test-api/seeds/parse/startup-seed.ts');
  const source = await seeds?.loadStartupSeed(seed, {
    cwd: io.cwd,
    dataDir: directory,
    warn: (text) => warnIfAmbiguous(io, text),
  });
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
async function usersOf({ users: userArgs = [], noUsers }: StartFlags, io: CommandContext): Promise<User[]> {
  if (noUsers === true && userArgs.length > 0) throw usageError('--no-users cannot be used with --user');
  if (noUsers === true) return [];
  const envValue = (io.env[USERS_VARIABLE] ?? '').trim();
  // Users on separate lines may have commas in their passwords.
  const envEntries = envValue === '' ? [] : envValue.split(envValue.includes('\n') ? /\r?\n/ : ',');
  const users: User[] = [];
  for (const [i, text] of (userArgs.length > 0 ? userArgs : envEntries).entries()) {
    const colonIndex = text.indexOf(':');
    if (colonIndex < 0 && userArgs.length === 0)
      throw usageError(`${USERS_VARIABLE} must be name:password,...; entry ${i + 1} has no colon`);
    const name = (colonIndex < 0 ? text : text.slice(0, colonIndex)).trim();
    users.push({ name, password: colonIndex < 0 ? await passwordOf(name, i, io) : text.slice(colonIndex + 1) });
  }
  return users;
}

async function passwordOf(name: string, index: number, io: CommandContext): Promise<string> {
  const { promptPassword, canPrompt } = await import('../terminal/terminal.ts');
  if (canPrompt(io)) return promptPassword(`Password for ${name}:`);
  const hint = `Use --user name:password, or set ${USERS_VARIABLE}=name:password`;
  throw usageError(`user ${index + 1} has no password, and there is no terminal to ask`, hint);
}
