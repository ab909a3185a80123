import { describeProducers } from '../../../client/admin/producers.ts';
import {
  abortTransaction,
  describeTransactions,
  fenceProducers,
  listTransactions,
} from '../../../client/admin/transactions.ts';
import { type ExactInt64, toExactInt64 } from '../../../common/base/java/exact-int64.ts';
import { inHashOrder, topicPartitionHash } from '../../../common/base/java/hash.ts';
import { KafkaError } from '../../../common/base/kafka-error.ts';
import { comparePartitions, nameOfPartition, partitionName } from '../../../common/base/topic-partition.ts';
import { printMessage } from '../../framework/render.ts';
import { paddedTable } from '../../java/padded-table.ts';
import { isTerminalOutput, writeTable } from '../../terminal/terminal.ts';
import type { SubcommandContext } from '../admin/admin-session.ts';
import { terseError } from '../output/failures.ts';
import { printJson } from '../output/json-output.ts';
import { confirmAbort, isUnknownId, rejectUnknownId, stateOfExistingId } from './checks.ts';
import {
  abortErrorFormatter,
  coordinatorErrorFormatter,
  listErrorFormatter,
  requestFailure,
  valueOrThrow,
} from './failure.ts';
import { findHanging } from './find-hanging.ts';

/** The columns that are dropped in a narrow terminal. */
const OPTIONAL_COLUMNS: Readonly<Record<string, { dropOrder: number }>> = {
  Coordinator: { dropOrder: 1 },
  CoordinatorEpoch: { dropOrder: 1 },
  LatestCoordinatorEpoch: { dropOrder: 1 },
  LastSequence: { dropOrder: 2 },
  LastTimestamp: { dropOrder: 3 },
  ProducerEpoch: { dropOrder: 4 },
  ProducerId: { dropOrder: 5 },
};

function formatTimestamps(headers: readonly string[], row: readonly string[]): string[] {
  return row.map((cell, i) => {
    const isTime = /(?:Timestamp|StartTimeMs)$/.test(headers[i] ?? '') && Number(cell) > 0;
    return isTime ? new Date(Number(cell)).toLocaleString('sv') : cell;
  });
}

/** Prints a table: padded for a pipe, drawn for a terminal, objects for JSON. */
async function printTable(
  { parsed, io }: SubcommandContext,
  headers: readonly string[],
  rows: readonly (readonly string[])[],
): Promise<void> {
  if (parsed.output === 'json') {
    printJson(
      io,
      rows.map((row) => Object.fromEntries(row.map((cell, i) => [headers[i] ?? '', cell]))),
    );
  } else if (io.terminal.stdout) {
    const columns = headers.map((title) => ({ title, ...OPTIONAL_COLUMNS[title] }));
    await writeTable(io, columns, rows.map((row) => formatTimestamps(headers, row)).sort(), 'Nothing was found.');
  } else io.stdout.write(paddedTable(headers, rows));
}

/** Prints only at a terminal. Kafka's tool prints nothing. */
function printSuccess({ io }: SubcommandContext, message: string): void {
  if (io.terminal.stdout) printMessage(io, `${message}\n`);
}

async function list(context: SubcommandContext): Promise<void> {
  const { admin, parsed } = context;
  const options = {
    durationMs: parsed.numberOf('duration-filter'),
    transactionalIdPattern: parsed.valueOf('transactional-id-pattern'),
  };
  const results = await listTransactions(admin, options).catch((error: unknown) => {
    throw requestFailure('Failed to list transactions', error);
  });
  const rows = [...results].flatMap(([brokerId, result]) =>
    valueOrThrow('Failed to list transactions', result, listErrorFormatter(context, brokerId)).map(
      ({ transactionalId, producerId, state }) => [transactionalId, String(brokerId), String(producerId), state],
    ),
  );
  await printTable(context, ['TransactionalId', 'Coordinator', 'ProducerId', 'TransactionState'], rows);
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

async function describe(context: SubcommandContext): Promise<void> {
  const { admin, parsed, io } = context;
  const id = parsed.valueOf('transactional-id') ?? '';
  const errorPrefix = `Failed to describe transaction state of transactional-id \`${id}\``;
  const results = await describeTransactions(admin, [id]).catch((error: unknown) => {
    throw requestFailure(errorPrefix, error);
  });
  const found = results.get(id) ?? new KafkaError('TRANSACTIONAL_ID_NOT_FOUND');
  if (isTerminalOutput(io) && isUnknownId(found)) await rejectUnknownId(context, id);
  const result = valueOrThrow(errorPrefix, found, coordinatorErrorFormatter('DescribeTransactions', id));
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
    const lines = formatTimestamps(DESCRIBE_HEADERS, row.slice(0, -1)).map((value, i) => [
      DESCRIBE_HEADERS[i] ?? '',
      value,
    ]);
    await writeTable(io, ['What', { title: 'Value', shorten: 'end' }], lines);
    // The partitions follow the table, because a cell would cut their list.
    const names = partitions.toSorted(comparePartitions).map(nameOfPartition);
    printMessage(io, `\nPartitions: ${names.join(', ') || 'none'}\n`);
  } else await printTable(context, DESCRIBE_HEADERS, [row]);
}

const PRODUCER_HEADERS = [
  'ProducerId',
  'ProducerEpoch',
  'LatestCoordinatorEpoch',
  'LastSequence',
  'LastTimestamp',
  'CurrentTransactionStartOffset',
] as const;

