import type { LosslessJson } from '../../../common/base/text/json-values.ts';
import { nameOfPartition, partitionName, type TopicPartition } from '../../../common/base/topic-partition.ts';
import { adminCommandFailed, parseInteger } from '../../java/errors.ts';
import {
  arrayIn,
  checkVersion,
  type FileReadContext,
  fieldOf,
  findDuplicates,
  integerOf,
  objectOf,
  partitionIn,
  readJsonFile,
  stringOf,
} from '../admin/json-file.ts';

/** A partition and its planned replicas. */
export interface PlannedPartition extends TopicPartition {
  readonly replicas: readonly number[];
  /** A directory for each replica, or `any`. */
  readonly logDirs: readonly string[];
}

export const ANY_LOG_DIR = 'any';

function plannedPartition(item: LosslessJson): PlannedPartition {
  const entry = objectOf(item);
  const { topic, partition } = partitionIn(entry);
  const listIn = (name: string) => arrayIn(entry, name, '`JSON array` value');
  const replicas = listIn('replicas').map(integerOf);
  const logDirs = entry.has('log_dirs') ? listIn('log_dirs').map(stringOf) : replicas.map(() => ANY_LOG_DIR);
  if (replicas.length !== logDirs.length) {
    throw adminCommandFailed(
      `Size of replicas list [${replicas.join(', ')}] is different from size of log dirs list ` +
        `[${logDirs.join(', ')}] for partition ${partitionName(topic, partition)}`,
    );
  }
  return { topic, partition, replicas, logDirs };
}

/** Reads a `--reassignment-json-file`. Throws JavaException with Kafka's texts. */
export function readPlan(path: string, io: FileReadContext): PlannedPartition[] {
  const document = readJsonFile(path, io);
  checkVersion(document);
  return document.has('partitions') ? arrayIn(document, 'partitions').map(plannedPartition) : [];
}

/** Checks a plan for `--execute`. Throws JavaException with Kafka's texts. */
export function checkPlan(plan: readonly PlannedPartition[]): void {
  if (plan.length === 0) throw adminCommandFailed('Partition reassignment list cannot be empty');
  const empty = plan.find(({ replicas }) => replicas.length === 0);
  if (empty !== undefined) throw adminCommandFailed('Partition replica list cannot be empty');
  const duplicates = findDuplicates(plan.map(nameOfPartition));
  if (duplicates.length > 0) {
    throw adminCommandFailed(`Partition reassignment contains duplicate topic partitions: ${duplicates.join(',')}`);
  }
  const withDuplicates = plan.filter(({ replicas }) => findDuplicates(replicas).length > 0);
  if (withDuplicates.length > 0) {
    const texts = withDuplicates.map(({ topic, partition, replicas }) => {
      return `${partitionName(topic, partition)} contains multiple entries for ${findDuplicates(replicas).join(',')}`;
    });
    throw adminCommandFailed(`Partition replica lists may not contain duplicate entries: ${texts.join('. ')}`);
  }
}

/** Reads a `--topics-to-move-json-file`. */
export function readTopics(path: string, io: FileReadContext): string[] {
  const document = readJsonFile(path, io, 'The input string is not a valid JSON');
  checkVersion(document);
  const topics = document.has('topics')
    ? arrayIn(document, 'topics').map((item) => stringOf(fieldOf(objectOf(item), 'topic')))
    : [];
  const duplicates = findDuplicates(topics);
  if (duplicates.length > 0) {
    throw adminCommandFailed(`List of topics to reassign contains duplicate entries: [${duplicates.join(', ')}]`);
  }
  return topics;
}

/** Reads `--broker-list`. */
export function readBrokers(text: string): number[] {
  const brokers = text.split(',').map(parseInteger);
  const duplicates = findDuplicates(brokers);
  if (duplicates.length > 0)
    throw adminCommandFailed(`Broker list contains duplicate entries: [${duplicates.join(', ')}]`);
  return brokers;
}
