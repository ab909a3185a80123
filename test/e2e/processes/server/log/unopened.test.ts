/** Goal: the shell command that the doctor suggests for an unopened log works on the running broker. */
import { execFileSync } from 'node:child_process';
import { rmSync } from 'node:fs';
import { expect, test } from 'vitest';
import { CorruptibleBroker } from '../../../../support/corruptible-broker.ts';
import { ottla } from '../../../../support/ottla.ts';

test('a log without partition.metadata is opened after the suggested command', async () => {
  const it = await CorruptibleBroker.start([{ name: 't', records: ['a'] }]);
  await it.restart('stop', () => rmSync(it.path('t-0', 'partition.metadata')));
  const findings = await it.findings();
  expect(findings).toMatchObject([{ severity: 'problem', about: { topic: 't', partition: 0 } }]);
  execFileSync('sh', ['-c', findings[0]?.command ?? '']);
  expect(await ottla('consume t -e', { address: it.address })).toMatchObject({ stdout: 'a\n' });
  expect(await it.findings()).toEqual([]);
});
