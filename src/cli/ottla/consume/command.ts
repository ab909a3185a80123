import { defineCommand } from '../../framework/declaration.ts';
import { pastTimeParser } from '../../framework/options/duration.ts';
import { option, optionGroup, withAliases } from '../../framework/options/option.ts';
import { collect, integerInRange, notEmpty, partitionNumbers } from '../../framework/options/values.ts';
import type { RecordJson } from '../../records/json-line.ts';
import { CLIENT_HINTS, collectNotEmpty, SCHEMA_HINTS, schemaOptions } from '../../serde/options.ts';
import { parseFormat, TOKENS_TEXT } from './format.ts';
import { type ConsumeCommandOptions, parseStartOffset } from './options.ts';

const OFFSET_HELP = 'Start at this offset, start or end; -5 is five before the end. A new group takes start or end';
const WHERE_HELP =
  'Only records that match a search, as in the web UI: key:a*, header:trace=abc, value.total > 10, and, or, not; repeatable';

export const command = defineCommand<Partial<ConsumeCommandOptions> & { topic?: string[] }, RecordJson>({
  name: 'consume',
  summary: 'Print the records of topics',
  keywords:
    'read cat subscribe sub receive fetch pull poll peek browse message record select less -C tail view scan grep search consumer',
  description: 'With --output json, each record is one line that ottla produce --input json can read.',
  arguments: { '[topic...]': "Topics; * matches any text, as in 'orders-*'" },
  options: (io) => [
    option('-g, --group <group>', 'Join this consumer group, and commit offsets', notEmpty),
    option('-e, --exit', 'Exit after the last existing record'),
    withAliases(
      option('-n, --max <n>', 'Exit after n records', integerInRange(1, Number.MAX_SAFE_INTEGER)),
      '--num',
      '-c, --count',
      '--max-messages',
    ),
    option('-f, --format <pattern>', `Print each record as: ${TOKENS_TEXT}, \\n newline`, parseFormat),
    option('--full', 'Do not truncate large records on a terminal'),
    option('-t, --topic <topic>', 'Same as the argument; repeatable', collect),
    optionGroup('Position', [
      option('--from-beginning', 'Start at the oldest record (default)').conflicts(['tail', 'since', 'offset']),
      option('--tail <n>', 'Start with the newest n records of all partitions', integerInRange(0, 1_000_000)),
      option('-o, --offset <offset>', OFFSET_HELP, parseStartOffset).conflicts('since'),
      option('--since <time>', 'Start at this time: 10m, 2d, 2026-12-17, 2026-12-17T06:00', pastTimeParser(io)),
      option('--until <time>', 'Print records from before this time, then exit', pastTimeParser(io)),
    ]),
    optionGroup('Filters', [
      option('-p, --partition <n>', 'Only this partition; repeatable', partitionNumbers),
      option('-k, --key <key>', 'Only records with exactly this key'),
      option('--grep <text>', 'Only records with this text in the key or value', notEmpty),
      option('--where <search>', WHERE_HELP, collectNotEmpty),
      option('--uncommitted', 'Include records of aborted and open transactions'),
    ]),
    optionGroup('Follower fetching', [
      option('--replica <node>', 'Fetch from this broker, leader or follower', integerInRange(0, 2 ** 31 - 1)),
      option('--rack <name>', 'Fetch from an in-sync replica in this rack', notEmpty).conflicts('replica'),
    ]),
    optionGroup('Schemas', [option('--raw', 'Print bytes instead of decoding them to JSON'), schemaOptions(io)]),
  ],
  examples: {
    'ottla consume orders': 'Print all records of a topic, then wait for new ones',
    'ottla consume orders --tail 10': 'Begin with the newest ten records; see also ottla tail',
    'ottla consume orders -n 5 -e': 'Print the first five records',
    'ottla consume orders --grep tea -e': 'Search for a text',
    'ottla consume orders -k customer-7 --since 1d -e': 'Print the records of one key since yesterday',
    "ottla consume orders --where 'header:trace=abc and value.total > 10' -e": 'Compare headers and JSON fields',
    'ottla consume orders -g billing': 'Consume in a consumer group',
    "ottla consume orders -f '%p:%o %k %s\\n'": 'Show partition, offset and key, in the format of kcat',
    'ottla consume orders --exit --output json > orders.jsonl': 'Export a topic as JSON',
  },
  connects: true,
  json: 'records',
  exitCodes: { 130: 'Interrupted by Ctrl-C; 143 after SIGTERM.' },
  hints: {
    ...CLIENT_HINTS,
    ...SCHEMA_HINTS,
    '--from-follower --follower --from-replica': 'To fetch from a follower, use --replica BROKER-ID or --rack NAME.',
    '-G': 'To join a consumer group, use -g GROUP.',
    '-K': "To print keys, use -f '%k:%s\\n'.",
    '-H --header': 'To search for a header, use --where header:trace=abc.',
    '-q': 'It is not needed: in a pipe, ottla prints only records and warnings.',
    '-r': "For a registry, use --schema-registry URL. A pattern stands in place of the topic: 'orders-*'.",
    '-s': 'Records with a schema are decoded without it; see --schema-registry URL and --schema-file FILE.',
    '-u': 'It is not needed: ottla prints each record when it arrives.',
    '-Z': 'Without -f, a missing value is printed as null.',
  },
  run: async (topics, { topic = [], ...options }, io) =>
    (await import('./consume.ts')).consume([...topics, ...topic], { partition: [], ...options }, io),
});
