/** Goal: the library gives the address that its brokers announce to containers, and names the option when it was not given. */
import { expect, onTestFinished, test } from 'vitest';
import { metadataRequest, metadataResponse } from '../../../../src/common/protocol/messages/03-metadata.ts';
import { type ContainerAddresses, startBroker, startCluster } from '../../../../src/index.ts';
import { broker, endRun, prepareFile, registerOptions, startRun } from '../../../../src/testing/setups/suite.ts';
import { connectTo } from '../../../support/raw-client.ts';

/** Asks for the brokers as a container of Docker Desktop does, which reaches the same port on the loopback address. */
async function announcedAt({ bootstrapServers }: ContainerAddresses): Promise<string> {
  const connection = await connectTo(`127.0.0.1:${/:(\d+)/.exec(bootstrapServers)?.[1]}`);
  const { brokers } = await connection.send(metadataRequest, metadataResponse, 9, { topics: [] });
  connection.socket.destroy();
  const sorted = brokers.toSorted((one, other) => one.nodeId - other.nodeId);
  return sorted.map(({ host, port }) => `${host}:${port}`).join(',');
}

test('a broker has the address, and that of its registry', async () => {
  const kafka = await startBroker({ containers: true, schemaRegistry: true });
  onTestFinished(() => kafka.close());
  const bootstrapServers = await announcedAt(kafka.containers);
  expect(bootstrapServers).toMatch(/^host\.docker\.internal:\d+$/);
  expect(kafka.containers).toMatchObject({
    bootstrapServers,
    registryUrl: `http://${bootstrapServers}`,
    extraHosts: ['host.docker.internal:host-gateway'],
  });
});

test('a cluster has the addresses of all its brokers', async () => {
  const cluster = await startCluster({ brokers: 2, containers: true });
  onTestFinished(() => cluster.close());
  expect(cluster.containers.bootstrapServers).toMatch(/^host\.docker\.internal:\d+,host\.docker\.internal:\d+$/);
  expect(cluster.containers.bootstrapServers).toContain(await announcedAt(cluster.containers));
});

test('the broker of a test runner has the address', async () => {
  onTestFinished(() => endRun());
  const project = registerOptions({ containers: true });
  await startRun();
  await prepareFile(project);
  expect(broker.containers.bootstrapServers).toBe(await announcedAt(broker.containers));
  expect(broker.containers.registryUrl).toBeUndefined();
  await endRun();
  const plain = registerOptions({});
  await startRun();
  await prepareFile(plain);
  expect(() => broker.containers).toThrow('containers needs ottla({ containers: true })');
});

test('without the option, the member names it, and a copy leaves the member out', async () => {
  const [kafka, cluster] = await Promise.all([startBroker(), startCluster({ brokers: 1 })]);
  onTestFinished(async () => void (await Promise.all([kafka.close(), cluster.close()])));
  expect(() => kafka.containers).toThrow('containers needs startBroker({ containers: true })');
  expect(() => cluster.containers).toThrow('containers needs startCluster({ containers: true })');
  expect([...Object.keys({ ...kafka }), ...Object.keys({ ...cluster })]).not.toContain('containers');
});
