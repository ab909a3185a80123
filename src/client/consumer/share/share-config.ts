import { configError, namedError, withReason } from '../../../common/network/errors.ts';
import { type ConfigDefinitions, ConfigValues, invalidValueError } from '../../config-parser.ts';
import { fetcherDefinitions } from '../fetcher-config.ts';

const shareDefinitions = {
  ...fetcherDefinitions,
  'share.acquire.mode': { type: 'string', default: 'batch_optimized' },
} as const satisfies ConfigDefinitions;

/** Settings of consumers that a share group has as configs of the group, or not at all. */
const UNSUPPORTED_CONFIGS = [
  'auto.offset.reset',
  'enable.auto.commit',
  'group.instance.id',
  'isolation.level',
  'partition.assignment.strategy',
  'interceptor.classes',
  'session.timeout.ms',
  'heartbeat.interval.ms',
  'group.protocol',
  'group.remote.assignor',
];

/** The modes in the order of their numbers on the wire (KIP-1206). */
const ACQUIRE_MODES = ['batch_optimized', 'record_limit'];

/** Settings of a share consumer. */
export interface ShareConfig {
  readonly groupId: string;
  readonly clientRack: string | null;
  readonly allowAutoCreateTopics: boolean;
  readonly checkCrcs: boolean;
  /** The fields that are the same in every ShareFetch. */
  readonly limits: Readonly<
    Record<'maxWaitMs' | 'minBytes' | 'maxBytes' | 'maxRecords' | 'batchSize' | 'shareAcquireMode', number>
  >;
}

/** Reads the settings. Throws KafkaError with the text of Kafka's share consumer. */
export function shareConfig(properties: ReadonlyMap<string, string>): ShareConfig {
  const unsupported = UNSUPPORTED_CONFIGS.filter((name) => properties.has(name));
  if (unsupported.length > 0)
    throw configError(`${unsupported.join(', ')} cannot be set when using a share group.`, unsupported);
  const values = new ConfigValues(properties, shareDefinitions);
  const mode = values.string('share.acquire.mode');
  const shareAcquireMode = ACQUIRE_MODES.indexOf(mode.toLowerCase());
  if (shareAcquireMode < 0) {
    const reason = `Invalid value \`${mode}\` for configuration share.acquire.mode. The value must either be 'batch_optimized' or 'record_limit'.`;
    throw invalidValueError('share.acquire.mode', mode, reason);
  }
  const groupId = values.string('group.id');
  if (groupId === '')
    throw withReason(
      namedError('INVALID_GROUP_ID', 'You must provide a valid group.id in the consumer configuration.'),
      'found-by-constructor',
    );
  const maxRecords = values.number('max.poll.records');
  return {
    groupId,
    clientRack: values.string('client.rack') || null,
    allowAutoCreateTopics: values.boolean('allow.auto.create.topics'),
    checkCrcs: values.boolean('check.crcs'),
    limits: {
      maxWaitMs: values.number('fetch.max.wait.ms'),
      minBytes: values.number('fetch.min.bytes'),
      maxBytes: values.number('fetch.max.bytes'),
      maxRecords,
      batchSize: maxRecords,
      shareAcquireMode,
    },
  };
}
