/** Goal: a selected read-only profile guards a cluster without a cluster id at every address, and no other cluster. */
import { expect, onTestFinished, test } from 'vitest';
import { DelayingProxy } from '../../support/delaying-proxy.ts';
import { ottla } from '../../support/ottla.ts';
import { twoBrokers } from '../../support/two-brokers.ts';

const { addressOf, machine } = twoBrokers();

/** Like another listener, it advertises its own address. */
async function withoutId(address: string, metadataVersion: number): Promise<DelayingProxy> {
  const maxVersions = { DescribeCluster: -1, Metadata: metadataVersion };
  const proxy = await DelayingProxy.start(address, { maxVersions, override: () => ({ clusterId: null }) });
  onTestFinished(() => proxy.close());
  return proxy;
}

test.each([
  ['with topic ids', 12],
  ['without topic ids', 9],
  ['before Kafka 0.10.1', 1],
])('%s', async (_name, version) => {
  const env = machine();
  const own = await withoutId(addressOf('left'), version);
  const listener = await withoutId(addressOf('left'), version);
  const other = await withoutId(addressOf('right'), version);
  await ottla('profile add production --read-only', { address: own.bootstrap, env });
  await ottla('profile use production', { env });
  const create = `kafka-topics --create --topic new-${version} -X client.id=mine --bootstrap-server`;
  for (const address of [listener.bootstrap, `localhost:1 --connect-to localhost:1=${own.bootstrap}`]) {
    const { code, stderr } = await ottla(`${create} ${address}`, { env });
    expect([code, stderr]).toEqual([1, expect.stringContaining('"production" is read-only')]);
  }
  expect((await ottla('topics', { address: addressOf('left') })).stdout).not.toContain('new');
  expect(await ottla(`${create} ${other.bootstrap}`, { env })).toMatchObject({ code: 0 });
  expect([...other.clientIds]).toEqual(['mine']);
});
