/** A seed as the library takes it. docs/reference/seeds.md describes the same content as a file. */
import type { Content } from '../records/records.ts';

/** A test fixture: the topics, records, schemas and group offsets with which tests begin. */
export interface Seed {
  readonly topics?: readonly (SeedTopic | string)[];
  /** The schemas, in the order of their registration. */
  readonly schemas?: readonly SeedSchema[];
  readonly groups?: readonly SeedGroup[];
}

/** A topic of a seed. */
export interface SeedTopic {
  readonly name: string;
  /** The default is the broker's `num.partitions`. */
  readonly partitions?: number;
  /** The default is the broker's `default.replication.factor`. */
  readonly replicationFactor?: number;
  /** Topic configs by Kafka's names. */
  readonly configs?: Readonly<Record<string, string | number | boolean>>;
  readonly records?: readonly (SeedRecord | string)[];
  /** A file that `ottla produce --input json` reads, such as the output of `ottla consume --output json`. Its records come before `records`. */
  readonly recordsFile?: string;
  /** True to encode all records with the schemas of the subjects `TOPIC-value` and `TOPIC-key`. */
  readonly schema?: boolean;
  /** The Protobuf message of the values. The default is the first one of the schema. */
  readonly message?: string;
}

/** A record of a seed. */
export interface SeedRecord {
  readonly key?: Content | number | boolean;
  readonly value?: Content | number | boolean;
  readonly headers?: Readonly<Record<string, Content | number | boolean>>;
  /** By default the key decides. Records without a key are assigned round-robin. */
  readonly partition?: number;
  /** Milliseconds since the Unix epoch, a date, or a time relative to the seeding, such as `-2h` or `8d ago`. */
  readonly timestamp?: number | string | Date;
  /** Replaces `schema` of the topic for this record. */
  readonly schema?: boolean;
}

/** A version of a subject in the schema registry. It needs either `file` or `schema`. */
export interface SeedSchema {
  readonly subject: string;
  readonly file?: string;
  /** The text of the schema, or its JSON as an object. */
  readonly schema?: string | object;
  /** By default it is inferred from the file name or the content. */
  readonly type?: 'AVRO' | 'PROTOBUF' | 'JSON';
  /** The schemas that this one uses. The default version is the one that the seed has registered last, or else the newest. */
  readonly references?: readonly { readonly name: string; readonly subject: string; readonly version?: number }[];
  /** The compatibility level of the subject, such as `NONE` or `FULL`. */
  readonly compatibility?: string;
}

/** A number is relative: how many of the seed's records in a partition the group has consumed. */
type SeedOffset = number | 'earliest' | 'latest';

/** A consumer group with committed offsets. */
export interface SeedGroup {
  readonly id: string;
  /** For each topic one offset for all partitions, or offsets by partition. */
  readonly offsets: Readonly<Record<string, SeedOffset | Readonly<Record<number, SeedOffset>>>>;
}

/** The counts of a seed's resources. `records` counts only those that were written. */
export interface SeedResult {
  readonly topics: number;
  readonly schemas: number;
  readonly records: number;
  readonly groups: number;
  /** Warnings about ambiguous content of the seed. It is missing when there are none. */
  readonly warnings?: readonly string[];
}
