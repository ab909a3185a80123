import { KafkaError } from '../../../base/kafka-error.ts';
import { safeLine } from '../../../base/text/escape.ts';
import { offeredCommand } from '../../../base/text/offered-command.ts';
import { listTransactions } from '../../../client/admin/transactions.ts';
import { type KafkaClient, partitionName, type TopicPartition } from '../../../client/index.ts';
import { isOpen, type PartitionProducer, transactionalProducers } from '../../../inspect/transactions.ts';
import { siblingTool } from '../groups/sibling-tools.ts';
import type { ToolIo } from '../tool.ts';

/** An explanation is not worth a longer wait. */
const QUICKLY = { timeoutMs: 2000 };
/** A transaction that is open at two checks in a row holds readers up long enough to be noticed. */
const CHECK_INTERVAL_MS = 2000;

/** Names the open transaction with the lowest offset, and the command that shows more. */
async function holdUpText(
  client: KafkaClient,
  open: readonly PartitionProducer[],
  io: ToolIo,
): Promise<string | undefined> {
  const [first] = open.toSorted((a, b) => a.currentTransactionStartOffset - b.currentTransactionStartOffset);
  if (first === undefined) return undefined;
  const { topic, partition, producerId, currentTransactionStartOffset } = first;
  const listed = await listTransactions(client, { ...QUICKLY, producerIds: [producerId] });
  const id = [...listed.values()].flatMap((result) => (result instanceof KafkaError ? [] : result))[0]?.transactionalId;
  const count = new Set(open.map((producer) => partitionName(producer.topic, producer.partition))).size;
  const more = count > 1 ? ` (${count} partitions wait)` : '';
  const words = id === undefined ? ['find-hanging', '--topic', topic] : ['describe', '--transactional-id', id];
  return (
    `records of ${partitionName(topic, partition)} from offset ${currentTransactionStartOffset} on are held back until the ` +
    `open transaction of ${safeLine(id ?? `producer ${producerId}`)} ends${more}\n  ${offeredCommand(siblingTool(io, 'transactions'), words)}`
  );
}

/** Says why a reader of committed records does not reach the end of some partitions; undefined when no transaction is open. */
export async function openTransactionsText(
  client: KafkaClient,
  partitions: readonly TopicPartition[],
  io: ToolIo,
): Promise<string | undefined> {
  return holdUpText(client, (await transactionalProducers(client, partitions)).filter(isOpen), io);
}

/** Tells a person once about each producer whose transaction holds a reader up. Ends when the client is closed. */
export async function watchOpenTransactions(
  client: KafkaClient,
  partitions: () => readonly TopicPartition[],
  io: ToolIo,
): Promise<void> {
  const placeOf = (open: PartitionProducer) => `${open.topic} ${open.partition} ${open.currentTransactionStartOffset}`;
  const told = new Set<number>();
  let before = new Set<string>();
  while (!client.isClosed) {
    try {
      const open = (await transactionalProducers(client, partitions())).filter(isOpen);
      const lasting = open.filter((producer) => before.has(placeOf(producer)) && !told.has(producer.producerId));
      before = new Set(open.map(placeOf));
      const text = await holdUpText(client, lasting, io);
      if (text !== undefined && !client.isClosed) io.stderr.write(`${text}\n`);
      for (const { producerId } of lasting) told.add(producerId);
    } catch {
      // The reader itself reports problems with the cluster.
    }
    await client.sleep(CHECK_INTERVAL_MS).catch(() => {});
  }
}
