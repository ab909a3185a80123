/** The settings of a client or broker by their Kafka names. A setting without a value is an empty string or list. */
export interface SettingsReader {
  string(name: string): string;
  list(name: string): readonly string[];
}
