/**
 * Nodes authenticate with PLAIN, because SCRAM needs the metadata log before there is a quorum. The PLAIN password of `--user` is in a
 * JAAS config, which kafka-configs cannot change. With `ottla_follows_scram` it is valid only while both SCRAM credentials match it.
 */
import { withOrigins } from '../../../common/base/setting-origins.ts';
import type { InterNodeConnectOptions } from '../../../common/network/node-network.ts';
import type { NodeConfig } from '../config/node-config.ts';
import type { PickNodeContext } from '../config/node-context.ts';
import { notSuperUserWarning } from './authorizer.ts';
import { type NodeSasl, openSasl, type SaslContext } from './sasl.ts';
import type { NodeTls } from './tls.ts';

/** The security settings of a node's inbound and outbound connections. */
export interface NodeSecurityContext {
  /** Undefined when the node does not use TLS. */
  readonly tls: NodeTls | undefined;
  readonly saslByListener: NodeSasl['byListener'];
  /** The TLS and SASL settings of this node's connections to brokers and to controllers. */
  readonly connectOptions: InterNodeConnectOptions;
}

/** Reads the key stores and the SASL configs. Rejects with KafkaError INVALID_CONFIG. */
export async function openSecurity(
  options: SaslContext & PickNodeContext<'loggers' | 'warnOfSha1'>,
): Promise<NodeSecurityContext> {
  const { node, config, clock, logger, loggers, origins, warnOfSha1 } = options;
  const names = tlsListenersOf(node);
  const tlsOptions = { node, config, clock, origins, warnOfSha1, logger: loggers.of('listeners') };
  const tls = names.size === 0 ? undefined : new (await import('./tls.ts')).NodeTls(names, tlsOptions);
  const { byListener, interBrokerSettings, controllerSettings } = await openSasl(options);
  const warning = node.authorizer && notSuperUserWarning(node.authorizer, node.controllerProtocol, controllerSettings);
  if (warning !== undefined) logger.warn(withOrigins(warning, ['super.users'], origins));
  const connectOptions = {
    broker: { ...tls?.connectOptionsFor(node.interBrokerListenerName), saslConfig: interBrokerSettings },
    controller: { ...tls?.connectOptionsFor(node.controllerListenerName), saslConfig: controllerSettings },
  };
  return { tls, saslByListener: byListener, connectOptions };
}

/** The names of the listeners with TLS that this node has or connects to. */
function tlsListenersOf(node: NodeConfig): Set<string> {
  // A node that is only a broker has no controller listener of its own.
  const controllers = { name: node.controllerListenerName, securityProtocol: node.controllerProtocol };
  const withTls = [...node.listeners, controllers].filter(({ securityProtocol }) => securityProtocol.endsWith('SSL'));
  return new Set(withTls.map(({ name }) => name));
}
