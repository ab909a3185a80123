import type { Callback } from '../../../common/base/callback.ts';
import { KafkaError } from '../../../common/base/kafka-error.ts';
import { ErrorCode, errorNameOf } from '../../../common/protocol/error-codes.ts';
import type {
  CreateTopicsRequestInput,
  CreateTopicsResponseInput,
} from '../../../common/protocol/messages/19-create-topics.ts';
import type { ControllerChannel } from './controller-channel.ts';

/** A topic that must exist before the broker is ready. */
export interface TopicDefinition {
  readonly name: string;
  /** Default: the broker's `num.partitions`. */
  readonly partitions?: number;
  /** Default: the broker's `default.replication.factor`. */
  readonly replicationFactor?: number;
  /** Topic configs with Kafka's names, e.g. `cleanup.policy`. */
  readonly configs?: Readonly<Record<string, string>>;
}

/** A topic to create; missing fields get the broker's defaults. */
export type CreatableTopic = NonNullable<CreateTopicsRequestInput['topics']>[number];

const TIMEOUT_MS = 30_000;
const BROKER_DEFAULT = -1;

/** Creates topics through the active controller. Calls `reply` when they are committed. */
export function createTopics(
  channel: Pick<ControllerChannel, 'createTopics'>,
  topics: readonly CreatableTopic[],
  reply: Callback<CreateTopicsResponseInput>,
): void {
  const request = {
    topics: topics.map(({ name = '', numPartitions, replicationFactor, configs = [] }) => ({
      name,
      numPartitions: numPartitions ?? BROKER_DEFAULT,
      replicationFactor: replicationFactor ?? BROKER_DEFAULT,
      assignments: [],
      configs: configs.map(({ name: config = '', value = null }) => ({ name: config, value })),
    })),
    timeoutMs: TIMEOUT_MS,
    validateOnly: false,
  };
  channel.createTopics(request, reply, TIMEOUT_MS);
}

/** Creates the topics that must exist before the broker is ready. Existing topics are not changed. */
export function createInitialTopics(
  channel: Pick<ControllerChannel, 'createTopics'>,
  topics: readonly TopicDefinition[],
  done: () => void,
  failed: (error: unknown) => void,
): void {
  if (topics.length === 0) {
    done();
    return;
  }
  createTopics(channel, topics.map(fromDefinition), (result) => {
    const error = result instanceof KafkaError ? result : firstError(result.topics ?? []);
    if (error === undefined) done();
    else failed(error);
  });
}

function fromDefinition({ name, partitions, replicationFactor, configs = {} }: TopicDefinition): CreatableTopic {
  return {
    name,
    numPartitions: partitions,
    replicationFactor,
    configs: Object.entries(configs).map(([config, value]) => ({ name: config, value })),
  };
}

/** The first error that left a topic missing. */
function firstError(results: NonNullable<CreateTopicsResponseInput['topics']>): KafkaError | undefined {
  for (const { name, errorCode = 0, errorMessage } of results) {
    if (errorCode === 0 || errorCode === ErrorCode.TOPIC_ALREADY_EXISTS) continue;
    const reason = errorMessage ?? errorNameOf(errorCode);
    return new KafkaError(errorNameOf(errorCode), `topic ${name} cannot be created: ${reason}`);
  }
  return undefined;
}
