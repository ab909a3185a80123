import { KafkaClient } from '../../client/index.ts';
import { withoutConfigVariables } from '../../common/configs/env-variables.ts';
import { propertyValues } from '../../common/configs/node-configs.ts';
import { readPropertiesFile } from '../../common/configs/properties.ts';
import { electPreferredLeaders } from '../../local/cluster/leaders.ts';
import type { LifecycleContext } from '../context.ts';
import type { InstanceNode } from '../instance.ts';
import { localInstances } from '../instances.ts';
import { brokerConfigs } from '../options/broker-configs.ts';

/**
 * Elects the preferred leaders of a ZooKeeper-style cluster, unless its properties disable that or require credentials
 * that ottla lacks.
 */
export async function rebalanceClassicLeaders(directory: string, context: LifecycleContext): Promise<void> {
  const { nodes = [] } =
    localInstances(context.env, { directories: [directory] }).find((instance) => instance.directory === directory) ??
    {};
  const brokers = nodes.filter(({ address }) => address);
  const isOff = ({ lastStart }: InstanceNode): boolean => {
    const shell = { cwd: context.cwd, env: { ...withoutConfigVariables(context.env), ...lastStart?.environment } };
    const properties = propertyValues(brokerConfigs(lastStart?.options ?? {}, shell));
    return /false/i.test(properties.get('auto.leader.rebalance.enable') ?? '');
  };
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
