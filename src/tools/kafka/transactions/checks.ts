/** Extra checks that run only at a terminal. Kafka's tool has none of them, so scripts are not affected. */

import type { ExactInt64 } from '../../../base/java/exact-int64.ts';
import { KafkaError } from '../../../base/kafka-error.ts';
import { safeLine } from '../../../base/text/escape.ts';
import { describeTransactions, listTransactions } from '../../../client/admin/transactions.ts';
import { type KafkaClient, partitionName, type TopicPartition } from '../../../client/index.ts';
import { transactionalIds } from '../../../inspect/transactions.ts';
import { CommandError } from '../../framework/error.ts';
import { suggestOnTarget } from '../../targeting/suggested-command.ts';
import { askYesNo, canAsk, isWatched } from '../../terminal/terminal.ts';
import type { SubcommandRun } from '../admin/admin-session.ts';
import { LOOKUP, suggestion, wrongBrokerText, wrongTopicText } from '../admin/wrong-names.ts';

/** Ends the tool when its topic, partition or broker does not exist. Kafka's tool waits for them for a minute. */
export async function checkNames({ admin, parsed, io }: SubcommandRun): Promise<void> {
  if (!isWatched(io)) return;
  const topic = parsed.valueOf('topic');
  const brokerId = parsed.numberOf('broker-id');
  const reason =
    (topic === undefined ? undefined : await wrongTopicText(admin, topic, parsed.numberOf('partition'))) ??
    (brokerId === undefined ? undefined : await wrongBrokerText(admin, brokerId));
  if (reason !== undefined) throw new CommandError('NOT_FOUND', reason);
}

/** Ends the tool because a transactional id does not exist. */
export async function rejectUnknownId({ admin }: SubcommandRun, id: string): Promise<never> {
  const ids = await transactionalIds(admin, LOOKUP).catch(() => []);
  throw new CommandError(
    'TRANSACTIONAL_ID_NOT_FOUND',
    `there is no transactional id ${JSON.stringify(id)}${suggestion(id, ids)}`,
  );
}

export function isUnknownId(result: unknown): boolean {
  return result instanceof KafkaError && result.errorName === 'TRANSACTIONAL_ID_NOT_FOUND';
}

/** The state of a transactional id; undefined when the request fails. Throws when the id does not exist. */
export async function stateOfExistingId(run: SubcommandRun, id: string): Promise<string | undefined> {
  const result = (await describeTransactions(run.admin, [id]).catch(() => undefined))?.get(id);
  if (isUnknownId(result)) await rejectUnknownId(run, id);
  return result instanceof KafkaError ? undefined : result?.state;
}

/**
 * The transactional id under which a coordinator tracks a producer's transaction in a partition; undefined for a
 * hanging transaction. Rejects when a coordinator that may track it fails to respond.
 */
async function coordinatedId(
  admin: KafkaClient,
  at: TopicPartition,
  producerId: ExactInt64,
): Promise<string | undefined> {
  const results = [...(await listTransactions(admin, { ...LOOKUP, producerIds: [producerId] })).values()];
  const [listing] = results.flatMap((result) => (result instanceof KafkaError ? [] : result));
  if (listing === undefined) {
    for (const result of results) if (result instanceof KafkaError) throw result;
    return undefined;
  }
  const id = listing.transactionalId;
  const found = (await describeTransactions(admin, [id], LOOKUP)).get(id);
  if (found instanceof KafkaError) throw found;
  const isKnown = found?.topicPartitions.some(
    ({ topic, partition }) => topic === at.topic && partition === at.partition,
  );
  return isKnown === true ? id : undefined;
}

async function abortWarning(
  run: SubcommandRun,
  at: TopicPartition,
  producerId: ExactInt64,
): Promise<string | undefined> {
  const danger = `its producer can still commit it, but its records in ${partitionName(at.topic, at.partition)} are lost`;
  try {
    const id = await coordinatedId(run.admin, at, producerId);
    if (id === undefined) return undefined;
    return (
      `This transaction does not hang: the coordinator of ${safeLine(id)} knows it.\nAfter this abort ${danger}.\n` +
      `To abort the whole transaction safely, run\n  ${suggestOnTarget(run.io, run.io.calledAs, ['forceTerminateTransaction', '--transactionalId', id])}`
    );
  } catch (error) {
    if (!(error instanceof KafkaError)) throw error;
    return `A coordinator could not be asked whether this transaction hangs.\nIf it does not hang, ${danger} after this abort.`;
  }
}

/** Warns and prompts before aborting a transaction that may not be hanging. Declining throws CANCELLED. */
export async function askBeforeAbort(run: SubcommandRun, at: TopicPartition, producerId: ExactInt64): Promise<void> {
  const { io } = run;
  const warning = io.terminal.stderr ? await abortWarning(run, at, producerId) : undefined;
  if (warning === undefined) return;
  io.stderr.write(`${warning}\n`);
  if (canAsk(io) && !(await askYesNo(io, 'Abort it in this partition anyway?'))) {
    throw new CommandError('CANCELLED', 'nothing was aborted');
  }
}
