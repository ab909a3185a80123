/** Goal: the commands of docs/tutorial.md print what the page shows. */
import { expect, test } from 'vitest';
import { HAS_PTY } from '../../../support/processes.ts';
import { missingLines, playPage, stepsOf } from './console-session.ts';

test('a line that differs, or stands in the wrong order, is missing', () => {
  const output = 'using a broker\r\n10:00:00.123  0:1  tea\r\n12 records\r\nremoved /data\r\n';
  expect(missingLines(['09:15:07.092 0:1 tea', 'removed …'], output)).toEqual([]);
  expect(missingLines(['2 records', 'removed …', '12 records'], output)).toEqual(['2 records', '12 records']);
});

test('each command of the tutorial shows some of its output, but the console producer has none', () => {
  const steps = stepsOf('tutorial.md');
  expect(steps.length).toBeGreaterThan(15);
  expect(steps.filter(({ shown }) => shown.length === 0)).toMatchObject([
    { command: expect.stringContaining('kafka-console-producer') },
  ]);
});

test.skipIf(!HAS_PTY)(
  'the tutorial prints what it shows, from a first record to a failover',
  { timeout: 300_000 },
  () => playPage('tutorial.md'),
);
