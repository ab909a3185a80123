/** The prompts for a new topic. */
import { describeCluster } from '../../client/admin/cluster/cluster.ts';
import { ConfigResourceType, describeConfigs } from '../../client/admin/configs.ts';
import type { KafkaClient } from '../../client/index.ts';
import { integerValidator, promptText } from './terminal.ts';

export const MAX_PROMPTED_PARTITIONS = 10_000;
const BROKER_DEFAULT = 'broker default';

interface PartitionsAndReplication {
  readonly partitions?: number | undefined;
  readonly replicationFactor?: number | undefined;
}

/** Returns the error message for an invalid or existing topic name; undefined for a valid one. */
export function validateNewTopicName(name: string, names: readonly string[]): string | undefined {
  if (names.includes(name)) return `There is a topic ${name} already.`;
  const isLegal = /^[\w.-]{1,249}$/.test(name) && name !== '.' && name !== '..';
  return isLegal ? undefined : 'A name has 249 letters, digits, dots, underscores and hyphens at most.';
}

/**
 * Asks for the name, and for the numbers that `given` lacks. The result has only the answers. Enter takes the cluster's default; when
 * the broker does not report it, the number stays undefined, so that the broker decides.
 */
export async function promptForNewTopic(
  admin: KafkaClient,
  names: readonly string[],
  given: { readonly [Name in keyof PartitionsAndReplication]: unknown },
): Promise<PartitionsAndReplication & { readonly name: string }> {
  const name = await promptText('Name of the topic:', undefined, (answer) => validateNewTopicName(answer, names));
  const { nodes } = await describeCluster(admin);
  const brokers = nodes.slice(0, 1).map(({ id }) => ({ type: ConfigResourceType.BROKER, name: String(id) }));
  const options = { names: ['num.partitions', 'default.replication.factor'], timeoutMs: 2000 };
  const [defaults] = await describeConfigs(admin, brokers, options);
  const promptNumber = async (question: string, config: string, max: number): Promise<number | undefined> => {
    const defaultValue = defaults?.entries.find((entry) => entry.name === config)?.value ?? BROKER_DEFAULT;
    const problemOf = (text: string) => (text === BROKER_DEFAULT ? undefined : integerValidator(1, max)(text));
    return Number(await promptText(question, defaultValue, problemOf)) || undefined;
  };
  const partitions = given.partitions === undefined && {
    partitions: await promptNumber('Number of partitions:', 'num.partitions', MAX_PROMPTED_PARTITIONS),
  };
  // With one broker there is no choice.
  const hasChoice = given.replicationFactor === undefined && nodes.length > 1;
  const replicas = hasChoice && {
    replicationFactor: await promptNumber('Replication factor:', 'default.replication.factor', nodes.length),
  };
  return { name, ...partitions, ...replicas };
}
