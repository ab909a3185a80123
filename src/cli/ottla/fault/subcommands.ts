import { InvalidArgumentError } from 'commander';
import { pluralize } from '../../../common/base/text/counts.ts';
import type { ResultOf } from '../../../services/test-api/calls.ts';
import type { FaultState } from '../../../services/test-api/faults/types.ts';
import { defineCommand } from '../../framework/declaration.ts';
import { usageError } from '../../framework/error.ts';
import { durationParser } from '../../framework/options/duration.ts';
import { option, optionGroup, storedAs } from '../../framework/options/option.ts';
import { integerInRange, notEmpty } from '../../framework/options/values.ts';
import {
  callTestApi,
  parseNonNegativeInt,
  parsePositiveInt,
  requestFilters,
  TEST_API_READ,
  TEST_API_WRITE,
} from '../test-api/options.ts';

function probability(text: string): number {
  const value = text.endsWith('%') ? Number(text.slice(0, -1)) / 100 : Number(text);
  if (value > 0 && value <= 1) return value;
  throw new InvalidArgumentError('It must be above 0 and at most 1, such as 0.25 or 25%.');
}

function formatFault({ id, description, hits, isActive }: FaultState): string {
  return `fault ${id} ${description}: ${pluralize(hits, 'hit')}${isActive ? '' : ', used up'}`;
}

export const add = defineCommand({
  ...TEST_API_WRITE,
  name: 'add',
  summary: 'Add a fault; without an action, it only counts requests',
  keywords: 'inject chaos',
  options: (io) => [
    optionGroup('Actions', [
      option('--error <name>', 'Respond with this error name or code', notEmpty),
      storedAs(
        'delayMs',
        option('--delay <duration>', 'Delay the request or its response, such as 2s', durationParser(io)),
      ),
      option('--disconnect', 'Close the connection instead of responding'),
      option('--silence', 'Never respond, and keep the connection open'),
      option('--when <moment>', 'Act before or after the request takes effect (default: before)', notEmpty),
    ]),
    optionGroup('Filters', requestFilters()),
    optionGroup('Frequency', [
      option('--times <n>', 'Maximum number of hits (default: unlimited)', parsePositiveInt),
      option('--skip <n>', 'Let this many requests pass first', parseNonNegativeInt),
      option('--chance <p>', 'Probability of a hit, such as 0.25', probability),
      option('--seed <n>', 'Random seed for --chance', integerInRange(0, 0xffffffff)),
    ]),
  ],
  examples: {
    'ottla fault add --api Produce --disconnect --when after --times 1': 'Write a record, and lose the response',
    'ottla fault add --api Fetch --client-id billing --delay 2s': 'Slow down one consumer',
  },
  async run(_args, rule, io) {
    const json = await callTestApi('fault', { ...rule }, io);
    return { json, text: `fault ${json.id} ${json.description}` };
  },
});

export const list = defineCommand({
  ...TEST_API_READ,
  name: 'list',
  summary: 'List the faults and their hits',
  examples: { 'ottla fault list': 'Show how often each fault has hit' },
  async run(_args, _options, io) {
    const json = await callTestApi('faults', {}, io);
    return { json, text: json.faults.map(formatFault), notes: () => (json.faults.length === 0 ? 'No faults.\n' : '') };
  },
});

export const remove = defineCommand<{ all?: true }, ResultOf<'removeFault' | 'removeFaults'>>({
  ...TEST_API_WRITE,
  name: 'remove',
  summary: 'Remove a fault, and release the requests that it holds',
  keywords: 'clear',
  arguments: { '[id]': 'Id from ottla fault list' },
  options: () => [option('--all', 'Remove all faults')],
  examples: { 'ottla fault remove 1': 'Remove one fault', 'ottla fault remove --all': 'Remove all faults' },
  configure: ({ registeredArguments: [id] }) => id?.argParser(parsePositiveInt),
  async run([id], { all = false }, io) {
    if ((id === undefined) !== all) throw usageError('expected either the id of a fault or --all');
    const json = await (all ? callTestApi('removeFaults', {}, io) : callTestApi('removeFault', { id: Number(id) }, io));
    return { json, text: `removed ${'faults' in json ? pluralize(json.faults.length, 'fault') : formatFault(json)}` };
  },
});
