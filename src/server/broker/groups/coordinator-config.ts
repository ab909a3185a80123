import { IN_MEMORY_DESCRIPTION_PLUGIN, taskAssignorName } from '../../../common/configs/group-configs.ts';
import type { Leniencies } from '../../../common/configs/leniencies.ts';
import { QUICK_HEARTBEAT_MS } from '../../../common/configs/quick-groups.ts';
import { assignorNames } from '../../group-coordinator/consumer/assignors/assignor.ts';
import type { ModernGroupType } from '../../group-coordinator/group.ts';
import {
  BIDIRECTIONAL,
  type BoundedSetting,
  type GroupCoordinatorConfig,
  type MembershipConfig,
  MIGRATION_POLICIES,
} from '../../group-coordinator/group-config.ts';
import { validateShareAssignors } from '../../group-coordinator/share/simple-assignor.ts';
import { STICKY_ASSIGNOR, type StreamsTaskConfig } from '../../group-coordinator/streams/task-settings.ts';
import type { BrokerConfig } from '../../metadata/configs/broker-config.ts';

const MINUTE_MS = 60_000;

/**
 * Reads the configs of the group coordinator. `leniencies` are the enabled deviations in which ottla is more tolerant
 * than Kafka.
 */
export function groupCoordinatorConfig(config: BrokerConfig, leniencies: Leniencies): GroupCoordinatorConfig {
  validateShareAssignors(config.list('group.share.assignors'));
  const hasQuickHeartbeats =
    leniencies.has('quick-groups') && config.number('group.consumer.heartbeat.interval.ms') <= QUICK_HEARTBEAT_MS;
  return {
    groupMinSessionTimeoutMs: config.number('group.min.session.timeout.ms'),
    groupMaxSessionTimeoutMs: config.number('group.max.session.timeout.ms'),
    groupInitialRebalanceDelayMs: config.number('group.initial.rebalance.delay.ms'),
    groupMaxSize: config.number('group.max.size'),
    offsetMetadataMaxBytes: config.number('offset.metadata.max.bytes'),
    offsetsRetentionMs: config.number('offsets.retention.minutes') * MINUTE_MS,
    offsetsRetentionCheckIntervalMs: config.number('offsets.retention.check.interval.ms'),
    offsetsCommitTimeoutMs: config.number('offsets.commit.timeout.ms'),
    get messageMaxBytes() {
      return config.number('message.max.bytes');
    },
    splitsLargeCommits: leniencies.has('large-commit'),
    expeditesShareAssignments: leniencies.has('share-assignment'),
    get expeditesConsumerAssignments() {
      return (
        leniencies.has('consumer-assignment') &&
        !config.isSet('group.consumer.assignment.interval.ms') &&
        !config.isSet('group.consumer.min.assignment.interval.ms')
      );
    },
    hasQuickHeartbeats,
    // Kafka has no property for the delay between regex resolutions. It is skipped when the other timings are those of
    // a test broker.
    resolvesRegexesEagerly: hasQuickHeartbeats && config.number('group.consumer.assignment.interval.ms') === 0,
    shareInitializeRetryIntervalMs: config.number('group.share.initialize.retry.interval.ms'),
    consumer: membershipConfig(config, 'consumer'),
    share: membershipConfig(config, 'share'),
    streams: membershipConfig(config, 'streams'),
    streamsTasks: streamsTaskConfig(config, leniencies),
    consumerAssignors: assignorNames(config.list('group.consumer.assignors')),
    consumerMigrationPolicy:
      MIGRATION_POLICIES.get(config.string('group.consumer.migration.policy').toLowerCase()) ?? BIDIRECTIONAL,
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
function streamsTaskConfig(config: BrokerConfig, leniencies: Leniencies): StreamsTaskConfig {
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
    initialRebalanceDelayMs: streamsInitialDelayMs(config, leniencies),
    standbyReplicas: config.number('group.streams.num.standby.replicas'),
    rackAwareTags: config.list('group.streams.rack.aware.assignment.tags'),
    taskOffsetIntervalMs: config.number('group.streams.task.offset.interval.ms'),
    acceptableRecoveryLag: config.number('group.streams.acceptable.recovery.lag'),
    maxStandbyReplicas: config.number('group.streams.max.standby.replicas'),
    minTaskOffsetIntervalMs: config.number('group.streams.min.task.offset.interval.ms'),
    storesTopologyDescriptions: plugin !== '',
    resendsMissedTasks: leniencies.has('repeated-tasks'),
  };
}

// A broker that starts classic groups at once does the same for streams groups, unless their own delay is set.
function streamsInitialDelayMs(config: BrokerConfig, leniencies: Leniencies): number {
  const name = 'group.streams.initial.rebalance.delay.ms';
  const startsAtOnce = config.number('group.initial.rebalance.delay.ms') === 0 && !config.isSet(name);
  return startsAtOnce && leniencies.has('first-rebalance') ? 0 : config.number(name);
}
