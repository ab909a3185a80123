/** Goal: no prompt leads to an operation that ignores a part of the command line. */

import { expect, test } from 'vitest';
import { ottla } from '../../../support/ottla.ts';
import { answerPrompts } from '../../../support/prompts.ts';
import { sharedSetup } from '../../../support/shared-setup.ts';
import { ToolFixture } from '../../../support/tool-fixture.ts';

const asked: string[] = [];
answerPrompts(({ message, choices }: { message: string; choices?: string[] }) => {
  asked.push(choices?.map((choice) => choice.split(':')[0]).join() ?? message);
  throw new Error('cancelled');
});

let bench: ToolFixture;
sharedSetup(async () => {
  bench = await ToolFixture.start([{ name: 't', partitions: 1 }]);
  return () => bench.close();
});

test.each([
  ['topics --alter --topic t', ['Number of partitions (1 now):']],
  ['topics --alter --topic t --delete-config retention.ms', []],
  ['topics --alter --topic t --replica-assignment 1', []],
  ['topics --alter --topic t --replication-factor 3', []],
  ['topics --alter --topic t \u2014config retention.ms=1', []],
  ['topics --delete --delete-config retention.ms', []],
  ['topics --delete --topic-id AAAAAAAAAAAAAAAAAAABAA', []],
  ['topics --topic t', ['create,list,alter,describe,delete']],
  ['topics --topic t --delete-config retention.ms', ['list,describe']],
  ['consumer-groups --delete --dry-run', []],
  ['consumer-groups --delete-offsets --group g --to-earliest', []],
  ['consumer-groups --group g --to-earliest', [expect.not.stringContaining('delete')]],
  ['share-groups --delete --dry-run', []],
  ['streams-groups --group g --to-earliest', [expect.not.stringContaining('delete')]],
])('kafka-%s prompts for %j', async (line, prompts) => {
  for (const stderr of [true, false]) {
    const terminal = { stdin: true, stdout: true, stderr };
    const { code } = await ottla(`kafka-${line}`, { address: bench.broker.bootstrapServers, terminal });
    expect([code, asked.splice(0)]).toEqual([1, prompts]);
  }
});
