/** Goal: a time limit in the file of `--command-config` also holds for tools that have a limit of their own. */

import { writeFileSync } from 'node:fs';
import { createServer } from 'node:net';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { tool as clientMetrics } from '../../../../src/tools/kafka/client-metrics/command.ts';
import { tool as consumerGroups } from '../../../../src/tools/kafka/consumer-groups/command.ts';
import { tool as groups } from '../../../../src/tools/kafka/groups/command.ts';
import { temporaryFolder } from '../../../log/harness.ts';
import { expectFigureBelow } from '../../../support/figures.ts';
import { runCaptured } from '../../../support/tool-io.ts';

test.each([
  [groups, '--list'],
  [consumerGroups, '--list'],
  [clientMetrics, '--describe'],
])('$name $1 ends after it when the broker does not answer', async (tool, action) => {
  const server = createServer();
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  const address = server.address();
  const port = typeof address === 'object' ? address?.port : undefined;
  const file = join(temporaryFolder(), 'client.properties');
  writeFileSync(file, 'default.api.timeout.ms=300\nrequest.timeout.ms=300\n');
  const argv = ['--bootstrap-server', `127.0.0.1:${port}`, '--command-config', file, action];
  const startMs = performance.now();
  const { stdout, stderr } = await runCaptured(tool, argv);
  expectFigureBelow('ms until the end', performance.now() - startMs, 9000);
  server.close();
  expect(stdout + stderr).toMatch(/does not answer in time/);
});
