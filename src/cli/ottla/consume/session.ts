import type { Fetcher } from '../../../client/consumer/fetcher.ts';
import type { FetcherOptions } from '../../../client/consumer/fetcher-config.ts';
import type { KafkaClient } from '../../../client/index.ts';
import type { Message } from '../../../common/base/text/hint.ts';
import type { TopicPartition } from '../../../common/base/topic-partition.ts';

import type { CommandContext } from '../../framework/context.ts';
import type { DisplayRecordSource } from '../../records/record-source.ts';
import type { SchemaSources } from '../../serde/schema-sources.ts';
import type { ConsumeLoop } from './consume-loop.ts';
import type { SchemaDecoder } from './decoding.ts';
import type { RangeLookup } from './partitions/range-lookup.ts';
import type { TopicSelection } from './partitions/topic-selection.ts';
import type { TopicWatcher } from './partitions/topic-watcher.ts';
import type { ConsumeConfig } from './settings.ts';
import type { WhereFilter } from './where.ts';

/** The state of `ottla consume` before it connects. */
export interface ConsumeContext extends ConsumeConfig {
  readonly io: CommandContext;
  readonly loop: ConsumeLoop;
  readonly schemas: SchemaSources;
  readonly topicSelection: TopicSelection;
  readonly where: WhereFilter | undefined;
  readonly warn: (text: Message) => void;
}

/** The state of `ottla consume` once its partitions are known. */
export interface ConsumeSession extends ConsumeContext {
  readonly fetcher: Fetcher;
  /** The options for further fetchers. */
  readonly fetcherOptions: FetcherOptions;
  /** Additional clients that fetch, such as the group consumer's. */
  readonly otherClients: KafkaClient[];
  /** Set by a group member. Returns its partitions, or undefined during a rebalance. */
  assignment?: () => readonly TopicPartition[] | undefined;
  readonly watcher: TopicWatcher;
  readonly lookup: RangeLookup;
  readonly decoder: SchemaDecoder | undefined;
  /** Limits a source to the offsets and times of the options, and decodes its records. */
  readonly wrapSource: (source: DisplayRecordSource) => DisplayRecordSource;
}
