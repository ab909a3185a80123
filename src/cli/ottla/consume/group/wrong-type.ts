import type { KafkaClient } from '../../../../client/index.ts';
import { KafkaError } from '../../../../common/base/kafka-error.ts';
import { safeLine } from '../../../../common/base/text/escape.ts';
import { hintText } from '../../../../common/base/text/hint.ts';
import type { CommandContext } from '../../../framework/context.ts';
import { CommandError } from '../../../framework/error.ts';
import { groupKindOfListing, siblingTool } from '../../../targeting/sibling-tools.ts';
import { suggestOnTarget } from '../../../targeting/suggested-command.ts';

/** The errors for joining a group of another type, in the classic protocol and in the consumer protocol. */
const WRONG_TYPE_ERRORS = ['INCONSISTENT_GROUP_PROTOCOL', 'GROUP_ID_NOT_FOUND'];

/** Explains why a share group or a streams group has rejected a consumer; undefined for every other failure. */
export async function wrongGroupTypeError(
  client: KafkaClient,
  error: unknown,
  { group, topic }: { readonly group: string; readonly topic: string },
  io: CommandContext,
): Promise<CommandError | undefined> {
  if (!(error instanceof KafkaError) || !WRONG_TYPE_ERRORS.includes(error.errorName)) return undefined;
  const { listGroups } = await import('../../../../client/admin/groups/list-groups.ts');
  const result = await listGroups(client, { timeoutMs: 2000 }).catch(() => undefined);
  const listing = result?.groups.find(({ groupId }) => groupId === group);
  const kind = listing && groupKindOfListing(listing);
  if (kind !== 'streams' && kind !== 'share') return undefined;
  const command = suggestOnTarget(io, siblingTool(io, 'console-share-consumer'), ['--topic', topic, '--group', group]);
  const hint = hintText`Choose another --group${kind === 'share' ? hintText`, or run:\n  [[${command}]]` : '.'}`;
  const reason = kind === 'share' ? 'only share consumers can join' : 'a consumer cannot join';
  const message = `${safeLine(group)} is a ${kind} group, which ${reason}`;
  return new CommandError('INCONSISTENT_GROUP_PROTOCOL', message, { hint });
}
