import type { Option } from 'commander';
import { option, withAliases } from '../../framework/options/option.ts';
import { collectPairs, integerInRange } from '../../framework/options/values.ts';
import { type AdminOptions, unsupportedOption } from '../admin/options.ts';

export interface TopicSpecOptions extends AdminOptions {
  readonly partitions?: number;
  readonly replicationFactor?: number;
  readonly config?: Readonly<Record<string, string>>;
}

export const parsePartitionCount = integerInRange(1, 0x7fffffff);

export function topicSpecOptions(partitionsHelp: string, replicasHelp: string): Option[] {
  const config = option('-c, --config <topic-config>', 'Set a config, as NAME=VALUE; repeatable', collectPairs);
  return [
    option('-p, --partitions <n>', partitionsHelp, parsePartitionCount),
    ...withAliases(option('-r, --replication-factor <n>', replicasHelp, integerInRange(1, 32_767)), '--replicas'),
    ...withAliases(config, '--topic-config', '--set'),
  ];
}

export function regexOption(): Option {
  return unsupportedOption(
    '-r, --regex',
    'In a name, * matches any text. For a regular expression, use --describe --topic.',
  );
}
