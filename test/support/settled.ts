import { randomUUID } from 'node:crypto';
import type { DescribeConfigsResponse } from '../../src/common/protocol/messages/32-describe-configs.ts';
import type { TestCluster } from './clusters.ts';
import { sendRawRequest, sendUntilSuccess } from './side-by-side.ts';
import { until } from './wait.ts';

const GROUP_RESOURCE = 32;
const [SET, DELETE] = [0, 1];
const MARKER = { name: 'share.auto.offset.reset', value: 'earliest' };

/**
 * Waits until the brokers have applied every change that the controller has committed: topics, configs, leaders and all
 * else. The brokers may be ottla's or Apache Kafka's, and must not require authentication.
 * Brokers apply the metadata log in order, so a config of an unused group serves as a marker. The marker is set and
 * then removed. This leaves nothing behind, and gives Kafka time to open new logs, which it does after it publishes a
 * change.
 * @param bootstrap `host:port,...` of all brokers to wait for
 */
export async function untilMetadataPropagated(bootstrap: string): Promise<void> {
  const addresses = bootstrap.split(',');
  const resource = { resourceType: GROUP_RESOURCE, resourceName: `mark-${randomUUID()}` };
  const hasMarker = async (address: string): Promise<boolean | undefined> => {
    const resources = [{ ...resource, configurationKeys: [MARKER.name] }];
    const { results } = (await sendRawRequest(address, [32, 4, { resources }])) as Partial<DescribeConfigsResponse>;
    return results?.[0]?.configs.some(({ value }) => value === MARKER.value);
  };
  for (const configOperation of [SET, DELETE]) {
    const resources = [{ ...resource, configs: [{ ...MARKER, configOperation }] }];
    await sendUntilSuccess(addresses[0] ?? '', [44, 1, { resources }]);
    for (const address of addresses) {
      await until(`${address} has all metadata`, async () => (await hasMarker(address)) === (configOperation === SET));
    }
  }
}

/** Waits until all replicas are in sync. All brokers must run; one that is behind could show the state before a fault. */
export async function untilInSync(cluster: TestCluster, timeoutMs?: number): Promise<void> {
  await untilMetadataPropagated(cluster.bootstrap);
  await until(
    'all replicas are in sync',
    () => cluster.status().then(({ underReplicated, withoutLeader }) => underReplicated + withoutLeader === 0),
    timeoutMs,
  );
  await untilMetadataPropagated(cluster.bootstrap);
}
