/** Goal: command lines are parsed as jopt-simple 5 parses them in Kafka's tools, with the same error messages. */
import { describe, expect, test } from 'vitest';
import { flag, integer, type OptionDeclarations, text } from '../../../../src/cli/framework/tool-options/jopt.ts';
import { JoptError } from '../../../../src/cli/kafka/parsers/jopt-error.ts';
import { tokenize } from '../../../../src/cli/kafka/parsers/jopt-tokens.ts';
import { joptUsage } from '../../../../src/cli/kafka/parsers/jopt-usage.ts';
import { checkOptions, ParsedOptions } from '../../../../src/cli/kafka/parsers/options.ts';

function parseOptions<D extends OptionDeclarations>(declarations: D, argv: readonly string[]) {
  const line = tokenize(declarations, argv);
  const parsed = new ParsedOptions(declarations, line);
  checkOptions(parsed);
  return Object.assign(parsed, { words: line.args });
}

const OPTIONS = {
  topic: text('topic', 'The topic.'),
  list: flag('List.'),
  partitions: integer('# of partitions', 'How many.'),
  group: text('group id', 'A group.', { defaults: ['g'] }),
  keys: text('k1,k2', 'Keys.', { separator: ',' }),
  codec: { takes: 'optional argument', type: 'String', argument: 'codec', description: 'A codec.' },
  members: flag('Members.', { onlyWith: ['describe'] }),
  describe: flag('Describe.'),
} satisfies OptionDeclarations;

const parse = (...argv: string[]) => parseOptions(OPTIONS, argv);

function failure(run: () => unknown): string {
  try {
    run();
  } catch (error) {
    if (error instanceof JoptError) return `${error.className}: ${error.message}`;
    throw error;
  }
  return 'no failure';
}

describe('accepted command lines', () => {
  test.each([[['--topic', 'a']], [['--topic=a']], [['-topic', 'a']], [['-topic=a']]])('%j sets the topic', (argv) => {
    expect(parse(...argv).valueOf('topic')).toBe('a');
  });

  test('a required argument takes the next word, even if it is an option', () => {
    const line = parse('--topic', '--list');
    expect(line.valueOf('topic')).toBe('--list');
    expect(line.has('list')).toBe(false);
  });

  test('an optional argument takes the next word only if it is not an option', () => {
    expect(parse('--codec', 'gzip').valueOf('codec')).toBe('gzip');
    expect(parse('--codec', '--list').explicitValuesOf('codec')).toEqual([]);
    expect(parse('--codec', '--list').has('list')).toBe(true);
  });

  test('an empty value is kept, and the value of a flag is ignored', () => {
    expect(parse('--topic=').valueOf('topic')).toBe('');
    expect(parse('--list=foo').has('list')).toBe(true);
  });

  test('plain words, a single dash and everything after -- are collected, not parsed', () => {
    expect(parse('a', '-', '--list', '--', '--topic', 'x').words).toEqual(['a', '-', '--topic', 'x']);
  });

  test('an argument with commas gives several values if the option is declared with a separator', () => {
    expect(parse('--keys', 'a,b', '--keys', 'c').valuesOf('keys')).toEqual(['a', 'b', 'c']);
    expect(parse('--keys', '').valuesOf('keys')).toEqual(['']);
  });

  test('an absent option has its default', () => {
    expect(parse().valueOf('group')).toBe('g');
    expect(parse().has('group')).toBe(false);
  });
});

describe('rejected command lines', () => {
  test.each([
    [['--top', 'x'], 'joptsimple.UnrecognizedOptionException: top is not a recognized option'],
    [['-zookeeper', 'x'], 'joptsimple.UnrecognizedOptionException: z is not a recognized option'],
    [['--topic'], 'joptsimple.OptionMissingRequiredArgumentException: Option topic requires an argument'],
    [
      ['--members'],
      'joptsimple.UnavailableOptionException: ' +
        'Option(s) [members] are unavailable given other options on the command line',
    ],
  ])('%j', (argv, message) => {
    expect(failure(() => parse(...argv))).toBe(message);
  });

  test('a value is checked only when it is read', () => {
    const line = parse('--topic', 'a', '--topic', 'b', '--partitions', 'many');
    expect(failure(() => line.valueOf('topic'))).toBe(
      'joptsimple.MultipleArgumentsForOptionException: ' +
        'Found multiple arguments for option topic, but you asked for only one',
    );
    expect(failure(() => line.integerOf('partitions'))).toBe(
      "joptsimple.OptionArgumentConversionException: Cannot parse argument 'many' of option partitions",
    );
  });

  test.each(['1.5', '', '2147483648', 'x1'])('%j is not an Integer', (value) => {
    expect(failure(() => parse(`--partitions=${value}`).integerOf('partitions'))).toContain('Cannot parse argument');
  });
});

test('the usage table is padded, wrapped and sorted as in jopt-simple', () => {
  const usage = joptUsage({
    topic: text('topic', 'The topic to read, whose records are shown one by one, in order.'),
    'batch-size': integer('size', 'Number of messages in a batch.', { defaults: ['16'] }),
  });
  expect(usage.split('\n')).toEqual([
    'Option                        Description                                      ',
    '------                        -----------                                      ',
    '--batch-size <Integer: size>  Number of messages in a batch. (default: 16)     ',
    '--topic <String: topic>       The topic to read, whose records are shown one by',
    '                                one, in order.                                 ',
    '',
  ]);
});
