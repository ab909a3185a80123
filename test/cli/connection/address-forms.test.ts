/** Goal: every command takes the address forms of Kafka's client, and lists whose commas PowerShell has turned into blanks. */
import { expect, test } from 'vitest';
import { parseHostPort } from '../../../src/client/connections/bootstrap.ts';
import { parseTunnels } from '../../../src/common/network/tunnels.ts';
import { externalClusterSettings } from '../../../src/services/test-api/external-cluster/external-run.ts';
import { IS_FULL_RUN } from '../../support/full-run.ts';
import { ottla } from '../../support/ottla.ts';
import { sharedSetup } from '../../support/shared-setup.ts';
import { twoBrokers } from '../../support/two-brokers.ts';
import { COMMAND_LINES, INVALID_ADDRESSES, prepare, VALID_ADDRESSES, withOptions } from './command-lines.ts';

const { addressOf, envWithBrokers, file } = twoBrokers();
const filled = (form: string): string => form.replaceAll('#', addressOf('left').replace(/.*:/, ''));
const WITH_BLANK = 'localhost:# 127.0.0.1:#';
const LINES = [...COMMAND_LINES, ['fault list', /^/] as const, ['schemas list', /^/] as const];

sharedSetup(async () => {
  await ottla('topics delete orders --yes', { address: addressOf('left') });
  await prepare(ottla, addressOf('left'));
});

test.each([...VALID_ADDRESSES, WITH_BLANK])('"%s" reaches the broker without a warning', async (form) => {
  const isForAll = IS_FULL_RUN || [':#', WITH_BLANK].includes(form);
  for (const [line, stdout] of LINES.filter(([line]) => isForAll || /^(?:topics$|fault|kafka-get)/.test(line))) {
    const result = await ottla(withOptions(line, '--bootstrap-server', filled(form)), { stdin: 'x\n' });
    expect(result.code, `${line}: ${result.stderr}`).toBe(0);
    expect(result.stdout, line).toMatch(stdout);
    expect(result.stderr, line).not.toContain('WARNING');
  }
});

test.each(INVALID_ADDRESSES)('"%s" is rejected', async (form) => {
  for (const line of ['topics', 'consume orders -e', 'kafka-topics --list']) {
    const { code, stdout, stderr } = await ottla(line, { address: filled(form) });
    expect([code, stdout + stderr]).toEqual([1, expect.stringMatching(/bootstrap\.servers|HOST:PORT/)]);
  }
});

test.each([':#', 'PLAINTEXT://:#', WITH_BLANK])('"%s" works in a variable, a file and a profile', async (form) => {
  const [address, env] = [filled(form), envWithBrokers()];
  expect((await ottla('topics', { defaultAddress: address })).stdout).toContain('left');
  expect((await ottla(['topics', '--command-config', file(`bootstrap.servers=${address}`)])).stdout).toContain('left');
  expect(externalClusterSettings({ OTTLA_USE: address }, '.').address.split(',')[0]).toBe(filled('localhost:#'));
  await ottla('profile add p --read-only', { address, env });
  await ottla('profile use p', { env });
  expect((await ottla('topics', { env })).stdout).toContain('left');
  expect((await ottla('topics delete left --yes', { address, env })).stderr).toContain('read-only');
});

test('leading zeros are decimal as in Java, where the resolver would read another address', () => {
  expect(parseHostPort('010.000.000.020:1')?.host).toBe('10.0.0.20');
});

test('tunnels may be separated by blanks', () => {
  expect(parseTunnels('a:1=b:2 c:3 = d:4')).toEqual(parseTunnels('a:1=b:2, c:3=d:4'));
  expect(parseTunnels('a:1=b:2, c:3=d:4')).toHaveLength(2);
});
