import type { Timer } from '../../../../common/base/clock.ts';
import { getOrInsert } from '../../../../common/base/get-or-insert.ts';
import { KafkaError } from '../../../../common/base/kafka-error.ts';
import type { Uuid } from '../../../../common/base/uuid.ts';
import { ErrorCode, errorNameOf } from '../../../../common/protocol/error-codes.ts';
import type { AssignReplicasToDirsResponseInput } from '../../../../common/protocol/messages/73-assign-replicas-to-dirs.ts';
import type { PickNodeContext } from '../../config/node-context.ts';
import type { ControllerChannel } from '../../peers/controller-channel.ts';

export interface DirectoryAssignmentsOptions extends PickNodeContext<'nodeId' | 'clock' | 'logger'> {
  readonly channel: Pick<ControllerChannel, 'assignReplicasToDirs'>;
  brokerEpoch(): number;
}

interface Assignment {
  readonly topicId: Uuid;
  readonly partition: number;
  readonly directoryId: Uuid;
}

/** The maximum number of partitions in a request, the same as in Kafka. */
const MAX_PARTITIONS_PER_REQUEST = 2250;
const RETRY_BACKOFF_MS = 1000;

/** Reports the log directory of a replica to the controller when the metadata has another one (KIP-858). */
export class DirectoryAssignments {
  readonly #options: DirectoryAssignmentsOptions;
  readonly #assignments = new Map<string, Assignment>();
  #isInFlight = false;
  #isClosed = false;
  #timer: Timer | undefined;

  constructor(options: DirectoryAssignmentsOptions) {
    this.#options = options;
  }

  /** Schedules a report for the next event loop iteration, batched with others. */
  assign(topicId: Uuid, partition: number, directoryId: Uuid): void {
    const key = `${topicId}-${partition}`;
    if (this.#assignments.get(key)?.directoryId === directoryId) return;
    this.#assignments.set(key, { topicId, partition, directoryId });
    this.#scheduleSend(0);
  }

  /** Drops a report: the metadata is already correct, or the replica is gone. */
  cancel(topicId: Uuid, partition: number): void {
    if (this.#assignments.size > 0) this.#assignments.delete(`${topicId}-${partition}`);
  }

  #scheduleSend(delayMs: number): void {
    if (this.#isClosed || this.#isInFlight) return;
    this.#timer ??= this.#options.clock.schedule(delayMs, () => this.#send());
  }

  #send(): void {
    this.#timer = undefined;
    if (this.#isClosed || this.#isInFlight || this.#assignments.size === 0) return;
    this.#isInFlight = true;
    const { nodeId, brokerEpoch, channel, logger } = this.#options;
    const sent = [...this.#assignments].slice(0, MAX_PARTITIONS_PER_REQUEST);
    const directories = groupByDirectory(sent.map(([, assignment]) => assignment));
    channel.assignReplicasToDirs({ brokerId: nodeId, brokerEpoch: brokerEpoch(), directories }, (result) => {
      this.#isInFlight = false;
      if (result instanceof KafkaError) {
        logger.warn(`log directories could not be reported to the controller: ${result.errorName}`);
        this.#scheduleSend(RETRY_BACKOFF_MS);
        return;
      }
      const hasFailed = this.#handleResponse(new Map(sent), result);
      if (this.#assignments.size > 0) this.#scheduleSend(hasFailed ? RETRY_BACKOFF_MS : 0);
    });
  }

  #handleResponse(sent: ReadonlyMap<string, Assignment>, response: AssignReplicasToDirsResponseInput): boolean {
    let hasFailed = false;
    for (const { topics = [] } of response.directories ?? []) {
      for (const { topicId = '', partitions = [] } of topics) {
        for (const { partitionIndex = -1, errorCode = 0 } of partitions) {
          const key = `${topicId}-${partitionIndex}`;
          if (errorCode !== ErrorCode.NONE) {
            hasFailed = true;
            this.#options.logger.warn(`the log directory of ${key} was refused: ${errorNameOf(errorCode)}`);
          } else if (this.#assignments.get(key) === sent.get(key)) this.#assignments.delete(key);
        }
      }
    }
    return hasFailed;
  }

  close(): void {
    this.#isClosed = true;
    this.#timer?.cancel();
    this.#assignments.clear();
  }
}

function groupByDirectory(assignments: readonly Assignment[]) {
  const directories = new Map<Uuid, Map<Uuid, { partitionIndex: number }[]>>();
  for (const { topicId, partition, directoryId } of assignments) {
    const topics = getOrInsert(directories, directoryId, () => new Map());
    getOrInsert(topics, topicId, () => []).push({ partitionIndex: partition });
  }
  return [...directories].map(([id, topics]) => ({
    id,
    topics: [...topics].map(([topicId, partitions]) => ({ topicId, partitions })),
  }));
}