async function describeProducersOf(context: SubcommandContext): Promise<void> {
  const { admin, parsed } = context;
  const brokerId = parsed.numberOf('broker-id');
  const topic = parsed.valueOf('topic') ?? '';
  const partition = parsed.numberOf('partition') ?? 0;
  const name = partitionName(topic, partition);
  const brokerText = brokerId === undefined ? 'leader' : `broker ${brokerId}`;
  const errorPrefix = `Failed to describe producers for partition ${name} on ${brokerText}`;
  const results = await describeProducers(admin, [{ topic, partition }], { brokerId }).catch((error: unknown) => {
    throw requestFailure(errorPrefix, error);
  });
  const producers = valueOrThrow(errorPrefix, results.get(name) ?? []);
  const rows = producers.map((producer) => [
    String(producer.producerId),
    String(producer.producerEpoch),
    String(producer.coordinatorEpoch),
    String(producer.lastSequence),
    String(producer.lastTimestamp),
    producer.currentTransactionStartOffset === -1 ? 'None' : String(producer.currentTransactionStartOffset),
  ]);
  await printTable(context, PRODUCER_HEADERS, rows);
}

interface AbortTarget {
  readonly producerId: ExactInt64;
  readonly producerEpoch: number;
  readonly coordinatorEpoch: number;
}

async function openTransactionAt(
  { admin }: SubcommandContext,
  topic: string,
  partition: number,
  startOffset: number,
): Promise<AbortTarget> {
  const name = partitionName(topic, partition);
  const errorPrefix = `Failed to validate producer state for partition ${name}`;
  const results = await describeProducers(admin, [{ topic, partition }]).catch((error: unknown) => {
    throw requestFailure(errorPrefix, error);
  });
  const producers = valueOrThrow(errorPrefix, results.get(name) ?? []);
  const producer = producers.find((candidate) => candidate.currentTransactionStartOffset === startOffset);
  if (producer === undefined) {
    throw terseError(`Could not find any open transactions starting at offset ${startOffset} on partition ${name}`);
  }
  return { ...producer, coordinatorEpoch: Math.max(0, producer.coordinatorEpoch) };
}

function abortTargetFromArgs({ parsed }: SubcommandContext, producerId: ExactInt64): AbortTarget {
  const producerEpoch = parsed.numberOf('producer-epoch');
  if (producerEpoch === undefined) throw terseError('Missing required argument --producer-epoch');
  const coordinatorEpoch = parsed.numberOf('coordinator-epoch');
  if (coordinatorEpoch === undefined) throw terseError('Missing required argument --coordinator-epoch');
  // A transaction that hangs before its producer's first completed one has the coordinator epoch -1. 0 is used instead, because
  // it is never higher than the epoch that a leader knows.
  return { producerId, producerEpoch, coordinatorEpoch: Math.max(0, coordinatorEpoch) };
}

async function abort(context: SubcommandContext): Promise<void> {
  const { admin, parsed } = context;
  const topic = parsed.valueOf('topic') ?? '';
  const partition = parsed.numberOf('partition') ?? 0;
  const startOffset = parsed.numberOf('start-offset');
  const producerId = parsed.valueOf('producer-id');
  let target: AbortTarget;
  if (startOffset !== undefined) target = await openTransactionAt(context, topic, partition, startOffset);
  else if (producerId !== undefined) target = abortTargetFromArgs(context, toExactInt64(BigInt(producerId)));
  else {
    throw terseError(
      'The transaction to abort must be identified either with --start-offset (for brokers on 3.0 or above) or with ' +
        '--producer-id, --producer-epoch, and --coordinator-epoch (for older brokers)',
    );
  }
  const { producerId: id, producerEpoch, coordinatorEpoch } = target;
  await confirmAbort(context, { topic, partition }, id);
  const spec =
    `AbortTransactionSpec(topicPartition=${partitionName(topic, partition)}, producerId=${id}, ` +
    `producerEpoch=${producerEpoch}, coordinatorEpoch=${coordinatorEpoch})`;
  await abortTransaction(admin, { topic, partition, producerId: id, producerEpoch, coordinatorEpoch }).catch(
    (error: unknown) => {
      throw requestFailure(
        `Failed to abort transaction ${spec}`,
        error,
        abortErrorFormatter(context, spec, coordinatorEpoch),
      );
    },
  );
  printSuccess(context, `The transaction of producer ${id} is aborted in ${partitionName(topic, partition)}.`);
}

/** Describes the effect of fencing on a transaction that was in `stateBefore`. */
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

async function forceTerminate(context: SubcommandContext): Promise<void> {
  const { admin, parsed, io } = context;
  const id = parsed.valueOf('transactionalId') ?? '';
  const errorPrefix = `Failed to force terminate transactionalId \`${id}\``;
  // Fencing creates an id that does not exist.
  const stateBefore = isTerminalOutput(io) ? await stateOfExistingId(context, id) : undefined;
  const results = await fenceProducers(admin, [id]).catch((error: unknown) => {
    throw requestFailure(errorPrefix, error);
  });
  for (const result of results.values())
    valueOrThrow(errorPrefix, result, coordinatorErrorFormatter('InitProducerId', id));
  printSuccess(context, `${terminationText(id, stateBefore)}. A producer that used this id is fenced.`);
}

export const SUBCOMMANDS: Readonly<Record<string, (context: SubcommandContext) => Promise<void>>> = {
  list,
  describe,
  'describe-producers': describeProducersOf,
  abort,
  'find-hanging': (context) => findHanging(context, printTable),
  forceTerminateTransaction: forceTerminate,
};
