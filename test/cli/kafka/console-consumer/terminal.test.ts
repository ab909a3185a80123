/** Goal: the console tools print short messages for people at a terminal, and the texts of Kafka's tools for programs. */
import { expect, test } from 'vitest';
import { tool as consumer } from '../../../../src/cli/kafka/console-consumer/command.ts';
import { tool as producer } from '../../../../src/cli/kafka/console-producer/command.ts';
import { listTopics } from '../../../../src/client/admin/topics/list-topics.ts';
import { KafkaClient } from '../../../../src/client/index.ts';
import { freePort } from '../../../support/processes.ts';
import { sharedSetup } from '../../../support/shared-setup.ts';
import { ToolFixture } from '../../../support/tool-fixture.ts';
import { runCaptured } from '../../../support/tool-io.ts';

let bench: ToolFixture;

sharedSetup(async () => {
  bench = await ToolFixture.start([{ name: 'orders', partitions: 3 }]);
  return () => bench.close();
});

const READ_ALL = ['--topic', 'orders', '--from-beginning', '--timeout-ms', '1000'];

test('typed lines can be edited and are spread over the partitions', async () => {
  const typed = await bench.run(producer, ['--topic', 'orders'], { stdin: 'abc\x1b[D\x1b[DX\r2\r3\r', terminal: true });
  expect(typed).toMatchObject({ code: 0, stderr: '' });
  const print = ['--formatter-property', 'print.partition=true', '--max-messages', '3'];
  const { stdout } = await bench.run(consumer, ['--topic', 'orders', '--from-beginning', ...print]);
  const first = Number(/(\d)\taXbc/.exec(stdout)?.[1]);
  const inTurn = ['aXbc', '2', '3'].map((value, step) => `Partition:${(first + step) % 3}\t${value}`);
  expect(stdout.split('\n').toSorted()).toEqual(['', ...inTurn.toSorted()]);
});

test('at a terminal, a timeout after the last record is not an error', async () => {
  const atTerminal = await bench.run(consumer, READ_ALL, { terminal: true });
  expect(atTerminal.code).toBe(0);
  expect(atTerminal.stderr).toMatch(/^Processed a total of \d messages\n$/);
  const piped = await bench.run(consumer, READ_ALL);
  expect(piped.stderr).toMatch(
    /^The consumer rebalance protocol \(KIP-848\)[^\n]*\n\[[^\]]*\] ERROR Error processing message, terminating consumer process: [^\n]*\norg\.apache\.kafka\.common\.errors\.TimeoutException\nProcessed a total of \d messages\n$/,
  );
});

test('a timeout before a broker has answered leaves the reason on the screen', async () => {
  const nowhere = ['--bootstrap-server', `localhost:${await freePort()}`];
  const { stderr } = await runCaptured(consumer, [...nowhere, '--topic', 't', '--timeout-ms', '700'], {
    terminal: true,
  });
  expect(stderr).toMatch(
    /^no broker at localhost:\d+\. Start one with: ottla start --port \d+\nProcessed a total of 0 messages\n$/,
  );
});

test('a misspelt topic is reported, and auto-created as in a pipe', async () => {
  const { stderr } = await bench.run(consumer, ['--topic', 'ordres', '--timeout-ms', '1500'], { terminal: true });
  expect(stderr).toBe(
    'unknown topic "ordres". Did you mean orders?\nThe broker creates it now, unless auto-creation is off.\nProcessed a total of 0 messages\n',
  );
  const client = await KafkaClient.create('admin', new Map([['bootstrap.servers', bench.broker.bootstrapServers]]));
  expect((await listTopics(client)).map(({ name }) => name)).toEqual(['orders', 'ordres']);
  client.close();
});
