/** Goal: the checks that permit a write, pick credentials or allow downloads accept no wider meaning of "local host". */
import { hostname } from 'node:os';
import { fileURLToPath } from 'node:url';
import { expect, onTestFinished, test, vi } from 'vitest';
import { findLocalClientConfig } from '../../../src/cli/connection/security/local-settings.ts';
import { isRemote } from '../../../src/cli/instances/local-http-endpoints.ts';
import { canonicalAddresses } from '../../../src/cli/targeting/local-default.ts';
import { isOnThisMachine } from '../../../src/cli/targeting/read-only-cluster.ts';
import { KafkaClient } from '../../../src/client/index.ts';
import { startBroker } from '../../../src/index.ts';
import { registerNode } from '../../../src/instances/running-nodes.ts';
import { createTempDir, removeTempDir } from '../../support/processes.ts';
import { isolatedInstancesEnv } from '../../support/system.ts';

test('a read-only profile does not trust names that are only likely to be this machine', () => {
  const sure = ['localhost:1', '127.0.0.2:1', 'kafka.localhost:1', `${hostname()}:1`];
  const others = [`${hostname()}.local:1`, 'localhost.example:1', 'localhost:1,kafka.example:1'];
  expect([...sure, ...others].filter(isOnThisMachine)).toEqual(sure);
});

test('only loopback addresses are the same as localhost', () => {
  const likely = `${hostname().toLowerCase()}.local:1`;
  expect(canonicalAddresses(`127.0.0.1:1,${likely}`)).toEqual(['localhost:1', likely]);
});

test("a local broker's credentials are not used for another loopback address", () => {
  const home = createTempDir();
  onTestFinished(() => removeTempDir(home));
  const env = isolatedInstancesEnv(home);
  const node = { nodeId: 1, roles: ['broker'], clusterId: 'a', startedAtMs: 0, bootstrapServers: '127.0.0.1:1' };
  onTestFinished(registerNode(env, { ...node, commandConfig: fileURLToPath(import.meta.url) }));
  const addresses = ['localhost:1', '[::1]:1', '127.0.0.2:1', '0.0.0.0:1', 'localhost:2'];
  expect(addresses.filter((address) => findLocalClientConfig([address], { env }))).toEqual(['localhost:1', '[::1]:1']);
});

test('an unregistered ottla broker is local only when it advertises a loopback address', async () => {
  const broker = await startBroker();
  onTestFinished(() => broker.close());
  const client = await KafkaClient.create('admin', new Map([['bootstrap.servers', broker.bootstrapServers]]));
  onTestFinished(() => client.close());
  await client.fetchMetadata([], Date.now() + 60_000);
  const check = () => isRemote({ isExplicit: true }, client, { env: process.env } as never);
  expect(await check()).toBe(false);
  const { brokers } = client.metadata;
  const advertised = Array.from(brokers.values(), (node) => ({ ...node, host: '0.0.0.0' }));
  vi.spyOn(brokers, 'values').mockReturnValueOnce(advertised.values());
  expect(await check()).toBe(true);
});
