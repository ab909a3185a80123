/** Goal: a time limit in the file of `--command-config` also holds for tools that have a limit of their own. */

import { writeFileSync } from 'node:fs';
import { createServer } from 'node:net';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { tool as clientMetrics } from '../../../src/cli/kafka/client-metrics/command.ts';
import { tool as consumerGroups } from '../../../src/cli/kafka/consumer-groups/command.ts';
import { tool as groups } from '../../../src/cli/kafka/groups/command.ts';
import { temporaryDirectory } from '../../server/log/harness.ts';
import { ManualClock } from '../../support/clock.ts';
import { runTool, TestIo, type ToolResult } from '../../support/tool-io.ts';
import { until } from '../../support/wait.ts';

const LIMIT_MS = 300;

test.each([
  [groups, '--list'],
  [consumerGroups, '--list'],
  [clientMetrics, '--describe'],
])('$name $1 ends after it when the broker does not answer', async (tool, action) => {
  let isAsked = false;
  const server = createServer((socket) => {
    socket.on('error', () => {});
    socket.on('data', () => {
      isAsked = true;
    });
  });
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  const address = server.address();
  const port = typeof address === 'object' ? address?.port : undefined;
  const file = join(temporaryDirectory(), 'client.properties');
  writeFileSync(file, `default.api.timeout.ms=${LIMIT_MS}\nrequest.timeout.ms=${LIMIT_MS}\n`);
  const argv = ['--bootstrap-server', `127.0.0.1:${port}`, '--command-config', file, action];
  const clock = new ManualClock();
  let result: ToolResult | undefined;
  void runTool(tool, argv, Object.assign(new TestIo(), { clock })).then((ended) => {
    result = ended;
  });
  const whileTimeStands = <T>(what: string, probe: () => T | undefined | false) =>
    until(what, () => {
      clock.turn();
      return probe();
    });
  await whileTimeStands('the tool has asked', () => isAsked);
  expect(result).toBeUndefined();
  // No more time than this ever passes, so a tool that waits for its own limit does not end.
  clock.advance(LIMIT_MS);
  const { stdout, stderr } = await whileTimeStands('the tool has ended', () => result);
  server.close();
  expect(stdout + stderr).toMatch(/does not answer in time/);
});
