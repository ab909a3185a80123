/** Goal: a selected read-only profile guards a cluster without a cluster id at every address, and no other cluster. */
import { expect, onTestFinished, test } from 'vitest';
import { DelayingProxy, type ProxyOptions } from '../../support/delaying-proxy.ts';
import { ottla } from '../../support/ottla.ts';
import { twoBrokers } from '../../support/two-brokers.ts';

const { addressOf, envWithBrokers } = twoBrokers();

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
])('a read-only profile guards only its own cluster, %s', async (_name, version) => {
  const env = envWithBrokers();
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

const showing = (...names: string[]): ProxyOptions => ({
  override: (api) => (api === 'Metadata' ? { clusterId: null, topics: names.map((name) => ({ name })) } : undefined),
});
/** A request for all topics gets a truncated response. */
const WITHOUT_LISTING: ProxyOptions = {
  maxVersions: { Metadata: 1 },
  rewrite: (response, request) => (request.readInt32BE(request.length - 4) === -1 ? response.subarray(0, 6) : response),
};
/** The proxy does not replace this spelling of the broker's own address. */
const advertising = (name: string): ProxyOptions => ({
  override(api) {
    const brokers = [{ nodeId: 1, host: 'LOCALHOST', port: Number(addressOf('left').split(':')[1]) }];
    return api === 'Metadata' ? { clusterId: null, brokers, topics: [{ name }] } : undefined;
  },
});

test.each([
  ['shows only some of the topics', showing('a', 'b'), showing('a')],
  ['does not list its topics', showing('a'), WITHOUT_LISTING],
  ['shows other topics, but the same brokers', advertising('a'), advertising('b')],
])('an address that %s is guarded', async (_name, ...options) => {
  const env = envWithBrokers();
  const [own, other] = await Promise.all(options.map((each) => DelayingProxy.start(addressOf('left'), each)));
  for (const proxy of [own, other]) onTestFinished(() => proxy?.close());
  await ottla('profile add production --read-only', { address: own?.bootstrap, env });
  await ottla('profile use production', { env });
  const { stderr } = await ottla('kafka-topics --create --topic guarded', { address: other?.bootstrap, env });
  expect(stderr).toContain('"production" is read-only');
});

test('the remembered id of an unreachable profile does not clear a remote cluster that has none', async () => {
  const env = envWithBrokers();
  const own = await DelayingProxy.start(addressOf('left'));
  await ottla('profile add production --read-only', { address: own.bootstrap, env });
  await ottla('profile use production', { env });
  expect(await ottla('topics', { env })).toMatchObject({ code: 0 });
  await own.close();
  const brokers = [{ nodeId: 1, host: 'kafka.invalid', port: 9092 }];
  const other = await DelayingProxy.start(addressOf('left'), {
    override: (api) => (api === 'Metadata' ? { clusterId: null, brokers } : undefined),
  });
  onTestFinished(() => other.close());
  const line = `kafka-topics --create --topic remote --connect-to kafka.invalid:9092=${other.bootstrap}`;
  expect((await ottla(line, { address: other.bootstrap, env })).stderr).toContain('"production" is read-only');
});
