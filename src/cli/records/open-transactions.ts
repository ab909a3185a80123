import {
  type OpenTransaction,
  openTransactions,
  shortTimeout,
  transactionalIds,
  transactionalProducers,
} from '../../admin/inspect/transactions.ts';
import type { KafkaClient } from '../../client/index.ts';
import type { ExactInt64 } from '../../common/base/java/exact-int64.ts';
import { safeLine } from '../../common/base/text/escape.ts';
import { hintText, joinMessages, type Message } from '../../common/base/text/hint.ts';
import { nameOfPartition, partitionName, type TopicPartition } from '../../common/base/topic-partition.ts';
import type { CommandContext } from '../framework/context.ts';
import { siblingTool } from '../targeting/sibling-tools.ts';
import { suggestOnTarget } from '../targeting/suggested-command.ts';

/** A transaction is reported when it is open at two consecutive checks. */
const CHECK_INTERVAL_MS = 2000;

/** Names the open transaction with the lowest offset, and the command that shows more. */
export async function blockingTransactionText(
  client: KafkaClient,
  open: readonly OpenTransaction[],
  io: CommandContext,
): Promise<Message | undefined> {
  const [first] = open;
  if (first === undefined) return undefined;
  const { topic, partition, producerId, startOffset } = first;
  const [id] = await transactionalIds(client, { ...shortTimeout(client), producerIds: [producerId] });
  const count = new Set(open.map(nameOfPartition)).size;
  const more = count > 1 ? ` (${count} partitions wait)` : '';
  const args = id === undefined ? ['find-hanging', '--topic', topic] : ['describe', '--transactional-id', id];
  return joinMessages([
    `records of ${partitionName(topic, partition)} from offset ${startOffset} on are held back until the `,
    hintText`open transaction of ${safeLine(id ?? `producer ${producerId}`)} ends${more}\n  [[${suggestOnTarget(io, siblingTool(io, 'transactions'), args)}]]`,
  ]);
}

/**
 * Explains why a read_committed consumer does not reach the end of some partitions; undefined when no transaction is
 * open.
 */
export async function openTransactionsText(
  client: KafkaClient,
  partitions: readonly TopicPartition[],
  io: CommandContext,
): Promise<Message | undefined> {
  return blockingTransactionText(client, openTransactions(await transactionalProducers(client, partitions)), io);
}

/** Reports, once per producer, an open transaction that blocks the consumer. Ends when the client is closed. */
export async function watchOpenTransactions(
  client: KafkaClient,
  partitions: () => readonly TopicPartition[],
  io: CommandContext,
): Promise<void> {
  const keyOf = (open: OpenTransaction) => `${open.topic} ${open.partition} ${open.startOffset}`;
  const reported = new Set<ExactInt64>();
  let previouslyOpen = new Set<string>();
  while (!client.isClosed) {
    try {
      const open = openTransactions(await transactionalProducers(client, partitions()));
      const stillOpen = open.filter(
        (producer) => previouslyOpen.has(keyOf(producer)) && !reported.has(producer.producerId),
      );
      previouslyOpen = new Set(open.map(keyOf));
      const text = await blockingTransactionText(client, stillOpen, io);
      if (text !== undefined && !client.isClosed) io.stderr.write(hintText`${text}\n`);
      for (const { producerId } of stillOpen) reported.add(producerId);
    } catch {
      // The consumer itself reports problems with the cluster.
    }
    await client.sleep(CHECK_INTERVAL_MS).catch(() => {});
  }
}
