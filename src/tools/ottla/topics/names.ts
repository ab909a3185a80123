/** Finds the topics that a subcommand works on. */
import { similarName } from '../../../base/text/closest.ts';
import { safeLine } from '../../../base/text/escape.ts';
import type { TopicFacts } from '../../../inspect/topics.ts';
import { isPattern, wildcard } from '../../../inspect/wildcard.ts';
import { nameText } from '../../../inspect/words.ts';
import { withUnlistedTopics } from '../../../operations/facts.ts';
import { mayMissTopics, orHidden } from '../../connection/security/hidden-topics.ts';
import { CommandError, usageError } from '../../framework/error.ts';
import { askBeforeDeletion, askName, canAsk } from '../../terminal/terminal.ts';
import { type AdminSession, subcommandHint } from '../admin/session.ts';

/**
 * Replaces each pattern with the topics that it matches, and says when there are none. As in the search of the web UI, internal
 * topics match only a pattern that begins with `_`; `--internal` adds them to any.
 */
export function expandPatterns({ io, look, names, options }: AdminSession): string[] {
  const expanded = names.flatMap((word) => {
    if (!isPattern(word)) return word;
    const isMatch = wildcard(word);
    const withInternal = options.internal === true || word.startsWith('_');
    const matches = [...look.topics.values()].filter(
      ({ name, isInternal }) => (withInternal || !isInternal) && isMatch(name),
    );
    const hint = /\.\*|[?[\]^$|+\\]/.test(word) ? ' Only * is special: it matches any text.' : '';
    if (matches.length === 0) io.stderr.write(`No topic matches ${safeLine(JSON.stringify(word))}.${hint}\n`);
    return matches.map(({ name }) => name).sort();
  });
  return [...new Set(expanded)];
}

/** Throws when one of the topics does not exist. */
export async function requireTopics(session: AdminSession, names: readonly string[]): Promise<TopicFacts[]> {
  const { admin, io, look } = session;
  const topics = await withUnlistedTopics(admin, look.topics, names);
  const missing = names.filter((name) => !topics.has(name));
  if (missing.length === 0) return names.flatMap((name) => topics.get(name) ?? []);
  const similar = [...new Set(missing.flatMap((name) => similarName(name, look.topics.keys()) ?? []))];
  const hint =
    (similar.length > 0 ? `Did you mean ${similar.join(', ')}?` : undefined) ??
    (missing[0] === names[0] ? subcommandHint(session) : undefined) ??
    ((await mayMissTopics(admin)) ? 'ACLs may hide it from you.' : undefined) ??
    (io.terminal.stderr ? `Run ${io.name} for a list.` : undefined);
  throw new CommandError('UNKNOWN_TOPIC_OR_PARTITION', `there is no topic ${missing.map(nameText).join(', ')}`, {
    hint,
  });
}

/**
 * The named topics, all of which exist. Without a name, the user selects one.
 * @param deletion the question that the user must confirm after selecting
 */
export async function selectTopics(
  session: AdminSession,
  subcommand: string,
  deletion?: (topic: string) => string,
): Promise<TopicFacts[]> {
  const { admin, io, look, names, options } = session;
  if (names.length > 0) return requireTopics(session, names);
  if (!canAsk(io)) throw usageError('the topic is missing', `Name it: ${io.name} ${subcommand} NAME`);
  const existing = [...look.topics.values()].flatMap(({ name, isInternal }) => (isInternal ? [] : name)).sort();
  if (existing.length === 0)
    throw new CommandError('UNKNOWN_TOPIC_OR_PARTITION', `there are no topics${await orHidden(admin)}`);
  const name = await askName(`Topic to ${subcommand}:`, existing);
  if (deletion !== undefined && options.yes !== true) await askBeforeDeletion(io, deletion(name));
  return requireTopics(session, [name]);
}
