/** Goal: tools that use argparse4j parse command lines and print usage and help as Kafka's do. */
import { describe, expect, test } from 'vitest';
import type { ArgumentParser } from '../../../../src/cli/framework/tool-options/argparse.ts';
import { METADATA_QUORUM_PARSER } from '../../../../src/cli/kafka/metadata-quorum/options.ts';
import { argparseHelp, argparseUsage, wrapJustified } from '../../../../src/cli/kafka/parsers/argparse/help.ts';
import { ArgumentError, ArgumentScan, argumentErrorText } from '../../../../src/cli/kafka/parsers/argparse/parser.ts';
import { ArgReader } from '../../../../src/cli/kafka/parsers/extension-options.ts';
import { STORAGE_PARSER } from '../../../../src/cli/kafka/storage/options.ts';

const parseArguments = (parser: ArgumentParser, argv: readonly string[]) =>
  new ArgumentScan(parser, new ArgReader(argv)).finish();

function usageErrorOf(parser: typeof STORAGE_PARSER, ...argv: string[]): string {
  try {
    parseArguments(parser, argv);
  } catch (error) {
    if (error instanceof ArgumentError) return argumentErrorText(parser, error);
    throw error;
  }
  return 'accepted';
}

describe('parsing', () => {
  test('accepts short and long names, attached values and unique prefixes', () => {
    const line = parseArguments(STORAGE_PARSER, ['format', '-c', 'a', '--cluster-id=b', '--stand']);
    expect([line.subcommand, line.valueOf('config'), line.valueOf('cluster-id')]).toEqual(['format', 'a', 'b']);
    expect(line.has('standalone')).toBe(true);
  });

  test('collects the values of a repeated option', () => {
    const line = parseArguments(STORAGE_PARSER, ['format', '-c', 'a', '-t', 'b', '-f', 'x=1', '-f', 'y=2']);
    expect(line.valuesOf('feature')).toEqual(['x=1', 'y=2']);
  });

  test('a missing option is reported with the usage of the subcommand', () => {
    expect(usageErrorOf(STORAGE_PARSER, 'format', '--standalone', '-c', 'x')).toBe(
      [
        'usage: kafka-storage format [-h] --config CONFIG --cluster-id CLUSTER_ID',
        '                     [--add-scram ADD_SCRAM] [--ignore-formatted]',
        '                     [--release-version RELEASE_VERSION]',
        '                     [--feature FEATURE] [--standalone |',
        '                     --no-initial-controllers |',
        '                     --initial-controllers INITIAL_CONTROLLERS]',
        'kafka-storage: error: argument --cluster-id/-t is required',
        '',
      ].join('\n'),
    );
  });

  test('an unknown subcommand is reported with the closest names', () => {
    expect(usageErrorOf(STORAGE_PARSER, 'what')).toContain(
      "kafka-storage:  error:  invalid   choice:   'what'   (choose  from  'info',\n" +
        "'format', 'version-mapping', 'feature-dependencies', 'random-uuid')\n\nDid you mean:\n\tformat\n",
    );
  });

  test('one option of a required exclusive group must be given', () => {
    expect(usageErrorOf(METADATA_QUORUM_PARSER, 'describe', '--status')).toContain(
      'kafka-metadata-quorum: error: one  of  the  arguments --bootstrap-server --\nbootstrap-controller is required\n',
    );
  });

  test('two options of an exclusive group are rejected', () => {
    expect(usageErrorOf(STORAGE_PARSER, 'format', '-c', 'x', '-t', 'y', '-s', '-N').replace(/\s+/g, ' ')).toContain(
      'kafka-storage: error: argument --no-initial-controllers/-N: not allowed with argument --standalone/-s',
    );
  });
});

test('full lines are justified to 75 columns, the last line is not', () => {
  const text = 'This tool is used to verify the producer performance, and this sentence is longer than one line.';
  const [first, second] = wrapJustified(text).split('\n');
  expect(first).toHaveLength(75);
  expect(second).toBe('longer than one line.');
});

test('the help of a subcommand lists only its own options', () => {
  const info = STORAGE_PARSER.subcommands?.find(({ name }) => name === 'info');
  expect(argparseHelp(STORAGE_PARSER, info)).toBe(
    [
      'usage: kafka-storage info [-h] --config CONFIG',
      '',
      'optional arguments:',
      '  -h, --help             show this help message and exit',
      '  --config CONFIG, -c CONFIG',
      '                         The Kafka configuration file to use.',
      '',
    ].join('\n'),
  );
  expect(argparseUsage(STORAGE_PARSER)).toContain('{info,format,version-mapping,feature-dependencies,random-uuid}');
});
