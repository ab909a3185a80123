import { ConfigResourceType, describeConfigs } from '../client/admin/configs.ts';
import type { KafkaClient } from '../client/index.ts';
import { ifAnswered } from '../client/results.ts';
import type { CallOptions } from '../client/types.ts';
import type { GroupFacts } from '../inspect/groups.ts';
import { DEAD_LETTERS_AUTO_CREATE, DEAD_LETTERS_ENABLE, type ShareFacts } from './facts.ts';

/** The configs that decide what a share group reads and where its dead letters go. */
export async function collectShareConfigs(
  client: KafkaClient,
  group: GroupFacts,
  options: CallOptions,
): Promise<ShareFacts> {
  const configsOf = async (type: number, name: string, names: readonly string[]) => {
    const [described] = (await ifAnswered(describeConfigs(client, [{ type, name }], { ...options, names }))) ?? [];
    return names.map((configName) => described?.entries.find((entry) => entry.name === configName)?.value || undefined);
  };
  const [offsetReset, deadLetterTopic] = await configsOf(ConfigResourceType.GROUP, group.groupId, [
    'share.auto.offset.reset',
    'errors.deadletterqueue.topic.name',
  ]);
  const flagOf = async (type: number, name: string, configName: string) => {
    const [value] = deadLetterTopic === undefined ? [] : await configsOf(type, name, [configName]);
    return value === undefined ? undefined : value.trim().toLowerCase() === 'true';
  };
  return {
    startsAtEarliest: offsetReset === 'earliest',
    deadLetterTopic,
    isDeadLetterTopicEnabled: await flagOf(ConfigResourceType.TOPIC, deadLetterTopic ?? '', DEAD_LETTERS_ENABLE),
    createsDeadLetterTopic: await flagOf(
      ConfigResourceType.BROKER,
      String(group.coordinator?.id),
      DEAD_LETTERS_AUTO_CREATE,
    ),
  };
}
