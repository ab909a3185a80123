/** Goal: the tools for share groups and streams groups name a wrong group or topic to a person, and suggest the right one. */
import { expect, test } from 'vitest';
import { tool as shareGroups } from '../../../../src/cli/kafka/share-groups/command.ts';
import { tool as resetTool } from '../../../../src/cli/kafka/streams-application-reset/command.ts';
import { tool as streamsGroups } from '../../../../src/cli/kafka/streams-groups/command.ts';
import { command as consume } from '../../../../src/cli/ottla/consume/command.ts';
import { busyQueue, type ShareQueue } from '../../../support/share-queue.ts';
import { sharedSetup } from '../../../support/shared-setup.ts';
import { startStreamsFixtures } from '../../../support/streams-fixtures.ts';
import { ToolFixture } from '../../../support/tool-fixture.ts';
import type { Runnable } from '../../../support/tool-io.ts';

const REWIND = '--reset-offsets --to-earliest --execute';

let bench: ToolFixture;
let queue: ShareQueue;
let stopGroups: () => void;
const run = (tool: Runnable, line: string, terminal = true) => bench.run(tool, line.split(' '), { terminal });

sharedSetup(async () => {
  bench = await ToolFixture.start([]);
  queue = await busyQueue(bench.broker.bootstrapServers);
  stopGroups = await startStreamsFixtures(bench.broker.bootstrapServers);
  await run(shareGroups, `${REWIND} --group workers --topic jobs`);
  return async () => {
    stopGroups();
    queue.close();
    await bench.close();
  };
});

test.each([
  [shareGroups, `${REWIND} --group wokers --topic jobs`, /no share group "wokers".*created.*did you mean workers\?/],
  [shareGroups, '--reset-offsets --to-earliest --dry-run --group workrs --topic jobs', /would create.*mean workers\?/],
  [resetTool, '--application-id app-stoped --input-topics app-lines', /no group "app-stoped".*created.*app-stopped\?/],
  [shareGroups, `${REWIND} --group workers --topic jbos`, /unknown topic "jbos"\. Did you mean jobs\?/],
  [shareGroups, `${REWIND} --group workers --topic jbos:0`, /unknown topic "jbos"\. Did you mean jobs\?/],
  [streamsGroups, `${REWIND} --group app-stopped --input-topic app-lnes`, /Did you mean app-lines\?/],
  [streamsGroups, `${REWIND} --group app-agan --input-topic app-lines`, /no streams group "app-agan".*app-again\?/],
  [streamsGroups, `${REWIND} --group app-again --input-topic jobs`, /app-again has no offsets for jobs-0/],
  [shareGroups, '--delete --group jobs', /the share group jobs has members/],
  [shareGroups, '--delete --group jbos', /no share group "jbos"; did you mean jobs\?/],
  [shareGroups, '--delete --group app-again', /app-again is not a share group/],
  [streamsGroups, '--delete --group app-running', /the streams group app-running has members/],
  [streamsGroups, '--delete --group app-runing', /no streams group "app-runing"; did you mean app-running\?/],
])('a person gets a plain sentence, a pipe does not (%#)', async (tool, line, sentence) => {
  const { stdout, stderr } = await run(tool, line);
  expect(stderr).toMatch(sentence);
  expect(stdout + stderr).not.toContain('Exception');
  const piped = await run(tool, line, false);
  expect(piped.stdout + piped.stderr).not.toMatch(sentence);
});

test('the reset of a group that exists has no warning', async () => {
  expect((await run(shareGroups, `${REWIND} --group workers --topic jobs`)).stderr).toBe('');
  expect((await run(resetTool, '--application-id app-old --input-topics app-lines --dry-run')).stderr).toBe('');
});

test('ottla consume says that a group is a share group, and names the tool for it', async () => {
  const { code, stderr } = await run(consume, 'jobs --group workers');
  expect(code).toBe(1);
  expect(stderr).toMatch(/workers is a share group.*console-share-consumer -b \S+ --topic jobs --group workers/s);
});
