/** Completes the names of configs, and the values of those that have only a few. */
import {
  CLIENT_METRICS_CONFIGS,
  IP_QUOTA_CONFIGS,
  USER_AND_CLIENT_QUOTA_CONFIGS,
} from '../../../common/configs/client-metrics-configs.ts';
import type { ConfigDefinition } from '../../../common/configs/config-definition.ts';
import { BROKER_TABLE } from '../../../common/configs/config-tables.ts';
import { GROUP_CONFIGS } from '../../../common/configs/group-configs.ts';
import { TOPIC_CONFIGS } from '../../../common/configs/topic-configs.ts';
import type { CompletionContext } from './values.ts';

const VALUES_OF: Readonly<Record<string, readonly string[]>> = {
  'cleanup.policy': ['compact', 'delete'],
  'compression.type': ['gzip', 'lz4', 'producer', 'snappy', 'uncompressed', 'zstd'],
  'message.timestamp.type': ['CreateTime', 'LogAppendTime'],
};

/** The configs for each kafka-configs entity type. `node` stands for the static broker configs. */
const CONFIGS_OF: Readonly<Record<string, readonly ConfigDefinition[]>> = {
  topic: TOPIC_CONFIGS,
  node: [...BROKER_TABLE.values()],
  broker: [...BROKER_TABLE.values()].filter(({ updateMode }) => updateMode !== 'read-only'),
  group: GROUP_CONFIGS,
  'client-metric': CLIENT_METRICS_CONFIGS,
  client: USER_AND_CLIENT_QUOTA_CONFIGS,
  user: USER_AND_CLIENT_QUOTA_CONFIGS,
  ip: IP_QUOTA_CONFIGS,
};
/** `--entity-type topics`, `--topic` or `--broker-defaults`. */
const ENTITY = / (?:--entity-type[ =]|--)(topic|broker|group|client-metric|client|user|ip)(?:s|-defaults)?[ =]/;

/** In other tools, `--config` names a file. */
function entityOf({ tool, precedingWords }: CompletionContext): string {
  if (tool === 'kafka-topics') return 'topic';
  // `ottla configs` may get its resource after the configs. Most often it is a topic.
  if (tool === 'configs')
    return ENTITY.exec(` ${precedingWords.join(' ')} `)?.[1] ?? (precedingWords.includes('-g') ? 'group' : 'topic');
  return tool === 'kafka-configs' ? (ENTITY.exec(` ${precedingWords.join(' ')} `)?.[1] ?? '') : '';
}

/** @param entity undefined to infer the entity type from the command line */
export function configCandidates(
  context: CompletionContext,
  entity: string | undefined,
  form: 'name' | 'name=value',
): string[] {
  const { tool, precedingWords, prefix } = context;
  // These options take several configs, with commas between them.
  const listPrefix =
    form === 'name' || tool === 'kafka-configs' || precedingWords.at(-1) === '--add-config'
      ? prefix.slice(0, prefix.lastIndexOf(',') + 1)
      : '';
  const candidates = (CONFIGS_OF[entity ?? entityOf(context)] ?? []).flatMap(({ name, type, internal }) => {
    if (internal) return [];
    if (form === 'name') return name;
    if (!prefix.startsWith(`${listPrefix}${name}=`)) return `${name}=`;
    return (type === 'BOOLEAN' ? ['false', 'true'] : (VALUES_OF[name] ?? [])).map((value) => `${name}=${value}`);
  });
  return candidates.sort().map((candidate) => listPrefix + candidate);
}
