import type { Timer } from '../../../common/base/clock.ts';
import { OFFSETS_TOPIC, SCHEMAS_TOPIC } from '../../../common/base/internal-topics.ts';
import { KafkaError } from '../../../common/base/kafka-error.ts';
import { INTERNAL_REPLICATION, MAX_INTERNAL_REPLICAS } from '../../../common/configs/internal-replication.ts';
import { ErrorCode, errorNameOf } from '../../../common/protocol/error-codes.ts';
import { usableBrokers } from '../../metadata/controller/topics/replica-placement.ts';
import type { MetadataDelta } from '../../metadata/metadata-delta.ts';
import { RESOURCE_TOPIC, type TopicImage } from '../../metadata/metadata-image.ts';
import { isActive } from '../../metadata/registrations.ts';
import type { PickNodeContext } from '../config/node-context.ts';
import type { ControllerChannel } from '../peers/controller-channel.ts';

export interface InternalTopicExpanderOptions
  extends PickNodeContext<'nodeId' | 'clock' | 'logger' | 'config' | 'image'> {
  readonly channel: Pick<ControllerChannel, 'alterPartitionReassignments' | 'incrementalAlterConfigs'>;
}

const MIN_ISR = 'min.insync.replicas';
const OP_SET = 0;
const TIMEOUT_MS = 30_000;
/** The pause after a request, so that its metadata records can arrive. */
const METADATA_WAIT_MS = 200;

/**
 * Raises the replication factor of the internal topics up to three, unless it is configured. A client can connect
 * before all brokers have started, so a topic is created on the registered brokers, and gets more replicas when others
 * join.
 */
export class InternalTopicExpander {
  readonly #options: InternalTopicExpanderOptions;
  /** The topics to check until they are fully replicated. The value is true when replicas had to be added. */
  readonly #pending = new Map<string, boolean>();
  /** The ids of the brokers that were registered when this one started, or have been active since. */
  #knownBrokers: Set<number> | undefined;
  #isRequestInFlight = false;
  #timer: Timer | undefined;
  #isClosed = false;

  constructor(options: InternalTopicExpanderOptions) {
    this.#options = options;
  }

  /** Called when the broker has caught up with the metadata. Before that, the image may be stale. */
  start(): void {
    this.#knownBrokers = new Set(this.#options.image.brokers.keys());
  }

  metadataChanged({ brokers }: MetadataDelta): void {
    const { config, image } = this.#options;
    // Stopped brokers count too, because replicas can be assigned to them.
    if (brokers.size > 0) config.updateBrokerCount(usableBrokers(image.brokers.values(), () => false).length);
    const known = this.#knownBrokers;
    if (known === undefined) return;
    for (const id of brokers) {
      if (!isActive(image.brokers.get(id))) continue;
      for (const name of INTERNAL_REPLICATION.keys()) this.#watch(name);
      if (!known.has(id) && known.size < MAX_INTERNAL_REPLICAS) this.#watch(SCHEMAS_TOPIC);
      known.add(id);
    }
    this.#reconcile();
  }

  // The schemas topic has no replication factor config, and its creator may have chosen its replicas. It is only
  // expanded when the cluster grows.
  #watch(name: string): void {
    const { factor = '' } = INTERNAL_REPLICATION.get(name) ?? INTERNAL_REPLICATION.get(OFFSETS_TOPIC) ?? {};
    if (this.#options.config.hasLocalDefault(factor) && !this.#pending.has(name)) this.#pending.set(name, false);
  }

