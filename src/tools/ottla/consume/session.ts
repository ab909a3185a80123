import type { Fetcher } from '../../../client/consumer/fetcher.ts';
import type { FetcherOptions } from '../../../client/consumer/fetcher-config.ts';
import type { KafkaClient } from '../../../client/index.ts';
import type { CommandContext } from '../../framework/context.ts';
import type { SchemaChoice } from '../serde/choice.ts';
import type { SchemaDecoding } from './decoding.ts';
import type { RangeLookup } from './partitions/range-lookup.ts';
import type { TopicChoice } from './partitions/topic-choice.ts';
import type { TopicWatch } from './partitions/topic-watch.ts';
import type { Reading } from './reading.ts';
import type { Plan } from './settings.ts';
import type { Source } from './sources.ts';
import type { Where } from './where.ts';

/** The state of `ottla consume` before it connects. */
export interface Run extends Plan {
  readonly io: CommandContext;
  readonly reading: Reading;
  readonly schemas: SchemaChoice;
  readonly choice: TopicChoice;
  readonly where: Where | undefined;
  readonly warn: (text: string) => void;
}

/** The state of `ottla consume` once its partitions are known. */
export interface ConsumeSession extends Run {
  readonly fetcher: Fetcher;
  /** The options for further fetchers. */
  readonly fetching: FetcherOptions;
  /** The clients that fetch beside that of `fetcher`. */
  readonly otherClients: KafkaClient[];
  readonly watch: TopicWatch;
  readonly lookup: RangeLookup;
  readonly decoding: SchemaDecoding | undefined;
  /** Limits a source to the offsets and times of the options, and decodes its records. */
  readonly decoded: (source: Source) => Source;
}
