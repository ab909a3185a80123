/** Extra checks that run only at a terminal. Kafka's tool has none of them, so scripts are not affected. */

import { transactionalIds } from '../../../admin/inspect/transactions.ts';
import { describeTransactions, listTransactions } from '../../../client/admin/transactions.ts';
import type { KafkaClient } from '../../../client/index.ts';
import type { ExactInt64 } from '../../../common/base/java/exact-int64.ts';
import { KafkaError } from '../../../common/base/kafka-error.ts';
import { safeLine } from '../../../common/base/text/escape.ts';
import { hintText, joinMessages, type Message } from '../../../common/base/text/hint.ts';
import { nameOfPartition, type TopicPartition } from '../../../common/base/topic-partition.ts';
import { CommandError } from '../../framework/error.ts';
import { suggestOnTarget } from '../../targeting/suggested-command.ts';
import { canPrompt, isTerminalOutput, promptYesNo } from '../../terminal/terminal.ts';
import type { SubcommandContext } from '../admin/admin-session.ts';
import {
  didYouMean,
  LOOKUP_OPTIONS,
  unavailableBrokerMessage,
  unknownTopicMessage,
} from '../admin/not-found-messages.ts';

/** Throws when the given topic, partition or broker does not exist. Kafka's tool waits for them for a minute. */
export async function checkResourcesExist({ admin, parsed, io }: SubcommandContext): Promise<void> {
  if (!isTerminalOutput(io)) return;
  const topic = parsed.valueOf('topic');
  const brokerId = parsed.numberOf('broker-id');
  const reason =
    (topic === undefined ? undefined : await unknownTopicMessage(admin, io, topic, parsed.numberOf('partition'))) ??
    (brokerId === undefined ? undefined : await unavailableBrokerMessage(admin, brokerId));
  if (reason !== undefined) throw new CommandError('NOT_FOUND', reason);
}

/** Throws TRANSACTIONAL_ID_NOT_FOUND, with a suggestion of a similar id. */
export async function rejectUnknownId({ admin }: SubcommandContext, id: string): Promise<never> {
  const ids = await transactionalIds(admin, LOOKUP_OPTIONS).catch(() => []);
  throw new CommandError(
    'TRANSACTIONAL_ID_NOT_FOUND',
    `there is no transactional id ${JSON.stringify(id)}${didYouMean(id, ids)}`,
  );
}

export function isUnknownId(result: unknown): boolean {
  return result instanceof KafkaError && result.errorName === 'TRANSACTIONAL_ID_NOT_FOUND';
}

/** The state of a transactional id; undefined when the request fails. Throws when the id does not exist. */
export async function stateOfExistingId(context: SubcommandContext, id: string): Promise<string | undefined> {
  const result = (await describeTransactions(context.admin, [id]).catch(() => undefined))?.get(id);
  if (isUnknownId(result)) await rejectUnknownId(context, id);
  return result instanceof KafkaError ? undefined : result?.state;
}

/**
 * The transactional id under which a coordinator tracks a producer's transaction in a partition; undefined for a
 * hanging transaction. Rejects when a coordinator that may track it fails to respond.
 */
async function findTransactionalId(
  admin: KafkaClient,
  topicPartition: TopicPartition,
  producerId: ExactInt64,
): Promise<string | undefined> {
  const results = [...(await listTransactions(admin, { ...LOOKUP_OPTIONS, producerIds: [producerId] })).values()];
  const [listing] = results.flatMap((result) => (result instanceof KafkaError ? [] : result));
  if (listing === undefined) {
    for (const result of results) if (result instanceof KafkaError) throw result;
    return undefined;
  }
  const id = listing.transactionalId;
  const found = (await describeTransactions(admin, [id], LOOKUP_OPTIONS)).get(id);
  if (found instanceof KafkaError) throw found;
  const isKnown = found?.topicPartitions.some(
    ({ topic, partition }) => topic === topicPartition.topic && partition === topicPartition.partition,
  );
  return isKnown === true ? id : undefined;
}

async function abortWarning(
  context: SubcommandContext,
  topicPartition: TopicPartition,
  producerId: ExactInt64,
): Promise<Message | undefined> {
  const danger = `its producer can still commit it, but its records in ${nameOfPartition(topicPartition)} are lost`;
  try {
    const id = await findTransactionalId(context.admin, topicPartition, producerId);
    if (id === undefined) return undefined;
    return joinMessages([
      `This transaction does not hang: the coordinator of ${safeLine(id)} knows it.\nAfter this abort ${danger}.\n`,
      hintText`To abort the whole transaction safely, run\n  [[${suggestOnTarget(context.io, context.io.calledAs, ['forceTerminateTransaction', '--transactionalId', id])}]]`,
    ]);
  } catch (error) {
    if (!(error instanceof KafkaError)) throw error;
    return `A coordinator could not be asked whether this transaction hangs.\nIf it does not hang, ${danger} after this abort.`;
  }
}

/** Warns and prompts before aborting a transaction that may not be hanging. Declining throws CANCELLED. */
export async function confirmAbort(
  context: SubcommandContext,
  topicPartition: TopicPartition,
  producerId: ExactInt64,
): Promise<void> {
  const { io } = context;
  const warning = io.terminal.stderr ? await abortWarning(context, topicPartition, producerId) : undefined;
  if (warning === undefined) return;
  io.stderr.write(hintText`${warning}\n`);
  if (canPrompt(io) && !(await promptYesNo(io, 'Abort it in this partition anyway?'))) {
    throw new CommandError('CANCELLED', 'nothing was aborted');
  }
}
