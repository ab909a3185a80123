import { type ExactInt64, toExactInt64 } from '../../../base/java/exact-int64.ts';
import { inHashOrder, topicPartitionHash } from '../../../base/java/hash.ts';
import { KafkaError } from '../../../base/kafka-error.ts';
import { describeProducers } from '../../../client/admin/producers.ts';
import {
  abortTransaction,
  describeTransactions,
  fenceProducers,
  listTransactions,
} from '../../../client/admin/transactions.ts';
import { nameOfPartition, partitionName } from '../../../client/index.ts';
import { comparePartitions } from '../../../client/types.ts';
import { wrapped } from '../../terminal/table-width.ts';
import { isWatched, writeTable } from '../../terminal/terminal.ts';
import type { SubcommandRun } from '../admin/admin-session.ts';
import { paddedTable } from '../java/padded-table.ts';
import { terse } from '../runner/failures.ts';
import { printJson } from '../runner/json-output.ts';
import { askBeforeAbort, isUnknownId, rejectUnknownId, stateOfExistingId } from './checks.ts';
import { abortWording, coordinatorWording, failure, listWording, valueOrFailure } from './failure.ts';
import { findHanging } from './find-hanging.ts';

/** The columns that a narrow window omits. */
const NARROW: Readonly<Record<string, { leaveOut: number }>> = {
  Coordinator: { leaveOut: 1 },
  CoordinatorEpoch: { leaveOut: 1 },
  LatestCoordinatorEpoch: { leaveOut: 1 },
  LastSequence: { leaveOut: 2 },
  LastTimestamp: { leaveOut: 3 },
  ProducerEpoch: { leaveOut: 4 },
  ProducerId: { leaveOut: 5 },
};

/** Shows the times of a row as dates. */
function readable(headers: readonly string[], row: readonly string[]): string[] {
  return row.map((cell, i) => {
    const isTime = /(?:Timestamp|StartTimeMs)$/.test(headers[i] ?? '') && Number(cell) > 0;
    return isTime ? new Date(Number(cell)).toLocaleString('sv') : cell;
  });
}

/** Prints a table: padded for a pipe, drawn for a terminal, objects for JSON. */
async function printTable(
  { parsed, io }: SubcommandRun,
  headers: readonly string[],
  rows: readonly (readonly string[])[],
): Promise<void> {
  if (parsed.output === 'json') {
    printJson(
      io,
      rows.map((row) => Object.fromEntries(row.map((cell, i) => [headers[i] ?? '', cell]))),
    );
  } else if (io.terminal.stdout) {
    const head = headers.map((title) => ({ title, ...NARROW[title] }));
    await writeTable(io, head, rows.map((row) => readable(headers, row)).sort(), 'Nothing was found.');
  } else io.stdout.write(paddedTable(headers, rows));
}

/** Prints only at a terminal. Kafka's tool prints nothing. */
function confirm({ io }: SubcommandRun, sentence: string): void {
  if (io.terminal.stdout) io.stdout.write(`${sentence}\n`);
}

async function list(run: SubcommandRun): Promise<void> {
  const { admin, parsed } = run;
  const options = {
    durationMs: parsed.numberOf('duration-filter'),
    transactionalIdPattern: parsed.valueOf('transactional-id-pattern'),
  };
  const results = await listTransactions(admin, options).catch((error: unknown) => {
    throw failure('Failed to list transactions', error);
  });
  const rows = [...results].flatMap(([brokerId, result]) =>
    valueOrFailure('Failed to list transactions', result, listWording(run, brokerId)).map(
      ({ transactionalId, producerId, state }) => [transactionalId, String(brokerId), String(producerId), state],
    ),
  );
  await printTable(run, ['TransactionalId', 'Coordinator', 'ProducerId', 'TransactionState'], rows);
}

const DESCRIBE_HEADERS = [
  'CoordinatorId',
  'TransactionalId',
  'ProducerId',
  'ProducerEpoch',
  'TransactionState',
  'TransactionTimeoutMs',
  'CurrentTransactionStartTimeMs',
  'TransactionDurationMs',
  'TopicPartitions',
] as const;

