/** The properties files of the ZooKeeper era: zookeeper.properties, and a server.properties with `zookeeper.connect`. */

import { join, resolve } from 'node:path';
import { hostAndPort, isWildcard } from '../../common/base/hosts.ts';
import { safeLine } from '../../common/base/text/escape.ts';
import type { Message } from '../../common/base/text/hint.ts';
import { isBrokerProperty } from '../../common/configs/config-tables.ts';
import { logDirsText } from '../../common/configs/log-dirs.ts';
import { isReadByBroker } from '../../common/configs/node-configs.ts';
import { listOf } from '../../common/configs/properties.ts';
import { QUICK_FAILOVER } from '../../local/cluster/spec/server-properties.ts';
import { InstanceError } from '../error.ts';
import type { ServeOptions } from './broker-options.ts';

type Properties = ReadonlyMap<string, string>;

/**
 * The node id of the controller that replaces ZooKeeper, on any port. ZooKeeper-era broker ids end at 1000, or count
 * from 1001.
 */
export const CONTROLLER_ID = 2181;
/** The name of its listener. A ZooKeeper-era file may use CONTROLLER for its control plane (KIP-291). */
export const CONTROLLER_LISTENER = 'ZOOKEEPER';
/** Its data directory inside `dataDir`, beside the `version-2` of a real ZooKeeper. */
const SUBDIRECTORY = 'ottla';

/** The broker properties that Kafka 4.0 has removed together with ZooKeeper. */
export const ZOOKEEPER_ERA_PROPERTY =
  /^(?:zookeeper\..*|(?:advertised\.)?(?:host\.name|port)|broker\.id\.generation\.enable|reserved\.broker\.max\.id|inter\.broker\.protocol\.version|log\.message\.format\.version|control\.plane\.listener\.name)$/;

export function invalidConfigError(message: string, hint: Message): InstanceError {
  return new InstanceError('INVALID_CONFIG', safeLine(message), { hint });
}

/**
 * The quickstarts of Kafka 2 and 4 both start `config/server.properties`. With this setting, a KRaft file also serves as a ZooKeeper-era
 * one. It cannot be `broker.id`, which Kafka 4 compares with `node.id`, but the usual `s/broker.id=0/broker.id=1/` edits it too.
 */
export const OPTIONAL_ZOOKEEPER = 'ottla.zookeeper.broker.id';

/** True for a property that a broker with `zookeeper.connect` reads. */
export function isClassicProperty(name: string): boolean {
  const isTranslated = /^(?:zookeeper\.connect|(?:advertised\.)?(?:host\.name|port)|reserved\.broker\.max\.id)$/.test(
    name,
  );
  return isTranslated || name === OPTIONAL_ZOOKEEPER || isReadByBroker(name);
}

export function hasOptionalZooKeeper(properties: Properties): boolean {
  return properties.has(OPTIONAL_ZOOKEEPER);
}

/** The listeners of a KRaft file that are not the controller's. */
export function brokerListenersOf(properties: Properties, name = 'listeners'): string[] {
  const controllers = listOf(properties.get('controller.listener.names')?.toUpperCase());
  return listOf(properties.get(name)).filter(
    (listener) => !controllers.includes(listener.replace(/:.*/s, '').toUpperCase()),
  );
}

/** The ZooKeeper-era interpretation of a file with {@link OPTIONAL_ZOOKEEPER}. */
export function withoutKraft(properties: Properties): Map<string, string> {
  const isKraft = (name: string): boolean =>
    /^(?:process\.roles|node\.id|controller\.(?:quorum|listener)\..*)$/.test(name);
  const result = new Map([...properties].filter(([name]) => !isKraft(name)));
  const id = properties.get(OPTIONAL_ZOOKEEPER)?.trim() ?? '0';
  if (id !== '0' && !result.has('broker.id')) result.set('broker.id', id);
  // Kafka's own file had no listeners, so older tutorials set only `port` in a copy.
  const port = properties.get('port')?.trim() || '9092';
  for (const name of ['listeners', 'advertised.listeners'])
    if (result.has(name))
      result.set(
        name,
        brokerListenersOf(properties, name)
          .join()
          .replace(/:9092$/, `:${port}`),
      );
  return result;
}

/** True for a broker that has a file with `zookeeper.connect`, which KRaft's settings do not overrule, and that keeps its data. */
export function isClassicBroker(
  properties: Properties,
  options: Partial<Pick<ServeOptions, 'configFile' | 'clusterDir' | 'ephemeral'>>,
): boolean {
  const has = (name: string): boolean => Boolean(properties.get(name)?.trim());
  const isKraft =
    !hasOptionalZooKeeper(properties) &&
    ['process.roles', 'controller.quorum.voters', 'controller.quorum.bootstrap.servers'].some(has);
  const { configFile, clusterDir, ephemeral } = options;
  return has('zookeeper.connect') && !isKraft && configFile !== undefined && clusterDir === undefined && !ephemeral;
}

/**
 * Translates ZooKeeper's settings into the properties of a controller. Throws InstanceError.
 * @param overrides ZooKeeper's settings, and Kafka's properties for the controller
 */
export function controllerProperties(
  file: Properties,
  overrides: Properties,
  fileName: string,
  cwd: string,
): Map<string, string> {
  const settings = new Map([...file, ...overrides].map(([name, value]) => [name, value.trim()]));
  const servers = [...settings.keys()].filter((name) => /^server\.\d+$/.test(name));
  if (servers.length > 1) {
    throw invalidConfigError(
      `${fileName} describes an ensemble of ${servers.length} servers, but one controller replaces the whole ensemble`,
      'Remove the server.N lines from one file, and start only that one. The brokers can keep their zookeeper.connect.',
    );
  }
  const [, serverPort] = /;(?:.*:)?(\d+)$/.exec(settings.get(servers[0] ?? '') ?? '') ?? [];
  const [dataDir, port = serverPort] = [settings.get('dataDir'), settings.get('clientPort')];
  if (!dataDir || !port) {
    const hint =
      settings.has('zookeeper.connect') || settings.has('listeners')
        ? "This is a broker's file. Start it with kafka-server-start."
        : 'The file needs two lines such as dataDir=/tmp/zookeeper and clientPort=2181.';
    throw invalidConfigError(`${dataDir ? 'clientPort' : 'dataDir'} is not set in ${fileName}`, hint);
  }
  if (!/^\d+$/.test(port) || Number(port) < 1 || Number(port) > 65_535)
    throw invalidConfigError(`invalid clientPort "${port}" in ${fileName}`, 'Use a port from 1 to 65535.');
  // The controller has no authentication, and only brokers of this machine can join it.
  const host = settings.get('clientPortAddress')?.replace(/^\[(.*)\]$/, '$1') || '127.0.0.1';
  const voter = hostAndPort(isWildcard(host) ? '127.0.0.1' : host, port);
  return new Map([
    ['broker.session.timeout.ms', QUICK_FAILOVER['broker.session.timeout.ms']],
    ...[...overrides].filter(([name]) => isBrokerProperty(name)),
    ['process.roles', 'controller'],
    ['node.id', String(CONTROLLER_ID)],
    ['listeners', `${CONTROLLER_LISTENER}://${hostAndPort(host, port)}`],
    ['advertised.listeners', `${CONTROLLER_LISTENER}://${voter}`],
    ['controller.listener.names', CONTROLLER_LISTENER],
    ['controller.quorum.voters', `${CONTROLLER_ID}@${voter}`],
    ['log.dirs', logDirsText([join(resolve(cwd, dataDir), SUBDIRECTORY)])],
  ]);
}
