import { defineCommand } from '../../framework/declaration.ts';
import { durationParser } from '../../framework/options/duration.ts';
import { option } from '../../framework/options/option.ts';
import { notEmpty } from '../../framework/options/values.ts';
import { parseNonNegativeInt, TEST_API_READ, URL_VARIABLE_HELP } from '../test-api/options.ts';
import type { WaitCommandOptions, WaitJson } from './wait.ts';

export const command = defineCommand<WaitCommandOptions, WaitJson>({
  ...TEST_API_READ,
  name: 'wait',
  summary: 'Wait for records, a consumer group or a fault',
  description: URL_VARIABLE_HELP,
  options: (io) => [
    option('-t, --topic <topic>', 'Wait for records in this topic; it may not exist yet', notEmpty).conflicts('group'),
    option('-n, --count <n>', 'Minimum number of committed records (default: 1)', parseNonNegativeInt).conflicts(
      'group',
    ),
    option('-g, --group <group>', 'Wait for this consumer, share or streams group', notEmpty).conflicts('fault'),
    option(
      '--members <n>',
      'Exact number of members (default: one or more; any with --lag)',
      parseNonNegativeInt,
    ).conflicts(['topic', 'fault']),
    option('--lag <n>', 'Maximum lag of the group', parseNonNegativeInt).conflicts(['topic', 'fault']),
    option('--fault <id>', 'Wait for hits of this fault', parseNonNegativeInt).conflicts(['topic', 'count']),
    option('--hits <n>', 'Minimum number of hits (default: 1)', parseNonNegativeInt).conflicts(['topic', 'group']),
    option('--timeout <duration>', 'Fail after this time', durationParser(io)).default(30_000, '30s'),
  ],
  examples: {
    'ottla wait --topic orders --count 3': 'Wait for three records',
    'ottla wait --topic orders --count 3 --json': 'Wait for them, and print them',
    'ottla wait --group billing': 'Wait until a consumer has its assignment',
    'ottla wait --group billing --lag 0 --timeout 2m': 'Wait until a group has committed all records',
    'ottla wait --fault 1 --hits 2': 'Wait until a fault has hit twice',
  },
  exitCodes: { 0: 'The condition is met.', 1: "It is not; stderr has the reason and the doctor's findings." },
  run: async (_args, options, io) => (await import('./wait.ts')).wait(options, io),
});