async function describe(run: SubcommandRun): Promise<void> {
  const { admin, parsed, io } = run;
  const id = parsed.valueOf('transactional-id') ?? '';
  const what = `Failed to describe transaction state of transactional-id \`${id}\``;
  const results = await describeTransactions(admin, [id]).catch((error: unknown) => {
    throw failure(what, error);
  });
  const found = results.get(id) ?? new KafkaError('TRANSACTIONAL_ID_NOT_FOUND');
  if (isWatched(io) && isUnknownId(found)) await rejectUnknownId(run, id);
  const result = valueOrFailure(what, found, coordinatorWording('DescribeTransactions', id));
  const startMs = result.transactionStartTimeMs;
  const partitions = inHashOrder(result.topicPartitions, ({ topic, partition }) =>
    topicPartitionHash(topic, partition),
  );
  const row = [
    String(result.coordinatorId),
    id,
    String(result.producerId),
    String(result.producerEpoch),
    result.state,
    String(result.transactionTimeoutMs),
    startMs === -1 ? 'None' : String(startMs),
    startMs === -1 ? 'None' : String(io.clock.nowMs() - startMs),
    partitions.map(nameOfPartition).join(','),
  ];
  if (parsed.output === 'text' && io.terminal.stdout) {
    // One transaction with many values is printed with one line for each value.
    const lines = readable(DESCRIBE_HEADERS, row.slice(0, -1)).map((value, i) => [DESCRIBE_HEADERS[i] ?? '', value]);
    await writeTable(io, ['What', { title: 'Value', shorten: 'end' }], lines);
    // The partitions follow the table, because a cell would cut their list.
    const names = partitions.toSorted(comparePartitions).map(nameOfPartition);
    io.stdout.write(`\n${wrapped(`Partitions: ${names.join(', ') || 'none'}`, io.columns)}\n`);
  } else await printTable(run, DESCRIBE_HEADERS, [row]);
}

const PRODUCER_HEADERS = [
  'ProducerId',
  'ProducerEpoch',
  'LatestCoordinatorEpoch',
  'LastSequence',
  'LastTimestamp',
  'CurrentTransactionStartOffset',
] as const;

async function describeProducersOf(run: SubcommandRun): Promise<void> {
  const { admin, parsed } = run;
  const brokerId = parsed.numberOf('broker-id');
  const topic = parsed.valueOf('topic') ?? '';
  const partition = parsed.numberOf('partition') ?? 0;
  const name = partitionName(topic, partition);
  const where = brokerId === undefined ? 'leader' : `broker ${brokerId}`;
  const what = `Failed to describe producers for partition ${name} on ${where}`;
  const results = await describeProducers(admin, [{ topic, partition }], { brokerId }).catch((error: unknown) => {
    throw failure(what, error);
  });
  const producers = valueOrFailure(what, results.get(name) ?? []);
  const rows = producers.map((producer) => [
    String(producer.producerId),
    String(producer.producerEpoch),
    String(producer.coordinatorEpoch),
    String(producer.lastSequence),
    String(producer.lastTimestamp),
    producer.currentTransactionStartOffset === -1 ? 'None' : String(producer.currentTransactionStartOffset),
  ]);
  await printTable(run, PRODUCER_HEADERS, rows);
}

interface AbortTarget {
  readonly producerId: ExactInt64;
  readonly producerEpoch: number;
  readonly coordinatorEpoch: number;
}

async function openTransactionAt(
  { admin }: SubcommandRun,
  topic: string,
  partition: number,
  startOffset: number,
): Promise<AbortTarget> {
  const name = partitionName(topic, partition);
  const what = `Failed to validate producer state for partition ${name}`;
  const results = await describeProducers(admin, [{ topic, partition }]).catch((error: unknown) => {
    throw failure(what, error);
  });
  const producers = valueOrFailure(what, results.get(name) ?? []);
  const producer = producers.find((candidate) => candidate.currentTransactionStartOffset === startOffset);
  if (producer === undefined) {
    throw terse(`Could not find any open transactions starting at offset ${startOffset} on partition ${name}`);
  }
  return { ...producer, coordinatorEpoch: Math.max(0, producer.coordinatorEpoch) };
}

