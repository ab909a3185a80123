/** Goal: a directory that was served with logins or ACLs is not served without them, unless the user says so. */
import { rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, test } from 'vitest';
import { plainJaasConfig } from '../../../../src/common/security/setup/node-properties.ts';
import { type StartBrokerOptions, startBroker } from '../../../../src/index.ts';
import { ottla } from '../../../support/built-ottla.ts';
import { createTempDir, removeTempDir, serve } from '../../../support/processes.ts';
import { saslProperties, visibleTopics } from '../../../support/sasl-clients.ts';

let parent: string;
let dataDir: string;
beforeEach(() => {
  parent = createTempDir();
  dataDir = join(parent, 'data');
});
afterEach(() => removeTempDir(parent));

const users = { alice: 'secret' };
const BY_PROPERTIES = {
  listeners: 'SASL_PLAINTEXT://127.0.0.1:0',
  'inter.broker.listener.name': 'SASL_PLAINTEXT',
  'sasl.enabled.mechanisms': 'PLAIN',
  'sasl.mechanism.inter.broker.protocol': 'PLAIN',
  'listener.name.sasl_plaintext.plain.sasl.jaas.config': plainJaasConfig([], 'node'),
};

/** Starts and closes a broker. Returns its warnings. */
async function served(options: StartBrokerOptions = {}): Promise<string[]> {
  const warnings: string[] = [];
  const logger = { info: () => {}, warn: (line: string) => void warnings.push(line), error: () => {} };
  await (await startBroker({ dataDir, logger, ...options })).close();
  return warnings;
}

test('the library rejects a start that drops users or ACLs, and remembers when they were given up', async () => {
  await served({ users, acls: true });
  await expect(served()).rejects.toThrow(
    /was served with authentication, .* Add users, acls: true, or noUsers: true if this is intended$/,
  );
  await expect(served({ users })).rejects.toThrow(
    /was served with ACLs, .* Add acls: true, or acls: false if this is intended$/,
  );
  expect(await served({ users, acls: false })).toEqual([]);
  expect(await served({ users })).toEqual([]);
  expect(await served({ noUsers: true })).toEqual([]);
  expect(await served()).toEqual([]);
  expect(await served({ users: { bob: 'b' } })).toEqual([
    expect.stringMatching(/^alice .* can no longer authenticate$/),
  ]);
  await expect(served()).rejects.toThrow('was served with authentication');
});

test('a directory with ACLs and no record of its protection, as Apache Kafka leaves it, gets a warning', async () => {
  await served({ users, acls: [{ principal: 'User:bob', operation: 'Read', topic: 't' }] });
  for (const name of ['ottla-security.json', 'ottla-security.properties']) rmSync(join(dataDir, name));
  expect(await served()).toEqual([expect.stringContaining('has ACLs, but this start has no authorizer')]);
});

test('the loss of TLS alone is a warning', async () => {
  await served({ tls: true });
  for (const _ of [1, 2]) expect(await served()).toEqual([expect.stringContaining('was served with TLS')]);
  await served({ tls: false });
  expect(await served()).toEqual([]);
});

test('the state file of 0.2.0 protects its directory', async () => {
  await served();
  writeFileSync(join(dataDir, 'ottla-security.json'), '{"nodePassword":"p","userNames":["alice"],"acls":false}\n');
  await expect(served()).rejects.toThrow('was served with authentication');
});

test("Kafka's properties protect a directory, too, and --port keeps their authentication", async () => {
  const file = join(parent, 'server.properties');
  writeFileSync(
    file,
    Object.entries(BY_PROPERTIES)
      .map(([name, value]) => `${name}=${value}\n`)
      .join(''),
  );
  const broker = await serve(['--config', file, '--port', '0'], { dataDir });
  const client = {
    'bootstrap.servers': broker.bootstrap,
    'security.protocol': 'SASL_PLAINTEXT',
    ...saslProperties('ottla-node', 'node'),
  };
  const seen = await visibleTopics(client).finally(() => broker.stop());
  expect(seen).toEqual([]);

  const { code, stdout, stderr } = await ottla('ottla', ['serve', '--port', '0', '--data-dir', dataDir]);
  expect({ code, stdout }).toEqual({ code: 1, stdout: '' });
  expect(stderr).toMatch(
    /was served with authentication, .* Add the properties that it had, or --no-users if this is intended\n$/,
  );
  writeFileSync(file, '');
  expect((await ottla('ottla', ['serve', '--port', '0', '--data-dir', dataDir, '--config', file])).code).toBe(1);
  // Listeners that the user has named count as in Kafka, but the directory does not forget its protection.
  const warnings = await served({ config: { listeners: 'PLAINTEXT://127.0.0.1:0' } });
  expect(warnings).toEqual([expect.stringContaining('anyone who can reach the port would have full access')]);
  await expect(served()).rejects.toThrow('was served with authentication');
});
