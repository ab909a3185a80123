/** The topic, broker or group whose configs a subcommand works on. */
import { InvalidArgumentError, type Option } from 'commander';
import { nameText } from '../../../admin/inspect/format.ts';
import { usageError } from '../../framework/error.ts';
import { option } from '../../framework/options/option.ts';
import { collect, notEmpty } from '../../framework/options/values.ts';
import { type AdminOptions, formatOption } from '../admin/options.ts';

const KINDS = ['topic', 'broker', 'group'] as const;

export const RESOURCE_HINT = 'Add --topic NAME, --group NAME, --broker ID, or --broker default for the whole cluster.';

export interface ConfigsCommandOptions extends AdminOptions {
  readonly topic?: readonly string[];
  readonly broker?: readonly string[];
  readonly group?: readonly string[];
  readonly overrides?: true;
}

/** The broker `default` is the cluster-wide default. */
export interface ConfigEntity {
  readonly kind: (typeof KINDS)[number];
  readonly name: string;
}

function brokerIds(text: string, previous?: string[]): string[] {
  if (/^(?:default|all|cluster)$/.test(text)) return collect('default', previous);
  if (!/^\d{1,10}$/.test(text))
    throw new InvalidArgumentError("It must be a broker's id, or default for the whole cluster.");
  return collect(String(Number(text)), previous);
}

export function resourceOptions(): Option[] {
  const names = (text: string, previous?: string[]): string[] => collect(notEmpty(text), previous);
  return [
    option('-t, --topic <topic>', 'Configs of a topic', names),
    option('--broker <broker-or-default>', "Configs of a broker; default is the cluster's", brokerIds),
    option('-g, --group <group>', 'Configs of a group (Kafka 4.0 or newer)', names),
    option('--broker-defaults')
      .implies({ broker: ['default'] })
      .conflicts('broker'),
    option('--all'),
    formatOption(),
  ];
}

/** The resource that the options name; undefined when they name none. Throws CommandError for several. */
export function namedResource(options: ConfigsCommandOptions): ConfigEntity | undefined {
  const [first, second] = KINDS.flatMap((kind) => [...new Set(options[kind])].map((name) => ({ kind, name })));
  if (second !== undefined)
    throw usageError('the options name several resources', 'Give one --topic, --broker or --group.');
  return first;
}

export const isClusterDefault = ({ kind, name }: ConfigEntity): boolean => kind === 'broker' && name === 'default';

export function resourceText(resource: ConfigEntity): string {
  return isClusterDefault(resource) ? 'the cluster-wide default' : `${resource.kind} ${nameText(resource.name)}`;
}
