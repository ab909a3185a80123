import type { ExactInt64 } from '../../base/java/exact-int64.ts';
import { safeLine } from '../../base/text/escape.ts';
import { type KafkaClient, partitionName, type TopicPartition } from '../../client/index.ts';
import {
  type OpenTransaction,
  openTransactions,
  quickly,
  transactionalIds,
  transactionalProducers,
} from '../../inspect/transactions.ts';
import type { CommandContext } from '../framework/context.ts';
import { siblingTool } from '../kafka/group-tools/sibling-tools.ts';
import { suggestOnTarget } from '../targeting/suggested-command.ts';

/** A transaction is reported when it is open at two consecutive checks. */
const CHECK_INTERVAL_MS = 2000;

/** Names the open transaction with the lowest offset, and the command that shows more. */
export async function holdUpText(
  client: KafkaClient,
  open: readonly OpenTransaction[],
  io: CommandContext,
): Promise<string | undefined> {
  const [first] = open;
  if (first === undefined) return undefined;
  const { topic, partition, producerId, startOffset } = first;
  const [id] = await transactionalIds(client, { ...quickly(client), producerIds: [producerId] });
  const count = new Set(open.map((producer) => partitionName(producer.topic, producer.partition))).size;
  const more = count > 1 ? ` (${count} partitions wait)` : '';
  const words = id === undefined ? ['find-hanging', '--topic', topic] : ['describe', '--transactional-id', id];
  return (
    `records of ${partitionName(topic, partition)} from offset ${startOffset} on are held back until the ` +
    `open transaction of ${safeLine(id ?? `producer ${producerId}`)} ends${more}\n  ${suggestOnTarget(io, siblingTool(io, 'transactions'), words)}`
  );
}

/**
 * Explains why a read_committed consumer does not reach the end of some partitions; undefined when no transaction is
 * open.
 */
export async function openTransactionsText(
  client: KafkaClient,
  partitions: readonly TopicPartition[],
  io: CommandContext,
): Promise<string | undefined> {
  return holdUpText(client, openTransactions(await transactionalProducers(client, partitions)), io);
}

/** Reports, once per producer, an open transaction that blocks the consumer. Ends when the client is closed. */
export async function watchOpenTransactions(
  client: KafkaClient,
  partitions: () => readonly TopicPartition[],
  io: CommandContext,
): Promise<void> {
  const placeOf = (open: OpenTransaction) => `${open.topic} ${open.partition} ${open.startOffset}`;
  const reported = new Set<ExactInt64>();
  let before = new Set<string>();
  while (!client.isClosed) {
    try {
      const open = openTransactions(await transactionalProducers(client, partitions()));
      const lasting = open.filter((producer) => before.has(placeOf(producer)) && !reported.has(producer.producerId));
      before = new Set(open.map(placeOf));
      const text = await holdUpText(client, lasting, io);
      if (text !== undefined && !client.isClosed) io.stderr.write(`${text}\n`);
      for (const { producerId } of lasting) reported.add(producerId);
    } catch {
      // The consumer itself reports problems with the cluster.
    }
    await client.sleep(CHECK_INTERVAL_MS).catch(() => {});
  }
}
