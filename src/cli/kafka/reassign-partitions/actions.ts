import { describeCluster } from '../../../client/admin/cluster/cluster.ts';
import {
  alterPartitionReassignments,
  listPartitionReassignments,
  type PartitionReassignment,
} from '../../../client/admin/topics/partitions.ts';
import type { KafkaClient } from '../../../client/index.ts';
import { KafkaError } from '../../../common/base/kafka-error.ts';
import { plural } from '../../../common/base/text/counts.ts';
import {
  comparePartitions,
  nameOfPartition,
  partitionName,
  type TopicPartition,
} from '../../../common/base/topic-partition.ts';
import { CommandError } from '../../framework/error.ts';
import { printMessage } from '../../framework/render.ts';
import { adminCommandFailed, javaMessageOf } from '../../java/errors.ts';
import { withProgress } from '../../terminal/progress.ts';
import { withExecutionException } from '../admin/admin-session.ts';
import { operationFailed } from '../admin/json-file.ts';
import { printJson } from '../output/json-output.ts';
import {
  assignmentJson,
  currentPartitions,
  logDirsOf,
  partitionsOfTopics,
  reassignmentStatesOf,
} from './assignments.ts';
import {
  directoryMoveStates,
  directoryMovesOf,
  isMoveDone,
  moveStateText,
  startDirectoryMoves,
} from './directory-moves.ts';
import type { ReassignContext } from './options.ts';
import { placeReplicas } from './placement.ts';
import { ANY_LOG_DIR, checkPlan, type PlannedPartition, readBrokers, readPlan, readTopics } from './plan-file.ts';
import { clearThrottles, throttleMoves } from './throttles.ts';
import { printTransferProgress } from './transfer.ts';

function terse(message: string): CommandError {
  return new CommandError('FAILED', message, { kafka: { stdout: `${message}\n` } });
}

function partitionList(partitions: readonly TopicPartition[]): string {
  return partitions.toSorted(comparePartitions).map(nameOfPartition).join(',');
}

function planOf({ line, io }: ReassignContext): PlannedPartition[] {
  return readPlan(line.valueOf('reassignment-json-file') ?? '', io);
}

async function generate(context: ReassignContext): Promise<void> {
  const { admin, line, io } = context;
  const brokerIds = readBrokers(line.valueOf('broker-list') ?? '');
  const topics = readTopics(line.valueOf('topics-to-move-json-file') ?? '', io);
  const current = await partitionsOfTopics(admin, topics);
  const isRackAware = !line.has('disable-rack-aware');
  const { nodes } = await withExecutionException(describeCluster(admin));
  const brokers = nodes
    .filter(({ id }) => brokerIds.includes(id))
    .map(({ id, rack }) => ({ id, rack: isRackAware ? rack : null }));
  const rackless = brokers.filter(({ rack }) => rack === null).length;
  if (isRackAware && rackless > 0 && rackless < brokers.length) {
    throw operationFailed(
      'Not all brokers have rack information. Add --disable-rack-aware in command line to make replica assignment ' +
        'without rack information.',
    );
  }
  const proposed: PlannedPartition[] = topics.flatMap((topic) => {
    const topicPartitions = current.filter((partition) => partition.topic === topic).sort(comparePartitions);
    const placed = placeReplicas(brokers, topicPartitions.length, topicPartitions[0]?.replicas.length ?? 0, io.random);
    return placed.map((replicas, partition) => ({
      topic,
      partition,
      replicas,
      logDirs: replicas.map(() => ANY_LOG_DIR),
    }));
  });
  const withDirs = await logDirsOf(admin, current);
  if (line.output === 'json') {
    printJson(io, { current: JSON.parse(assignmentJson(withDirs)), proposed: JSON.parse(assignmentJson(proposed)) });
    return;
  }
  io.stdout.write(`Current partition replica assignment\n${assignmentJson(withDirs)}\n\n`);
  io.stdout.write(`Proposed partition reassignment configuration\n${assignmentJson(proposed)}\n`);
}

const EXISTING_REASSIGNMENT_MESSAGE =
  'Cannot execute because there is an existing partition assignment.  Use --additional to override this and create a ' +
  'new partition assignment in addition to the existing one. The --additional flag can also be used to change the ' +
  'throttle by resubmitting the current reassignment.';

async function checkBrokers(admin: KafkaClient, plan: readonly PlannedPartition[]): Promise<void> {
  const { nodes } = await withExecutionException(describeCluster(admin));
  const known = nodes.map(({ id }) => id);
  const unknown = plan.flatMap(({ replicas }) => replicas).find((id) => !known.includes(id));
  if (unknown !== undefined) throw adminCommandFailed(`Unknown broker id ${unknown}`);
}

async function execute(context: ReassignContext): Promise<void> {
  const { admin, line, io } = context;
  const plan = planOf(context);
  checkPlan(plan);
  const running = await withExecutionException(listPartitionReassignments(admin));
  if (running.length > 0 && !line.has('additional')) throw terse(EXISTING_REASSIGNMENT_MESSAGE);
  await checkBrokers(admin, plan);
  const current = await currentPartitions(admin, plan);
  const before = assignmentJson(await logDirsOf(admin, current));
  if (line.output === 'text') {
    io.stdout.write(`Current partition replica assignment\n\n${before}\n\n`);
    printMessage(io, 'Save this to use as the --reassignment-json-file option during rollback\n');
  }
  const directoryMoves = directoryMovesOf(plan);
  await throttleMoves(context, plan, current, running, directoryMoves);
  const allowReplicationFactorChange = !line.has('disallow-replication-factor-change');
  const results = await withProgress(io, { label: 'Starting reassignments' }, () =>
    withExecutionException(alterPartitionReassignments(admin, plan, { allowReplicationFactorChange })),
  );
  throwFailures('Error reassigning partition(s):', plan, results);
  if (line.output === 'text')
    printMessage(
      io,
      `Successfully started partition ${plural(plan.length, 'reassignment')} for ${partitionList(plan)}\n`,
    );
  await startDirectoryMoves(context, directoryMoves);
  if (line.output === 'json') {
    printJson(io, { before: JSON.parse(before), started: partitionList(plan).split(','), directoryMoves });
  }
}

