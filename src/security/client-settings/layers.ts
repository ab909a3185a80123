/** The client settings from one place. They may have the names of Kafka, librdkafka or rpk. */
export interface SettingsLayer {
  /** The place, for messages: `-X`, the path of a file, or `the profile staging`. */
  readonly origin: string;
  /** The options that have given the properties, where a Kafka tool has its own name for `-X`. */
  readonly options?: ReadonlyMap<string, string> | undefined;
  readonly properties: ReadonlyMap<string, string>;
  /** A file or a profile serves many commands, and `-X` is meant for this one. */
  readonly isShared: boolean;
}
