/** Goal: a dry run beside a running broker throws what its restart would throw, and writes nothing. */
import { existsSync } from 'node:fs';
import { expect, test } from 'vitest';
import { silentLogger } from '../../src/common/base/logger.ts';
import { NO_SECURITY, type SecurityFlags } from '../../src/common/security/setup/security-options.ts';
import { dryRunNode } from '../../src/node/dry-run.ts';
import { type NodeOptions, startNode } from '../../src/node/start-node.ts';
import { DataHome, remove } from '../instances/data-home.ts';

const SASL_SSL = { users: [{ name: 'alice', password: 'secret' }], tls: true, acls: false };

function optionsOf(directory: string, flags: SecurityFlags, properties: Record<string, string> = {}): NodeOptions {
  return {
    properties: new Map(Object.entries({ 'log.dirs': directory, listeners: 'PLAINTEXT://127.0.0.1:0', ...properties })),
    security: {
      flags,
      downgrade: { noUsers: false, noTls: false, noAcls: false, hasExplicitListeners: false, optionStyle: 'command' },
    },
    http: undefined,
    environment: { logger: silentLogger },
  };
}

test.for([NO_SECURITY, SASL_SSL])('it checks configs, ports and the data directory (TLS: $tls)', async (choice) => {
  const directory = new DataHome().path('data');
  const node = await startNode(optionsOf(directory, choice));
  await using _ = { [Symbol.asyncDispose]: () => node.close() };
  const address = node.broker.bootstrapServers;
  const same = optionsOf(directory, choice, { listeners: `PLAINTEXT://${address}` });
  await dryRunNode(same, [Number(address.split(':')[1])]);
  await dryRunNode(same, 'all');
  await expect(dryRunNode(same, [])).rejects.toThrow('in use');
  // Neither a certificate to renew nor a directory to create ends the checks.
  if (choice.tls) remove(directory, 'ottla-server.pem');
  await expect(dryRunNode(optionsOf(directory, choice, { 'num.partitions': 'x' }), [])).rejects.toThrow(
    'num.partitions',
  );
  await expect(
    dryRunNode(optionsOf(directory, choice, { 'node.id': '7', 'log.dirs': `${directory},${directory}2` }), []),
  ).rejects.toThrow(/node.id/);
  if (choice.tls) await expect(dryRunNode(optionsOf(directory, NO_SECURITY), [])).rejects.toThrow('--user');
});

test.for([NO_SECURITY, SASL_SSL])('it creates no directory (TLS: $tls)', async (choice) => {
  const directory = new DataHome().path('data');
  await dryRunNode(optionsOf(directory, choice), []);
  expect(existsSync(directory)).toBe(false);
});
