import { KafkaClient } from '../../client/index.ts';
import { readPropertiesFile } from '../../common/configs/properties.ts';
import { electPreferredLeaders } from '../../local/cluster/leaders.ts';
import type { LifecycleContext } from '../context.ts';
import type { InstanceNode } from '../instance.ts';
import { localInstances } from '../instances.ts';
import { brokerProperties } from '../options/broker-options.ts';

/**
 * Elects the preferred leaders of a ZooKeeper-style cluster, unless its properties disable that or require credentials
 * that ottla lacks.
 */
export async function rebalanceClassicLeaders(directory: string, context: LifecycleContext): Promise<void> {
  const { nodes = [] } = localInstances(context.env).find((instance) => instance.directory === directory) ?? {};
  const brokers = nodes.filter(({ address }) => address);
  const isOff = ({ lastStart }: InstanceNode): boolean =>
    /false/i.test(
      brokerProperties(lastStart?.options ?? {}, context).properties.get('auto.leader.rebalance.enable') ?? '',
    );
  const { address, commandConfig } =
    brokers.find((node) => node.commandConfig || node.lastStart?.announcement?.securityProtocol === 'PLAINTEXT') ?? {};
  if (address === undefined || brokers.some(isOff)) return;
  const settings = new Map(commandConfig === undefined ? [] : readPropertiesFile(commandConfig, context.cwd));
  const client = await KafkaClient.create('admin', settings.set('bootstrap.servers', address));
  await electPreferredLeaders(
    client,
    brokers.flatMap(({ id }) => id ?? []),
  ).finally(() => client.close());
}
