/** Goal: kafka-transactions keeps a person from losing records and explains wrong names at once; a pipe gets Kafka's behaviour. */
import { describe, expect, test, vi } from 'vitest';
import { tool } from '../../../../src/cli/kafka/transactions/command.ts';
import { answerPrompts } from '../../../support/prompts.ts';
import { RawProducer, readCommitted } from '../../../support/raw-transactions.ts';
import { sharedSetup } from '../../../support/shared-setup.ts';
import { ToolFixture } from '../../../support/tool-fixture.ts';
import { runCaptured } from '../../../support/tool-io.ts';

const answer = vi.fn<() => boolean>();
answerPrompts(() => answer());

let bench: ToolFixture;
const run = (line: string, terminal = true) => bench.run(tool, line.split(' '), { terminal, columns: 60 });

async function openTransaction(id: string, topic: string): Promise<RawProducer> {
  const producer = await RawProducer.start(bench.broker.bootstrapServers, id);
  await producer.untilWritten(topic, 'money');
  return producer;
}

sharedSetup(async () => {
  const topics = ['ledger', 'agreed', 'piped', 'unsure', 'payments'].map((name) => ({ name, partitions: 1 }));
  bench = await ToolFixture.start([...topics, { name: 'a-topic-with-a-long-name', partitions: 4 }]);
  await RawProducer.start(bench.broker.bootstrapServers, 'books');
  return () => bench.close();
});

describe('abort of a transaction that its coordinator knows', () => {
  const abort = (topic: string, terminal = true) =>
    run(`abort --topic ${topic} --partition 0 --start-offset 0`, terminal);

  test('a person is warned, and the answer no keeps the record', async () => {
    const producer = await openTransaction('books', 'ledger');
    answer.mockReturnValue(false);
    const { code, stderr } = await abort('ledger');
    expect(code).toBe(1);
    expect(stderr).toMatch(/lost.*forceTerminateTransaction --transactionalId books\n.*nothing was aborted/s);
    await producer.end(true);
    expect((await readCommitted(bench.broker.bootstrapServers, 'ledger')).values).toEqual(['money']);
  });

  test('the answer yes aborts it', async () => {
    await openTransaction('agreed', 'agreed');
    answer.mockReturnValue(true);
    expect((await abort('agreed')).stdout).toContain('is aborted in agreed-0');
  });

  test('a person is also asked when the coordinators do not answer', async () => {
    await openTransaction('unsure', 'unsure');
    answer.mockReturnValue(false);
    bench.broker.fail('ListTransactions', 'UNKNOWN_SERVER_ERROR');
    expect(await abort('unsure')).toMatchObject({ code: 1, stderr: expect.stringContaining('could not be asked') });
  });

  test('a pipe is not asked', async () => {
    await openTransaction('piped', 'piped');
    expect(await abort('piped', false)).toEqual({ code: 0, stdout: '', stderr: '' });
  });
});

test('forceTerminateTransaction says what it has found, and does not create a misspelled id', async () => {
  await openTransaction('pay-1', 'payments');
  const terminate = (id: string) => run(`forceTerminateTransaction --transactionalId ${id}`);
  expect(await terminate('pay1')).toMatchObject({ code: 1, stderr: expect.stringContaining('did you mean pay-1?') });
  expect((await run('list')).stdout).not.toContain('pay1');
  expect((await terminate('pay-1')).stdout).toContain('The open transaction of pay-1 is aborted');
  expect((await terminate('pay-1')).stdout).toContain('pay-1 had no open transaction');
});

test.each([
  ['describe-producers --topic ledgr --partition 0', 'unknown topic "ledgr". Did you mean ledger?'],
  ['describe-producers --topic ledger --partition 1', 'ledger has no partition 1; it has only partition 0'],
  ['abort --topic ledgr --partition 0 --start-offset 0', 'Did you mean ledger?'],
  ['find-hanging --broker-id 9', 'no broker has the id 9; the ids are 1'],
  ['describe --transactional-id boks', 'did you mean books?'],
])('a wrong name is explained at once: %s', async (line, text) => {
  expect(await run(line)).toMatchObject({ code: 1, stderr: expect.stringContaining(text) });
});

describe('the command line', () => {
  test.each([
    ['--output text', 'a command is missing: list, describe,'],
    ['--list', 'Did you mean the command list?'],
    ['abort --transactional-id x', 'forceTerminateTransaction --transactionalId'],
  ])('%s gets advice at a terminal only', async (line, advice) => {
    expect((await run(line)).stderr).toContain(advice);
    expect((await run(line, false)).stderr).not.toContain(advice);
  });

  test('the address may follow the command, except in a script that uses the name from Kafka', async () => {
    const argv = ['list', '--bootstrap-server', bench.broker.bootstrapServers];
    expect((await runCaptured(tool, argv, { terminal: true })).code).toBe(0);
    expect((await runCaptured(tool, argv, { calledAs: 'ottla transactions' })).code).toBe(0);
    expect((await runCaptured(tool, argv)).stderr).toContain('unrecognized');
  });
});

test('describe shows all partitions in a narrow window', async () => {
  const producer = await RawProducer.start(bench.broker.bootstrapServers, 'wide');
  await producer.add('a-topic-with-a-long-name', [0, 1, 2, 3]);
  const { stdout } = await run('describe --transactional-id wide');
  expect(stdout.match(/a-topic-with-a-long-name-\d/g)).toHaveLength(4);
  expect(stdout).not.toMatch(/.{61}/);
});
