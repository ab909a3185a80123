/** Finds the groups that a subcommand works on. */

import { nameText } from '../../../admin/inspect/format.ts';
import { describeGroups } from '../../../admin/inspect/groups.ts';
import { type GroupOverview, type VisibleGroups, visibleGroups } from '../../../admin/inspect/overview/groups.ts';
import { explainUnavailableBrokers } from '../../../admin/inspect/problems/cause.ts';
import { rejectedMissingGroups } from '../../../admin/inspect/status/rejections.ts';
import { awaitedBrokers } from '../../../admin/inspect/unresponsive-brokers.ts';
import { isPattern } from '../../../admin/inspect/wildcard.ts';
import { isMissingGroup } from '../../../admin/operations/delete-groups.ts';
import type { AdminContext } from '../../../admin/operations/outcome.ts';
import type { GroupListing } from '../../../client/admin/groups/list-groups.ts';
import { ignoreKafkaError, successfulResults } from '../../../client/results.ts';
import { OFFSETS_TOPIC } from '../../../common/base/internal-topics.ts';
import { similarName } from '../../../common/base/text/closest.ts';
import { hintText } from '../../../common/base/text/hint.ts';
import { remoteBroker } from '../../../services/test-api/remote.ts';
import { hiddenByAclsSuffix } from '../../connection/security/hidden-topics.ts';
import type { CommandContext } from '../../framework/context.ts';
import { CommandError, usageError } from '../../framework/error.ts';
import { localDiagnostics } from '../../instances/local-diagnostics.ts';
import { localBrokerHttpTargets } from '../../instances/local-http-endpoints.ts';
import { noMatchHint } from '../../runner/suggestions.ts';
import { suggestOnTarget } from '../../targeting/suggested-command.ts';
import { canPrompt, promptName } from '../../terminal/terminal.ts';
import { adminContextOf } from '../admin/changes.ts';
import type { AdminOptions } from '../admin/options.ts';
import { type AdminSession, possibleSubcommand, requireWritable, withSession } from '../admin/session.ts';
import { unavailableNotes } from '../admin/status.ts';

export type GroupsSession<Options = AdminOptions> = AdminSession<Options> & VisibleGroups;

export function withGroups<Options extends AdminOptions, T>(
  args: readonly string[],
  options: Options,
  io: CommandContext,
  action: (session: GroupsSession<Options>) => Promise<T>,
): Promise<T> {
  return withSession(args, options, io, async (session) => {
    if (io.writes && options.dryRun !== true) requireWritable(session, 'change groups');
    const { listings, incompleteReason } = await visibleGroups(session.admin, session.initialMetadata);
    const unlisted = incompleteReason === undefined ? await unlistedGroups(session, listings) : [];
    return action({ ...session, listings: [...listings, ...unlisted], incompleteReason });
  });
}

/** The context for a change of groups. Members that a local ottla broker knows to be dead do not block it. */
export function groupContextOf(session: AdminSession): AdminContext {
  return {
    ...adminContextOf(session),
    async removeDeadMembers(nodeId, input) {
      const target = (await localBrokerHttpTargets(session.admin, session.io)).find((it) => it.nodeId === nodeId);
      return target && remoteBroker(nodeId, async () => target).operations.removeDeadMembers(input);
    },
  };
}

/** The named groups that the listing lacks, but that their coordinators describe. */
async function unlistedGroups(
  { admin, initialMetadata, names }: AdminSession,
  listings: readonly GroupListing[],
): Promise<GroupListing[]> {
  const listedIds = new Set(listings.map(({ groupId }) => groupId));
  const ids = names.filter((name) => !listedIds.has(name) && !isPattern(name));
  // Without __consumer_offsets there is no group, and FindCoordinator would create that topic.
  if (ids.length === 0 || (listedIds.size === 0 && !initialMetadata.topics.has(OFFSETS_TOPIC))) return [];
  const described = successfulResults(
    await ignoreKafkaError(describeGroups(admin, ids, { timeoutMs: initialMetadata.timeoutMs })),
  );
  return [...described.values()]
    .filter((group) => !isMissingGroup(group))
    .map(({ groupId, protocolType, state, groupType }) => ({ groupId, protocolType, groupState: state, groupType }));
}

/** The error responses that keep groups from being created, by group id. */
export function rejectedGroups({ admin, io, listings }: GroupsSession): Promise<Map<string, string>> {
  return rejectedMissingGroups(localDiagnostics(admin, io), listings, io.clock.nowMs());
}

/** The named groups. Throws when one is missing, with a similar name or else with `fallbackHint`. */
export async function requireGroups(
  session: GroupsSession,
  names: readonly string[],
  fallbackHint = hintText`For a list, run: [[${suggestOnTarget(session.io, session.io.name)}]]`,
): Promise<GroupListing[]> {
  const { admin, incompleteReason, listings, initialMetadata } = session;
  const byName = new Map(listings.map((listing) => [listing.groupId, listing]));
  const missing = names.find((name) => !byName.has(name));
  if (missing === undefined) return names.flatMap((name) => byName.get(name) ?? []);
  const group = `group ${nameText(missing)}`;
  if (incompleteReason !== undefined) {
    const unresponsive = await initialMetadata.unresponsive;
    const awaited = awaitedBrokers(initialMetadata.topics.get(OFFSETS_TOPIC)?.partitions ?? [], unresponsive);
    const cause = await explainUnavailableBrokers(admin, [...unresponsive, ...awaited]);
    const message = `${group} cannot be found now${cause === undefined ? `. ${incompleteReason}` : `, because ${cause}`}`;
    throw new CommandError('COORDINATOR_NOT_AVAILABLE', message, {
      hint: hintText`For details, run: [[${suggestOnTarget(session.io, 'ottla doctor')}]]`,
    });
  }
  const rejection = (await rejectedGroups(session)).get(missing);
  const similar = similarName(missing, byName.keys());
  const nameHint = rejection ?? (similar === undefined ? undefined : `Did you mean ${nameText(similar)}?`);
  const unknownWord = nameHint === undefined ? possibleSubcommand(session, missing) : undefined;
  const isSubcommand = unknownWord !== undefined && names.length > 1;
  throw new CommandError(
    'GROUP_ID_NOT_FOUND',
    `there is no ${isSubcommand ? 'subcommand or ' : ''}${group}${rejection ? '' : await hiddenByAclsSuffix(admin)}`,
    { hint: nameHint ?? (isSubcommand ? noMatchHint(session.io.name) : fallbackHint), unknownWord },
  );
}

/** The names on the command line. Without one, the user selects a group. */
export async function selectGroups(
  { io, listings, names }: GroupsSession,
  subcommand: string,
): Promise<readonly string[]> {
  if (names.length > 0) return names;
  if (!canPrompt(io))
    throw usageError(
      'the group is missing',
      hintText`Name it: [[${suggestOnTarget(io, `${io.name} ${subcommand} NAME`)}]]`,
    );
  if (listings.length === 0) throw new CommandError('GROUP_ID_NOT_FOUND', `there is no group to ${subcommand}`);
  const existing = listings.map(({ groupId }) => groupId);
  return [await promptName(`Group to ${subcommand}:`, existing)];
}

/** Reports which fields of the groups could not be read. */
export function groupUnavailableNotes(groups: readonly GroupOverview[]): string {
  const reasons = groups.map(({ group, unavailable }) => [group, unavailable] as const);
  return unavailableNotes(reasons, { members: 'the members', offsets: 'the offsets', lag: 'the whole lag' });
}
