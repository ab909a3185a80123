/** Finds the topics that a subcommand works on. */

import { nameText } from '../../../admin/inspect/format.ts';
import type { TopicInfo } from '../../../admin/inspect/topics.ts';
import { isPattern, wildcardMatcher } from '../../../admin/inspect/wildcard.ts';
import { withUnlistedTopics } from '../../../admin/operations/cluster-checks.ts';
import { similarName } from '../../../common/base/text/closest.ts';
import { safeLine } from '../../../common/base/text/escape.ts';
import { hintText } from '../../../common/base/text/hint.ts';
import { aclsMayHideTopics, hiddenByAclsSuffix } from '../../connection/security/hidden-topics.ts';
import { CommandError, usageError } from '../../framework/error.ts';
import { topicElsewhereHint } from '../../instances/running-elsewhere.ts';
import { noMatchHint } from '../../runner/suggestions.ts';
import { suggestOnTarget } from '../../targeting/suggested-command.ts';
import { canPrompt, confirmDeletion, promptName } from '../../terminal/terminal.ts';
import { type AdminSession, possibleSubcommand } from '../admin/session.ts';

/**
 * Replaces each pattern with the topics that it matches, and says when there are none. As in the search of the web UI, internal
 * topics match only a pattern that begins with `_`; `--internal` adds them to any.
 */
export function expandPatterns({ io, initialMetadata, names, options }: AdminSession): string[] {
  const expanded = names.flatMap((arg) => {
    if (!isPattern(arg)) return arg;
    const isMatch = wildcardMatcher(arg);
    const withInternal = options.internal === true || arg.startsWith('_');
    const matches = [...initialMetadata.topics.values()].filter(
      ({ name, isInternal }) => (withInternal || !isInternal) && isMatch(name),
    );
    const hint = /\.\*|[?[\]^$|+\\]/.test(arg) ? ' Only * is special: it matches any text.' : '';
    if (matches.length === 0) io.stderr.write(`No topic matches ${safeLine(JSON.stringify(arg))}.${hint}\n`);
    return matches.map(({ name }) => name).sort();
  });
  return [...new Set(expanded)];
}

/** Throws when one of the topics does not exist. */
export async function requireTopics(session: AdminSession, names: readonly string[]): Promise<TopicInfo[]> {
  const { admin, io, initialMetadata } = session;
  const topics = await withUnlistedTopics(admin, initialMetadata.topics, names);
  const missing = names.filter((name) => !topics.has(name));
  if (missing.length === 0) return names.flatMap((name) => topics.get(name) ?? []);
  const [first = ''] = missing;
  const elsewhereHint = topicElsewhereHint(first, io);
  const similarTo = (name: string) => similarName(name, initialMetadata.topics.keys());
  const unknownWord = (elsewhereHint ?? similarTo(first)) ? undefined : possibleSubcommand(session, first);
  const isSubcommand = unknownWord !== undefined && names.length > 1;
  const similar = isSubcommand ? [] : [...new Set(missing.flatMap((name) => similarTo(name) ?? []))];
  const hint =
    elsewhereHint ??
    (similar.length > 0 ? `Did you mean ${similar.join(', ')}?` : undefined) ??
    ((await aclsMayHideTopics(admin)) ? 'ACLs may hide it from you.' : undefined) ??
    (isSubcommand ? noMatchHint(io.name) : undefined) ??
    (io.terminal.stderr ? hintText`For a list, run: [[${suggestOnTarget(io, io.name)}]]` : undefined);
  const what = isSubcommand
    ? `subcommand or topic ${nameText(unknownWord)}`
    : `topic ${missing.map(nameText).join(', ')}`;
  throw new CommandError('UNKNOWN_TOPIC_OR_PARTITION', `there is no ${what}`, { hint, unknownWord });
}

/**
 * The named topics, all of which exist. Without a name, the user selects one.
 * @param confirmPrompt the question that the user must confirm after selecting
 */
export async function selectTopics(
  session: AdminSession,
  subcommand: string,
  confirmPrompt?: (topic: string) => string,
): Promise<TopicInfo[]> {
  const { admin, io, initialMetadata, names, options } = session;
  if (names.length > 0) return requireTopics(session, names);
  if (!canPrompt(io))
    throw usageError(
      'the topic is missing',
      hintText`Name it: [[${suggestOnTarget(io, `${io.name} ${subcommand} NAME`)}]]`,
    );
  const existing = [...initialMetadata.topics.values()]
    .flatMap(({ name, isInternal }) => (isInternal ? [] : name))
    .sort();
  if (existing.length === 0)
    throw new CommandError('UNKNOWN_TOPIC_OR_PARTITION', `there are no topics${await hiddenByAclsSuffix(admin)}`);
  const name = await promptName(`Topic to ${subcommand}:`, existing);
  if (confirmPrompt !== undefined && options.yes !== true) await confirmDeletion(io, confirmPrompt(name));
  return requireTopics(session, [name]);
}
