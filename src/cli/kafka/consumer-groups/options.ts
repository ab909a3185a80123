import { flag, HELP_AND_VERSION, long, type OptionDeclarations, text } from '../../framework/tool-options/jopt.ts';
import { MODE_OPTIONS, SCENARIO_OPTIONS } from '../group-tools/options.ts';

/** The options of kafka-consumer-groups in Kafka 4.4. */
export const CONSUMER_GROUPS_OPTIONS = {
  ...HELP_AND_VERSION,
  'bootstrap-server': text(
    'server to connect to',
    'The server(s) to connect to. REQUIRED for all options except for --validate-regex.',
  ),
  group: text('group id', 'The consumer group id.'),
  topic: text(
    'topic',
    'The topic whose offset information should be deleted or reset. In `reset-offsets` case, partitions can be specified using this format: `topic:0,1,2`, where 0,1,2 are the partitions to be included. Reset-offsets also supports multiple topics.',
  ),
  'all-topics': flag('Apply to all topics.'),
  list: flag('List all consumer groups.'),
  describe: flag(
    'Describe consumer group and list offset lag (number of messages not yet processed) related to given group.',
  ),
  'all-groups': flag('Apply to all consumer groups.'),
  delete: flag('Delete topic partition offsets and ownership information for one or more consumer groups.'),
  timeout: long(
    'timeout (ms)',
    'The timeout that can be set for some use cases. For example, it can be used when describing the group to specify the maximum amount of time in milliseconds to wait before the group stabilizes (when the group is just created, or is going through some changes).',
    { defaults: ['30000'] },
  ),
  'command-config': text(
    'command config property file',
    'Property file containing configs to be passed to Admin Client and Consumer.',
  ),
  'reset-offsets': flag(
    'Reset offsets of consumer group. Supports one consumer group at a time, and instances should be inactive\nHas 2 execution options: --dry-run (the default) to plan which offsets to reset, and --execute to update the offsets.\nAdditionally, the --export option can be used to generate the offsets in CSV format for export to a file.\nYou must choose one of the following reset specifications: --to-datetime, --by-duration, --to-earliest, --to-latest, --shift-by, --from-file, --to-current, --to-offset.\nTo define the scope, use --all-topics or --topic. The scope must be specified unless you use --from-file.',
  ),
  'delete-offsets': flag(
    'Delete offsets of consumer group. Supports one consumer group at a time, and multiple topics.',
  ),
  ...MODE_OPTIONS,
  ...SCENARIO_OPTIONS,
  members: flag(
    'Describe members of the group. This option may be used with the --describe option only.\nExample: --bootstrap-server localhost:9092 --describe --group group1 --members',
    { onlyWith: ['describe'] },
  ),
  verbose: flag(
    'Provide additional information, if any, when describing the group. This option may be used with the --describe option only.',
    { onlyWith: ['describe'] },
  ),
  offsets: flag(
    'Describe the group and list all topic partitions in the group along with their offset lag. This is the default sub-action of and may be used with the --describe option only.\nExample: --bootstrap-server localhost:9092 --describe --group group1 --offsets',
    { onlyWith: ['describe'] },
  ),
  state: {
    takes: 'optional argument',
    type: 'String',
    description:
      'When specified with --describe, it displays the state of the group.\nExample: --bootstrap-server localhost:9092 --describe --group group1 --state\nWhen specified with --list, it displays the states of the groups. It can also be used to list groups with specific states.\nExample: --bootstrap-server localhost:9092 --list --state stable,empty\nThis option may be used with --describe and --list options only.',
    onlyWith: ['describe', 'list'],
  },
  type: {
    takes: 'optional argument',
    type: 'String',
    description:
      'When specified with --list, it displays the types of the groups. It can also be used to list groups with specific types.\nExample: --bootstrap-server localhost:9092 --list --type classic,consumer\nThis option may be used with the --list option only.',
    onlyWith: ['list'],
  },
  'validate-regex': text('regex', 'Validate the syntax of the regular expression according to the RE2 format.'),
} satisfies OptionDeclarations;
