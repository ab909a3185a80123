import type { Clock } from '../../base/clock.ts';
import { OFFSETS_TOPIC } from '../../base/internal-topics.ts';
import type { Logger } from '../../base/logger.ts';
import type { Random } from '../../base/random.ts';
import { IN_MEMORY_DESCRIPTION_PLUGIN, taskAssignorName } from '../../configs/group-configs.ts';
import { assignorNames } from '../../groups/consumer/assignors/assignor.ts';
import type { ModernGroupType } from '../../groups/group.ts';
import {
  type BoundedSetting,
  defaultGroupCoordinatorConfig,
  type GroupCoordinatorConfig,
  type MembershipConfig,
  MIGRATION_POLICIES,
} from '../../groups/group-config.ts';
import { GroupCoordinator } from '../../groups/group-coordinator.ts';
import { validateShareAssignors } from '../../groups/share/simple-assignor.ts';
import { STICKY_ASSIGNOR } from '../../groups/streams/sticky-assignor.ts';
import type { StreamsTaskConfig } from '../../groups/streams/task-settings.ts';
import type { EndOffsets, GroupMetadataView } from '../../groups/types.ts';
import type { BrokerConfig } from '../../metadata/configs/broker-config.ts';
import type { MetadataChanges } from '../../metadata/metadata-changes.ts';
import { type MetadataImage, RESOURCE_GROUP } from '../../metadata/metadata-image.ts';
import type { MetadataLoader } from '../../metadata/metadata-loader.ts';
import type { Persister } from '../../share/persister.ts';
import type { CoordinatorHost } from '../partitions/coordinator-host.ts';

export interface GroupsOptions {
  readonly clock: Clock;
  readonly random: Random;
  readonly logger: Logger;
  readonly config: BrokerConfig;
  readonly loader: MetadataLoader;
  readonly coordinators: CoordinatorHost;
  readonly persister: Persister;
  readonly endOffsets: EndOffsets;
}

/** The group coordinator of this broker. It gets its configuration and the changes of the metadata from here. */
export class Groups {
  readonly coordinator: GroupCoordinator;
  readonly #metadata: ImageView;

  constructor({ config, loader, coordinators, ...environment }: GroupsOptions) {
    this.#metadata = new ImageView(loader);
    this.coordinator = new GroupCoordinator({
      ...environment,
      config: groupCoordinatorConfig(config),
      metadata: this.#metadata,
      append: coordinators.appenderTo(OFFSETS_TOPIC),
    });
    coordinators.add(OFFSETS_TOPIC, this.coordinator.runtime, {
      readBytes: config.number('offsets.load.buffer.size'),
      codecId: config.number('offsets.topic.compression.codec'),
    });
  }

  /** Reports changed topics to the groups. The committed offsets of deleted topics are deleted, too. */
  metadataChanged(changes: MetadataChanges): void {
    this.#metadata.changed(changes);
    if (changes.deletedTopics.size === 0) return;
    this.coordinator.onTopicsDeleted([...changes.deletedTopics.values()].map(({ id, name }) => ({ id, name })));
  }
}

/** The cluster's metadata in the form that the coordinator needs. */
class ImageView implements GroupMetadataView {
  topicChanges = 0;
  #newTopicsVersion: number | undefined;
  readonly #image: MetadataImage;
  readonly #loader: MetadataLoader;

  constructor(loader: MetadataLoader) {
    this.#loader = loader;
    this.#image = loader.image;
  }

  // Topics that existed before the first call count as created at the current version.
  get newTopicsVersion(): number {
    this.#newTopicsVersion ??= this.version;
    return this.#newTopicsVersion;
  }

  get version(): number {
    return this.#loader.lastAppliedOffset;
  }

  changed({ createdTopics, deletedTopics, partitions }: MetadataChanges): void {
    if (createdTopics.size > 0) this.#newTopicsVersion = this.version;
    if (createdTopics.size + deletedTopics.size + partitions.size > 0) this.topicChanges++;
  }

  topicId(name: string) {
    return this.#image.topic(name)?.id;
  }

  topicName(id: string) {
    return this.#image.topicById(id)?.name;
  }

  partitionCount(name: string): number {
    return this.#image.topic(name)?.partitions.length ?? 0;
  }

