import { hintText } from '../../../common/base/text/hint.ts';
import { defineCommand } from '../../framework/declaration.ts';
import { type AdminOptions, exactOption, topicOptions, unsupportedOption } from '../admin/options.ts';
import { regexOption } from './options.ts';
import { listTopics } from './overview.ts';
import { withTopics } from './session.ts';

export const list = defineCommand({
  name: 'list',
  aliases: ['ls'],
  summary: 'List topics with their size and consumer groups',
  arguments: { '[topic...]': 'List only these topics; * matches any text' },
  options: () => [
    exactOption(),
    regexOption(),
    unsupportedOption('-d, --detailed', hintText`To see the partitions: [[ottla topics describe NAME]]`),
    topicOptions(),
  ],
  examples: {
    "ottla topics list 'billing.*'": 'List the topics whose names begin with billing.',
    'ottla topics list -w': 'Refresh the list every second',
    "ottla topics list --json | jq -r '.[].topic'": 'Print only the names',
  },
  watch: true,
  json: 'document',
  run: (args, options: AdminOptions, io) => withTopics(args, options, io, listTopics),
});
