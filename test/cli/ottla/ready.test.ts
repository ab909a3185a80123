/** Goal: `ottla ready` without --wait does not fail a person whose broker is just starting, and tells a script how to wait. */
import { expect, onTestFinished, test } from 'vitest';
import { startBroker } from '../../../src/index.ts';
import { ottla } from '../../support/ottla.ts';
import { freePort } from '../../support/processes.ts';
import { until } from '../../support/wait.ts';

test('a terminal waits for a local broker, and a script is told about --wait', async () => {
  const port = await freePort();
  const line = `ready -b 127.0.0.1:${port}`;
  expect(await ottla(line)).toMatchObject({ code: 1, stderr: expect.stringContaining('add --wait 10s') });

  const waiting = ottla(line, { terminal: { stderr: true } });
  await until('it waits', () => waiting.io.stderr.text.includes('waiting up to'));
  const broker = await startBroker({ port, page: false });
  onTestFinished(() => broker.close());
  expect((await waiting).code).toBe(0);
});
