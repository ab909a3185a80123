import { defineCommand } from '../../framework/declaration.ts';
import { unknownCommand } from '../../runner/suggestions.ts';
import { ADMIN_HINTS } from '../admin/options.ts';
import { type AclOptions, aclOptions } from './options.ts';

export const command = defineCommand({
  name: 'acls',
  aliases: ['acl'],
  summary: 'List, create and delete ACLs',
  description: 'With --list, --add or --remove, this is kafka-acls.',
  options: () => aclOptions('filter'),
  examples: {
    'ottla acls': 'List all ACLs',
    'ottla acls create --allow-principal bob --producer --topic orders': 'Let a user write to a topic',
    'ottla acls delete --principal bob': 'Delete the ACLs of a user, after a confirmation',
  },
  connects: true,
  watch: true,
  json: 'document',
  hints: {
    ...ADMIN_HINTS,
    '--name --resource-name --resource': 'Use --topic, --group, --transactional-id or --cluster.',
  },
  subcommands: [() => import('./list.ts'), () => import('./changes.ts')],
  kafkaTools: { 'kafka-acls': ['list', 'add', 'remove', 'version', 'bootstrap-controller'] },
  configure: (parser) => parser.allowExcessArguments(),
  async run([word], options: AclOptions, io) {
    if (word !== undefined) throw unknownCommand(word, io.name);
    return (await import('./list.ts')).list.run?.([], options, io);
  },
});