  *topicNames(): Iterable<string> {
    for (const { name } of this.#image.topics()) yield name;
  }

  partitionRacks(name: string, partition: number): string[] {
    const replicas = this.#image.topic(name)?.partitions[partition]?.replicas ?? [];
    return replicas.flatMap((id) => this.#image.brokers.get(id)?.rack ?? []);
  }

  groupConfigs(groupId: string): ReadonlyMap<string, string> {
    return this.#image.configs(RESOURCE_GROUP, groupId);
  }
}

const MINUTE_MS = 60_000;

function groupCoordinatorConfig(config: BrokerConfig): GroupCoordinatorConfig {
  validateShareAssignors(config.list('group.share.assignors'));
  return {
    groupMinSessionTimeoutMs: config.number('group.min.session.timeout.ms'),
    groupMaxSessionTimeoutMs: config.number('group.max.session.timeout.ms'),
    groupInitialRebalanceDelayMs: config.number('group.initial.rebalance.delay.ms'),
    groupMaxSize: config.number('group.max.size'),
    offsetMetadataMaxBytes: config.number('offset.metadata.max.bytes'),
    offsetsRetentionMs: config.number('offsets.retention.minutes') * MINUTE_MS,
    offsetsRetentionCheckIntervalMs: config.number('offsets.retention.check.interval.ms'),
    offsetsCommitTimeoutMs: config.number('offsets.commit.timeout.ms'),
    offsetsTopicNumPartitions: config.number('offsets.topic.num.partitions'),
    get messageMaxBytes() {
      return config.number('message.max.bytes');
    },
    shareInitializeRetryIntervalMs: config.number('group.share.initialize.retry.interval.ms'),
    consumer: membershipConfig(config, 'consumer'),
    share: membershipConfig(config, 'share'),
    streams: membershipConfig(config, 'streams'),
    streamsTasks: streamsTaskConfig(config),
    consumerAssignors: assignorNames(config.list('group.consumer.assignors')),
    consumerMigrationPolicy:
      MIGRATION_POLICIES.get(config.string('group.consumer.migration.policy').toLowerCase()) ??
      defaultGroupCoordinatorConfig.consumerMigrationPolicy,
    consumerRegexRefreshIntervalMs: config.number('group.consumer.regex.refresh.interval.ms'),
  };
}

function membershipConfig(config: BrokerConfig, type: ModernGroupType): MembershipConfig {
  const setting = (name: string): BoundedSetting => {
    const configName = `group.${type}.${name}`;
    return {
      // The assignment interval may change at run time.
      get value() {
        return config.number(configName);
      },
      min: config.number(`group.${type}.min.${name}`),
      max: config.number(`group.${type}.max.${name}`),
    };
  };
  return {
    sessionTimeoutMs: setting('session.timeout.ms'),
    heartbeatIntervalMs: setting('heartbeat.interval.ms'),
    assignmentIntervalMs: setting('assignment.interval.ms'),
    maxSize: config.number(`group.${type}.max.size`),
  };
}

/** Throws RangeError for a class that does not come with Kafka, because this broker cannot load Java code. */
function streamsTaskConfig(config: BrokerConfig): StreamsTaskConfig {
  const assignor = config.list('group.streams.assignors').find((entry) => taskAssignorName(entry) !== STICKY_ASSIGNOR);
  if (assignor !== undefined) {
    throw new RangeError(`group.streams.assignors can name ${STICKY_ASSIGNOR}, received ${JSON.stringify(assignor)}`);
  }
  const plugin = config.stringOrNull('group.streams.topology.description.plugin.class') ?? '';
  if (plugin !== '' && plugin !== IN_MEMORY_DESCRIPTION_PLUGIN) {
    const rule = `can be empty or ${IN_MEMORY_DESCRIPTION_PLUGIN}`;
    throw new RangeError(`group.streams.topology.description.plugin.class ${rule}, received ${JSON.stringify(plugin)}`);
  }
  return {
    initialRebalanceDelayMs: streamsInitialDelayMs(config),
    standbyReplicas: config.number('group.streams.num.standby.replicas'),
    rackAwareTags: config.list('group.streams.rack.aware.assignment.tags'),
    taskOffsetIntervalMs: config.number('group.streams.task.offset.interval.ms'),
    acceptableRecoveryLag: config.number('group.streams.acceptable.recovery.lag'),
    maxStandbyReplicas: config.number('group.streams.max.standby.replicas'),
    minTaskOffsetIntervalMs: config.number('group.streams.min.task.offset.interval.ms'),
    keepsDescriptions: plugin !== '',
  };
}

// A broker that starts classic groups at once does the same for streams groups, unless their own delay is set.
function streamsInitialDelayMs(config: BrokerConfig): number {
  const name = 'group.streams.initial.rebalance.delay.ms';
  const startsAtOnce = config.number('group.initial.rebalance.delay.ms') === 0 && !config.allProperties().has(name);
  return startsAtOnce ? 0 : config.number(name);
}
