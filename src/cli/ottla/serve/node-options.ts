import { dirname } from 'node:path';
import type { Logger } from '../../../common/base/logger.ts';
import { warnOfMissingNatives } from '../../../common/base/system/native-packages.ts';
import { safeLine } from '../../../common/base/text/escape.ts';
import { isBrokerProperty } from '../../../common/configs/config-tables.ts';
import { JAVA_OPTIONS_VARIABLE } from '../../../common/configs/env-variables.ts';
import {
  propertyOrigins,
  propertyValues,
  unknownPropertyText,
  variableValues,
} from '../../../common/configs/node-configs.ts';
import { userChangesIn } from '../../../common/security/setup/user-changes.ts';
import { type BrokerConfigs, DEFAULT_HOST } from '../../../instances/options/broker-configs.ts';
import type { ServeOptions } from '../../../instances/options/broker-options.ts';
import {
  hasOptionalZooKeeper,
  isClassicBroker,
  OPTIONAL_ZOOKEEPER,
  ZOOKEEPER_ERA_PROPERTY,
} from '../../../instances/options/zookeeper-files.ts';
import { commandName } from '../../../local/cluster/processes/command-name.ts';
import type { WarningSubject } from '../../../local/cluster/processes/launch.ts';
import { INTERNAL_LISTENER } from '../../../local/cluster/spec/server-properties.ts';
import { extraHostsOf, nodeOptionsOf } from '../../../node/options/node-options.ts';
import type { StartOptions } from '../../../node/options/table.ts';
import type { NodeOptions } from '../../../node/start-node.ts';
import type { CommandContext } from '../../framework/context.ts';

/** A logger that also forwards warnings and password resets to the cluster launcher. */
export interface StartLogger extends Logger {
  warn(message: string, subject?: WarningSubject): void;
  onPasswordReset(user: string): void;
}

function warnOfUnknownProperty(name: string, origin: string | undefined, logger: StartLogger): void {
  const property = safeLine(origin === undefined ? name : `${name} (from ${origin})`);
  logger.warn(unknownPropertyText(name, origin), { kind: 'unknown-property', property });
}

/**
 * Translates the options of `ottla serve`.
 * @param logsChanges true to log the changes of topics and groups, also without `--verbose`
 */
export function nodeOptions(
  options: StartOptions & Pick<ServeOptions, 'repeatedUsers'>,
  configs: BrokerConfigs,
  logger: StartLogger,
  io: CommandContext,
  logsChanges: boolean,
): NodeOptions {
  const { hasListeners, warnings } = configs;
  const properties = propertyValues(configs);
  const origins = () => propertyOrigins(configs);
  for (const warning of warnings) logger.warn(warning);
  const isTranslated = (name: string) =>
    name === OPTIONAL_ZOOKEEPER ||
    (ZOOKEEPER_ERA_PROPERTY.test(name) && (hasOptionalZooKeeper(properties) || isClassicBroker(properties, options)));
  const unknown = [...properties.keys()].filter((name) => !isBrokerProperty(name) && !isTranslated(name));
  const sources = unknown.length > 0 ? origins() : undefined;
  for (const name of unknown) warnOfUnknownProperty(name, sources?.get(name), logger);
  // `page` is the --page / --no-page option for the web UI and the schema registry.
  if (options.page === false && options.registryPorts !== undefined)
    logger.warn('--schema-registry has no effect, because --no-page turns the registry off');
  warnOfMissingNatives({ warn: (message) => logger.warn(message, { kind: 'missing-native' }) });
  // The launcher writes a cluster node's properties file, so its listeners were not chosen by the user.
  const hasUserListeners = options.controllersAt === undefined && hasListeners;
  const userChanges = userChangesIn(io.env);
  return nodeOptionsOf(options, {
    properties,
    dataDirectory: options.ephemeral === true ? { isEphemeral: true } : undefined,
    isForTests: options.ephemeral === true,
    security: {
      hasExplicitListeners: hasUserListeners,
      optionStyle: 'command',
      launcherListener: INTERNAL_LISTENER,
      unchangedUsers: options.repeatedUsers,
    },
    userChanges: userChanges && { ...userChanges, onPasswordReset: logger.onPasswordReset },
    javaOptions: variableValues(configs.variables)[JAVA_OPTIONS_VARIABLE],
    http: options.page === false ? undefined : httpOptions(options, io),
    environment: {
      logger: { ...logger, debug: logger.info },
      infoComponents: logsChanges && options.verbose !== true ? ['topics', 'groups'] : [],
      logLevel: options.verbose === true ? 'DEBUG' : 'WARN',
      origins,
      warnOfSha1: (message) => logger.warn(message, { kind: 'sha1-certificate' }),
      clock: io.clock,
      random: io.random,
    },
  });
}

function httpOptions(options: StartOptions, io: CommandContext): NodeOptions['http'] {
  const { registryPorts = [], openRegistryPorts = [], clusterDir, faultsFile } = options;
  const host = options.registryHost ?? options.host ?? DEFAULT_HOST;
  return {
    allowsRemote: options.page === true,
    allowedHosts: extraHostsOf(options),
    command: () => commandName(io.env, io.cwd),
    // A launcher of 0.1.0 or 0.2.0 that still runs after an upgrade passes only the network partition file: --faults
    // CLUSTER/node-N/faults.json.
    clusterDirectory: clusterDir ?? (faultsFile && dirname(dirname(faultsFile))),
    registryPorts: [
      ...registryPorts.map((port) => ({ host, port, isOpen: false })),
      ...openRegistryPorts.map((port) => ({ host, port, isOpen: true })),
    ],
  };
}
