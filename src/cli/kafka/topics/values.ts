import { adminCommandFailed, illegalArgument, JavaException, parseInteger } from '../../java/errors.ts';

/** Parses `1:2,2:3`: the replicas of each partition, the preferred leader first. Throws with Kafka's error messages. */
export function parseReplicaAssignment(text: string): Map<number, number[]> {
  const assignment = new Map<number, number[]>();
  for (const [partition, list] of text.split(',').entries()) {
    const brokers = list.split(':').map((broker) => parseInteger(broker.trim()));
    const repeated = brokers.filter((broker, i) => brokers.indexOf(broker) !== i);
    if (repeated.length > 0) {
      throw adminCommandFailed(
        `Partition replica lists may not contain duplicate entries: ${[...new Set(repeated)].join(',')}`,
      );
    }
    assignment.set(partition, brokers);
    if (brokers.length !== assignment.get(0)?.length) {
      throw new JavaException(
        'org.apache.kafka.tools.AdminOperationException',
        `Partition ${partition} has different replication factor: [${brokers.join(', ')}]`,
      );
    }
  }
  return assignment;
}

/**
 * Parses the `name=value` arguments of `--config`. Each needs one `=` and a value. Throws with Kafka's error message.
 */
export function parseTopicConfigs(texts: readonly string[]): Map<string, string> {
  const configs = new Map<string, string>();
  for (const text of texts) {
    // Java's split drops empty parts at the end, so `a=` and `a==` are one part.
    const parts = text.replace(/(?<![\s=])\s*=[\s=]*$/, '').split(/(?:(?<!\s)\s+)?=\s*/);
    const [name, value] = parts;
    if (parts.length !== 2 || name === undefined || value === undefined) {
      throw illegalArgument(
        'requirement failed: Invalid topic config: all configs to be added must be in the format "key=val".',
      );
    }
    configs.set(name.trim(), value.trim());
  }
  return configs;
}