function throwFailures(
  title: string,
  partitions: readonly TopicPartition[],
  results: ReadonlyMap<string, KafkaError | undefined>,
): void {
  const lines = partitions.toSorted(comparePartitions).flatMap(({ topic, partition }) => {
    const name = partitionName(topic, partition);
    const error = results.get(name);
    return error instanceof KafkaError ? [`${name}: ${javaMessageOf(error)}`] : [];
  });
  if (lines.length > 0) throw terse([title, ...lines].join('\n'));
}

async function verify(context: ReassignContext): Promise<void> {
  const { admin, line, io } = context;
  const plan = planOf(context);
  const running = await withExecutionException(listPartitionReassignments(admin));
  const states = await reassignmentStatesOf(admin, plan.toSorted(comparePartitions), running);
  const documents: unknown[] = [];
  if (line.output === 'text') io.stdout.write('Status of partition reassignment:\n');
  for (const { partition, current, isRunning } of states) {
    const name = nameOfPartition(partition);
    const target = partition.replicas.join(',');
    const isDone = !isRunning && current.join(',') === target;
    documents.push({ partition: name, replicas: current, isRunning, isDone });
    if (line.output === 'json') continue;
    if (isRunning) printMessage(io, `Reassignment of partition ${name} is still in progress.\n`);
    else if (isDone) io.stdout.write(`Reassignment of partition ${name} is completed.\n`);
    else {
      const text = `replica set is ${current.join(',')} rather than ${target}.`;
      printMessage(io, `There is no active reassignment of partition ${name}, but ${text}\n`);
    }
  }
  const moves = await directoryMoveStates(admin, plan);
  if (line.output === 'json') printJson(io, { partitions: documents, directoryMoves: moves });
  else {
    io.stdout.write(moves.length === 0 ? '\n' : moves.map(moveStateText).join(''));
    const planned = new Set(plan.map(nameOfPartition));
    const plannedReassignments = running.filter(({ topic, partition }) => planned.has(partitionName(topic, partition)));
    const activeMoves = moves.filter((state) => !isMoveDone(state)).map(({ move }) => move);
    await printTransferProgress(context, plannedReassignments, activeMoves);
  }
  const isComplete = running.length === 0 && moves.every(isMoveDone);
  if (isComplete && !line.has('preserve-throttles')) await clearThrottles(context, plan);
}

async function cancel(context: ReassignContext): Promise<void> {
  const { admin, line, io } = context;
  const plan = planOf(context);
  const running = (await withExecutionException(listPartitionReassignments(admin, plan))).filter(
    ({ addingReplicas, removingReplicas }) => addingReplicas.length > 0 || removingReplicas.length > 0,
  );
  if (running.length > 0) {
    const cancellations = running.map(({ topic, partition }) => ({ topic, partition, replicas: null }));
    const results = await withExecutionException(alterPartitionReassignments(admin, cancellations));
    const failed = [...results.values()].filter((result) => result instanceof KafkaError).length;
    throwFailures(`Error cancelling partition ${plural(failed, 'reassignment')} for:`, running, results);
  }
  const cancelled = running.length === 0 ? [] : partitionList(running).split(',');
  if (line.output === 'text') {
    const done = `Successfully cancelled partition ${plural(running.length, 'reassignment')} for: ${cancelled.join(',')}\n`;
    io.stdout.write(running.length > 0 ? done : 'None of the specified partition reassignments are active.\n');
  }
  // A move is cancelled by a new move to the replica's present directory.
  const active = (await directoryMoveStates(admin, plan)).flatMap(({ move, current, future }) =>
    future === undefined || current === undefined ? [] : [{ ...move, logDir: current }],
  );
  if (active.length > 0) await startDirectoryMoves(context, active);
  // Kafka's tool prints no line end here.
  else if (line.output === 'text') printMessage(io, 'None of the specified partition moves are active.');
  if (line.output === 'json') printJson(io, { cancelled, directoryMoves: active });
  if (!line.has('preserve-throttles')) await clearThrottles(context, plan);
}

function reassignmentLine({
  topic,
  partition,
  replicas,
  addingReplicas,
  removingReplicas,
}: PartitionReassignment): string {
  const adding = addingReplicas.length === 0 ? '' : ` adding: ${addingReplicas.join(',')}.`;
  const removing = removingReplicas.length === 0 ? '' : ` removing: ${removingReplicas.join(',')}.`;
  return `${partitionName(topic, partition)}: replicas: ${replicas.join(',')}.${adding}${removing}\n`;
}

async function list({ admin, line, io }: ReassignContext): Promise<void> {
  const running = (await withExecutionException(listPartitionReassignments(admin))).toSorted(comparePartitions);
  if (line.output === 'json') printJson(io, running);
  else if (running.length === 0) io.stdout.write('No partition reassignments found.\n');
  else printMessage(io, `Current partition reassignments:\n${running.map(reassignmentLine).join('')}`);
}

/** The actions by their options. */
export const ACTION_HANDLERS = { generate, execute, verify, cancel, list } as const;
