/** A fenced broker is left out of the metadata, but it may still run: one with a full disk fences itself. */

import { describeLogDirsOnConnection, type LogDirDescription } from '../../../client/admin/cluster/log-dirs.ts';
import { effectiveTimeoutMs } from '../../../client/admin/snapshot.ts';
import type { KafkaClient } from '../../../client/index.ts';
import { withTimeout } from '../../../common/base/async/deadline.ts';
import { metadataRequest, metadataResponse } from '../../../common/protocol/messages/03-metadata.ts';
import { type LogDirInfo, type NodeInfo, toLogDirInfo } from './cluster-health.ts';

/** A frozen broker blocks the caller for this long, unless the user has set a longer timeout. */
const TIMEOUT_MS = 1000;
/** Limited, because a cluster may keep the registrations of many brokers that are long gone. */
const MAX_PROBED = 10;

/** The fenced brokers that respond, each with its log directories. */
export type FencedBrokers = ReadonlyMap<number, readonly LogDirInfo[]>;

/** @param mayDescribe false when the user is not authorized for DescribeLogDirs */
export async function probeFencedBrokers(
  client: KafkaClient,
  nodes: ReadonlyMap<number, NodeInfo>,
  mayDescribe: boolean,
  timeoutMs = effectiveTimeoutMs(client, TIMEOUT_MS),
): Promise<FencedBrokers> {
  const found = new Map<number, readonly LogDirInfo[]>();
  const fenced = [...nodes.values()].filter(({ isFenced }) => isFenced).slice(0, MAX_PROBED);
  if (fenced.length === 0) return found;
  const probeClient = client.createSibling();
  const probe = async ({ id, address }: NodeInfo): Promise<void> => {
    const colon = address.lastIndexOf(':');
    const [host, port] = [address.slice(0, colon), Number(address.slice(colon + 1))];
    const connection = await probeClient.network.connect({ id, host, port, rack: null });
    const { clusterId, brokers } = await connection.send(
      metadataRequest,
      metadataResponse,
      { topics: [] },
      { timeoutMs },
    );
    // Another broker may have taken over the address.
    const isTaken = brokers.some((it) => it.nodeId !== id && it.host === host && it.port === port);
    if (isTaken || clusterId !== (client.metadata.clusterId ?? clusterId)) return;
    found.set(id, []);
    if (!mayDescribe) return;
    const toInfo = (dir: LogDirDescription) => toLogDirInfo(id, dir);
    const dirs = await describeLogDirsOnConnection(connection, timeoutMs);
    found.set(id, dirs.map(toInfo));
  };
  await withTimeout(client.environment.clock, timeoutMs, Promise.allSettled(fenced.map(probe)));
  probeClient.close();
  return found;
}