function givenTransaction({ parsed }: SubcommandRun, producerId: ExactInt64): AbortTarget {
  const producerEpoch = parsed.numberOf('producer-epoch');
  if (producerEpoch === undefined) throw terse('Missing required argument --producer-epoch');
  const coordinatorEpoch = parsed.numberOf('coordinator-epoch');
  if (coordinatorEpoch === undefined) throw terse('Missing required argument --coordinator-epoch');
  // A transaction that hangs before its producer's first completed one has the coordinator epoch -1. 0 is used instead, because
  // it is never higher than the epoch that a leader knows.
  return { producerId, producerEpoch, coordinatorEpoch: Math.max(0, coordinatorEpoch) };
}

async function abort(run: SubcommandRun): Promise<void> {
  const { admin, parsed } = run;
  const topic = parsed.valueOf('topic') ?? '';
  const partition = parsed.numberOf('partition') ?? 0;
  const startOffset = parsed.numberOf('start-offset');
  const producerId = parsed.valueOf('producer-id');
  let target: AbortTarget;
  if (startOffset !== undefined) target = await openTransactionAt(run, topic, partition, startOffset);
  else if (producerId !== undefined) target = givenTransaction(run, toExactInt64(BigInt(producerId)));
  else {
    throw terse(
      'The transaction to abort must be identified either with --start-offset (for brokers on 3.0 or above) or with ' +
        '--producer-id, --producer-epoch, and --coordinator-epoch (for older brokers)',
    );
  }
  const { producerId: id, producerEpoch, coordinatorEpoch } = target;
  await askBeforeAbort(run, { topic, partition }, id);
  const spec =
    `AbortTransactionSpec(topicPartition=${partitionName(topic, partition)}, producerId=${id}, ` +
    `producerEpoch=${producerEpoch}, coordinatorEpoch=${coordinatorEpoch})`;
  await abortTransaction(admin, { topic, partition, producerId: id, producerEpoch, coordinatorEpoch }).catch(
    (error: unknown) => {
      throw failure(`Failed to abort transaction ${spec}`, error, abortWording(run, spec, coordinatorEpoch));
    },
  );
  confirm(run, `The transaction of producer ${id} is aborted in ${partitionName(topic, partition)}.`);
}

/** Says what has happened to a transaction that was in the state `stateBefore`. */
function terminationText(id: string, stateBefore: string | undefined): string {
  switch (stateBefore) {
    case undefined:
      return `${id} has no open transaction now`;
    case 'Ongoing':
    case 'PrepareAbort':
    case 'PrepareEpochFence':
      return `The open transaction of ${id} is aborted`;
    case 'PrepareCommit':
      return `The transaction of ${id} was already being committed, so nothing was aborted`;
    default:
      return `${id} had no open transaction, so nothing was aborted`;
  }
}

async function forceTerminate(run: SubcommandRun): Promise<void> {
  const { admin, parsed, io } = run;
  const id = parsed.valueOf('transactionalId') ?? '';
  const what = `Failed to force terminate transactionalId \`${id}\``;
  // Fencing creates an id that does not exist.
  const stateBefore = isWatched(io) ? await stateOfExistingId(run, id) : undefined;
  const results = await fenceProducers(admin, [id]).catch((error: unknown) => {
    throw failure(what, error);
  });
  for (const result of results.values()) valueOrFailure(what, result, coordinatorWording('InitProducerId', id));
  confirm(run, `${terminationText(id, stateBefore)}. A producer that used this id is fenced.`);
}

/** The subcommands by name. */
export const SUBCOMMANDS: Readonly<Record<string, (run: SubcommandRun) => Promise<void>>> = {
  list,
  describe,
  'describe-producers': describeProducersOf,
  abort,
  'find-hanging': (run) => findHanging(run, printTable),
  forceTerminateTransaction: forceTerminate,
};
