import {
  CLIENT_METRICS_CONFIGS,
  IP_QUOTA_CONFIGS,
  USER_AND_CLIENT_QUOTA_CONFIGS,
} from '../../../common/configs/client-metrics-configs.ts';
import { BROKER_TABLE, isDynamic } from '../../../common/configs/config-tables.ts';
import { GROUP_CONFIGS } from '../../../common/configs/group-configs.ts';
import { flag, HELP_AND_VERSION, type OptionDeclarations, text } from '../../framework/tool-options/jopt.ts';
import { configList, TOPIC_CONFIG_LIST } from '../admin/config-names.ts';
import type { CommandLine } from '../parsers/command-line.ts';

const DYNAMIC_BROKER_CONFIGS = [...BROKER_TABLE.values()].filter(({ name }) => isDynamic(name));
const SCRAM_MECHANISMS = '\n\tSCRAM-SHA-256\n\tSCRAM-SHA-512';

export const CONFIGS_OPTIONS = {
  ...HELP_AND_VERSION,
  'bootstrap-server': text('server to connect to', 'The Kafka servers to connect to.'),
  'bootstrap-controller': text('controller to connect to', 'The Kafka controllers to connect to.'),
  'command-config': text(
    'command config property file',
    'Property file containing configs to be passed to Admin Client. This is used only with --bootstrap-server option for describing and altering broker configs.',
  ),
  alter: flag('Alter the configuration for the entity.'),
  describe: flag('List configs for the given entity.'),
  all: flag('List all configs for the given entity, including static configs if available.'),
  'entity-type': text('', 'Type of entity (topics/clients/users/brokers/broker-loggers/ips/client-metrics/groups)'),
  'entity-name': text(
    '',
    'Name of entity (topic name/client id/user principal name/broker id/ip/client metrics/group id)',
  ),
  'entity-default': flag('Default entity name for clients/users/brokers/ips (applies to corresponding entity type)'),
  'add-config': text(
    '',
    `Key Value pairs of configs to add. Square brackets can be used to group values which contain commas: 'k1=v1,k2=[v1,v2,v2],k3=v3'. The following is a list of valid configurations: For entity-type 'topics': ${TOPIC_CONFIG_LIST}\nFor entity-type 'brokers': ${configList(DYNAMIC_BROKER_CONFIGS)}\nFor entity-type 'users': ${SCRAM_MECHANISMS}${configList(USER_AND_CLIENT_QUOTA_CONFIGS)}\nFor entity-type 'clients': ${configList(USER_AND_CLIENT_QUOTA_CONFIGS)}\nFor entity-type 'ips': ${configList(IP_QUOTA_CONFIGS)}\nFor entity-type 'client-metrics': ${configList(CLIENT_METRICS_CONFIGS)}\nFor entity-type 'groups': ${configList(GROUP_CONFIGS)}\nEntity types 'users' and 'clients' may be specified together to update config for clients of a specific user.`,
  ),
  'add-config-file': text(
    '',
    'Path to a properties file with configs to add. See add-config for a list of valid configurations.',
  ),
  'delete-config': text('', "config keys to remove 'k1,k2'", { separator: ',' }),
  topic: text('', "The topic's name."),
  client: text('', "The client's ID."),
  'client-defaults': flag('The config defaults for all clients.'),
  user: text('', "The user's principal name."),
  'user-defaults': flag('The config defaults for all users.'),
  broker: text('', "The broker's ID."),
  'broker-defaults': flag('The config defaults for all brokers.'),
  'broker-logger': text('', "The broker's ID for its logger config."),
  'ip-defaults': flag('The config defaults for all IPs.'),
  ip: text('', 'The IP address.'),
  group: text('', "The group's ID."),
  'client-metrics': text('', 'The client metrics config resource name.'),
} satisfies OptionDeclarations;

export type ConfigsCommandLine = CommandLine<typeof CONFIGS_OPTIONS>;
