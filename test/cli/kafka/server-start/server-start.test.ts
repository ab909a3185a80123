/** Goal: kafka-server-start prints the help, version and usage of Kafka's script, and its own help at a terminal. */
import { expect, test } from 'vitest';
import { tool } from '../../../../src/cli/kafka/server-start/command.ts';
import { runCaptured } from '../../../support/tool-io.ts';

/** The help that kafka.Kafka of Kafka 4.4 prints. */
const KAFKA_HELP = `USAGE: java [options] kafka.Kafka server.properties [--override property=value]*
Option               Description                                         
------               -----------                                         
--override <String>  Optional property that should override values set in
                       server.properties file (e.g. Key=value)           
--version            Print version information and exit.                 
`;

test.each([[['--help']], [['server.properties', '--help']]])(
  '%j through a pipe prints the help of kafka.Kafka',
  async (argv) => {
    expect(await runCaptured(tool, argv)).toEqual({ stdout: '', stderr: KAFKA_HELP, code: 1 });
  },
);

test('without arguments through a pipe, the usage of the script is printed', async () => {
  const usage = 'USAGE: kafka-server-start [-daemon] server.properties [--override property=value]*\n';
  expect(await runCaptured(tool, [])).toEqual({ stdout: usage, stderr: '', code: 1 });
});

test.each([[['--version']], [['server.properties', '--version']]])('%j prints the version', async (argv) => {
  expect(await runCaptured(tool, argv)).toEqual({ stdout: '4.4.0\n', stderr: '', code: 0 });
});

test.each([[[]], [['--help']]])('%j at a terminal prints help for people', async (argv) => {
  const { stdout, stderr, code } = await runCaptured(tool, argv, { terminal: true });
  expect([stderr, code]).toEqual(['', 0]);
  expect(stdout).toContain('Examples:\n');
  expect(stdout).toContain('\nUsage: kafka-server-start [-daemon] server.properties [options]\n');
  expect(stdout).toContain('--override <value>');
});

test('-daemon behind the file starts nothing, and says where it belongs', async () => {
  const { stderr, code } = await runCaptured(tool, ['server.properties', '-daemon']);
  expect([stderr, code]).toEqual([expect.stringContaining('Put it before the file'), 1]);
});
