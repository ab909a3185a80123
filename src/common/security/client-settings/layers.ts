/** The client settings from one source. They may use the property names of Kafka, librdkafka or rpk. */
export interface SettingsLayer {
  /** The source, for messages: `-X`, the path of a file, or `the profile staging`. */
  readonly origin: string;
  /** The command-line option that set each property, where a Kafka tool has its own name for `-X`. */
  readonly options?: ReadonlyMap<string, string> | undefined;
  readonly properties: ReadonlyMap<string, string>;
  /** True for a file or a profile, which many commands share; false for `-X`. */
  readonly isShared: boolean;
}
