import { getAuthorizedOperations } from '../../../client/diagnostics/authorized-operations.ts';
import type { KafkaClient } from '../../../client/index.ts';
import { hintText, type Message } from '../../../common/base/text/hint.ts';
import type { CommandContext } from '../../framework/context.ts';
import { suggestOnTarget } from '../../targeting/suggested-command.ts';

const TIMEOUT_MS = 5000;

/** True when ACLs may hide topics from a client. */
export async function aclsMayHideTopics(client: KafkaClient): Promise<boolean> {
  return (await getAuthorizedOperations(client, { timeoutMs: TIMEOUT_MS }).catch(() => undefined))?.isLimited === true;
}

/** The suffix for a "there is no ..." message when ACLs may hide topics and groups from the client. */
export async function hiddenByAclsSuffix(client: KafkaClient): Promise<string> {
  return (await aclsMayHideTopics(client)) ? ', or none that you may see' : '';
}

/**
 * A note on where to find the topics of a stopped local instance that used this cluster's address; empty when there are
 * none.
 */
async function previousTopicsNote(client: KafkaClient, env: NodeJS.ProcessEnv): Promise<Message> {
  const { previousTopicsHint } = await import('../../instances/resize-hints.ts');
  const text = previousTopicsHint(({ clusterId }) => clusterId === client.metadata.clusterId, env);
  return text === undefined ? '' : hintText`\n${text}`;
}

/** The message for an empty topic list. `command` is the command name as typed. */
export async function noTopicsMessage(client: KafkaClient, command: string, io: CommandContext): Promise<Message> {
  const create = command.startsWith('ottla topic') ? 'create' : '--create --topic';
  return (await aclsMayHideTopics(client))
    ? 'There are no topics, or none that you may see.'
    : hintText`There are no topics yet. To create one: [[${suggestOnTarget(io, `${command} ${create} NAME`)}]]${await previousTopicsNote(client, io.env)}`;
}