  #reconcile(): void {
    const { nodeId, image } = this.#options;
    for (const [name, hasGrown] of this.#pending) {
      const topic = image.topic(name);
      const partitions = topic === undefined ? [] : this.#missingReplicas(topic);
      // Only the leader of partition 0 sends the requests.
      const mayAct = topic?.partitions[0]?.leader === nodeId && !this.#isRequestInFlight && !this.#isClosed;
      if (partitions.length > 0) {
        this.#pending.set(name, true);
        this.#watch(SCHEMAS_TOPIC);
        if (mayAct) this.#addReplicas(name, partitions);
        continue;
      }
      const minIsr = hasGrown && topic !== undefined ? this.#higherMinIsr(topic) : undefined;
      if (minIsr === undefined) this.#pending.delete(name);
      else if (mayAct && topic?.partitions.every(({ isr }) => isr.length > minIsr)) this.#setMinIsr(name, minIsr);
    }
  }

  /**
   * The new replicas of the partitions that can get more. Partitions whose reassignment removes replicas are skipped.
   */
  #missingReplicas({ partitions }: TopicImage): { partitionIndex: number; replicas: number[] }[] {
    const active = usableBrokers(this.#options.image.brokers.values(), () => false).filter(isActive);
    return partitions.flatMap(({ replicas, removingReplicas }, partitionIndex) => {
      const candidates = active.map(({ id }) => id).filter((id) => !replicas.includes(id));
      if (replicas.length >= MAX_INTERNAL_REPLICAS || candidates.length === 0 || removingReplicas.length > 0) return [];
      const rotated = candidates.splice(0, partitionIndex % candidates.length);
      return { partitionIndex, replicas: [...replicas, ...candidates, ...rotated].slice(0, MAX_INTERNAL_REPLICAS) };
    });
  }

  /** The min ISR with which the topic would be created now, if that is more than it has. */
  #higherMinIsr({ name }: TopicImage): number | undefined {
    const { config, image } = this.#options;
    const property = INTERNAL_REPLICATION.get(name)?.minIsr;
    if (property === undefined || !config.hasLocalDefault(property)) return undefined;
    const minIsr = config.number(property);
    return Number(image.configs(RESOURCE_TOPIC, name).get(MIN_ISR)) < minIsr ? minIsr : undefined;
  }

  #addReplicas(name: string, partitions: { partitionIndex: number; replicas: number[] }[]): void {
    const { channel, logger } = this.#options;
    this.#isRequestInFlight = true;
    logger.info(`topic ${name} gets more replicas, because the cluster has more brokers`);
    const request = { timeoutMs: TIMEOUT_MS, allowReplicationFactorChange: true, topics: [{ name, partitions }] };
    channel.alterPartitionReassignments(request, (response) =>
      this.#onResponse(name, response instanceof KafkaError ? response : (response.responses?.[0]?.partitions ?? [])),
    );
  }

  #setMinIsr(name: string, minIsr: number): void {
    this.#isRequestInFlight = true;
    const configs = [{ name: MIN_ISR, configOperation: OP_SET, value: String(minIsr) }];
    const request = { resources: [{ resourceType: RESOURCE_TOPIC, resourceName: name, configs }], validateOnly: false };
    this.#options.channel.incrementalAlterConfigs(request, (response) =>
      this.#onResponse(name, response instanceof KafkaError ? response : (response.responses ?? [])),
    );
  }

  // The channel retries until a controller responds. After a rejection, the next broker that joins triggers a new
  // attempt.
  #onResponse(name: string, results: KafkaError | readonly { readonly errorCode?: number | undefined }[]): void {
    const { clock, logger } = this.#options;
    if (this.#isClosed) return;
    const error =
      results instanceof KafkaError
        ? results.errorName
        : results.flatMap(({ errorCode = 0 }) => (errorCode === ErrorCode.NONE ? [] : errorNameOf(errorCode)))[0];
    if (error !== undefined) {
      logger.warn(`topic ${name} cannot get the replicas and the ${MIN_ISR} of a larger cluster: ${error}`);
      this.#pending.delete(name);
    }
    this.#timer = clock.schedule(METADATA_WAIT_MS, () => {
      this.#isRequestInFlight = false;
      this.#reconcile();
    });
  }

  close(): void {
    this.#isClosed = true;
    this.#timer?.cancel();
  }
}
