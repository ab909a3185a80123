import type { ConfigDefinition } from '../../../common/configs/config-definition.ts';
import { TOPIC_CONFIGS } from '../../../common/configs/topic-configs.ts';

/** The names of configs like in Kafka's help: in alphabetical order, each on its own line after a tab. */
export function configList(configs: Iterable<Pick<ConfigDefinition, 'name'>>): string {
  const names = [...configs].map(({ name }) => name);
  return names
    .sort()
    .map((name) => `\n\t${name}`)
    .join('');
}

/** The topic configs in Kafka's help. Only this list leaves out internal configs. */
export const TOPIC_CONFIG_LIST = configList(TOPIC_CONFIGS.filter(({ internal }) => !internal));
