/** Collects the config sources of a node that is started from its own options, rather than as a part of a cluster. */
import { resolve } from 'node:path';
import { hostAndPort } from '../../common/base/hosts.ts';
import { withOrigins } from '../../common/base/setting-origins.ts';
import { defaultDirectory, NO_HOME_TEXT } from '../../common/base/system/files/user-directories.ts';
import { originsIn } from '../../common/configs/env-variables.ts';
import { logDirsText, resolveLogDirs, resolveLogDirsOption } from '../../common/configs/log-dirs.ts';
import type { ConfigSources, FixedProperty, NodeConfigs, SourcedProperty } from '../../common/configs/node-configs.ts';
import {
  ADVERTISED_LISTENERS,
  propertyOrigins,
  propertyValues,
  resolveNodeConfigs,
  sourcedProperties,
} from '../../common/configs/node-configs.ts';
import { listOf, readPropertiesFile } from '../../common/configs/properties.ts';
import type { StartOptions } from '../../node/options/table.ts';
import type { LifecycleContext } from '../context.ts';
import { InstanceError } from '../error.ts';
import type { ServeOptions } from './broker-options.ts';
import { controllerProperties, isClassicBroker, isClassicProperty } from './zookeeper-files.ts';

export const DEFAULT_HOST = '127.0.0.1';
export const DEFAULT_PORT = 9092;

const LOG_DIR_PROPERTIES = ['log.dirs', 'log.dir', 'metadata.log.dir'];

export type BrokerOptions = Pick<
  ServeOptions,
  'fileProperties' | 'instanceLogDirs' | 'assignedPort' | 'remembered' | 'isZooKeeper'
> &
  Pick<StartOptions, 'configFile' | 'config' | 'ephemeral' | 'dataDir' | 'port' | 'host' | 'clusterDir'>;

type Shell = Pick<LifecycleContext, 'env' | 'cwd'>;

export interface BrokerConfigs extends NodeConfigs {
  /** True when the user has set the property `listeners`. */
  readonly hasListeners: boolean;
  readonly warnings: readonly string[];
}

/** The sources that set properties by name. Throws TextError when the file cannot be read. */
function namedSources(options: BrokerOptions, { env, cwd }: Shell): ConfigSources {
  const { configFile, fileProperties, config = {}, remembered } = options;
  const inFile =
    configFile === undefined || fileProperties
      ? new Map(Object.entries(fileProperties ?? {}))
      : readPropertiesFile(configFile, cwd);
  const suffix = (isRemembered = false): string => (isRemembered ? ', remembered from the last start' : '');
  const launcherOrigins = originsIn(env);
  const fileOrigin = (name: string): string | undefined =>
    launcherOrigins ? launcherOrigins.get(name) : configFile + suffix(remembered?.hasFile);
  const overrideOrigin = (name: string): string => `--override${suffix(remembered?.overrideNames.includes(name))}`;
  // The KAFKA_* variables of a shell are meant for its brokers.
  if (options.isZooKeeper) {
    const translated = controllerProperties(inFile, new Map(Object.entries(config)), configFile ?? '', cwd);
    return { file: sourcedProperties(translated, (name) => (name in config ? overrideOrigin(name) : undefined)) };
  }
  return {
    file: sourcedProperties(inFile, fileOrigin),
    rememberedVariables: remembered?.variables,
    changed: remembered?.changed,
    shell: env,
    overrides: sourcedProperties(Object.entries(config), overrideOrigin),
  };
}

/** The directories of `--data-dir`, `--ephemeral` or the default, as properties. */
function logDirProperties(
  configured: ReadonlyMap<string, string>,
  { ephemeral, dataDir, instanceLogDirs }: BrokerOptions,
  { env, cwd }: Shell,
): { properties: FixedProperty[]; warnings: string[] } {
  const fromPath = (path: string, directories: readonly string[]) => ({
    value: logDirsText(directories),
    warnings:
      directories.length > 1
        ? [`the comma in ${path} splits it into several directories: ${directories.join(' and ')}`]
        : [],
  });
  if (dataDir !== undefined) {
    const path = resolve(cwd, dataDir);
    const { value, warnings } = fromPath(path, resolveLogDirsOption(path, cwd));
    const unset = LOG_DIR_PROPERTIES.map((name) => ({ name, origin: '--data-dir' }));
    return { properties: [...unset, { name: 'log.dirs', value, origin: '--data-dir' }], warnings };
  }
  // The node makes the temporary directory itself.
  if (ephemeral === true)
    return { properties: LOG_DIR_PROPERTIES.map((name) => ({ name, origin: '--ephemeral' })), warnings: [] };
  if (configured.has('log.dirs') || configured.has('log.dir')) return { properties: [], warnings: [] };
  if (instanceLogDirs !== undefined)
    return { properties: [{ name: 'log.dirs', value: instanceLogDirs }], warnings: [] };
  const path = defaultDirectory('broker', env);
  if (path === undefined) throw new InstanceError('FILE_ERROR', NO_HOME_TEXT);
  const { value, warnings } = fromPath(path, resolveLogDirs(path, cwd));
  return { properties: [{ name: 'log.dirs', value }], warnings };
}

/** The listener of `--port`, `--host` or the default. */
function listenerProperties(configured: NodeConfigs, { port, host, assignedPort }: BrokerOptions): FixedProperty[] {
  const before = configured.properties.find(({ name }) => name === 'listeners');
  if (before !== undefined && port === undefined && host === undefined) return [];
  const address = hostAndPort(host ?? DEFAULT_HOST, assignedPort ?? port ?? DEFAULT_PORT);
  const value = withBrokerAddress(propertyValues(configured), address);
  const origin = before && (port === undefined ? '--host' : '--port');
  // A variable may still decide the security protocol, or the controller's listener.
  const variable = value === `PLAINTEXT://${address}` ? undefined : before?.variable;
  return [{ name: 'listeners', value, origin, variable }];
}

/**
 * Replaces the broker listeners by one at an address. A first listener with TLS or SASL keeps its name, and so its
 * security protocol.
 */
function withBrokerAddress(properties: ReadonlyMap<string, string>, address: string): string {
  const nameOf = (listener: string): string => listener.replace(/(?<!\s)\s*:.*/s, '').toUpperCase();
  const controllers = new Set(listOf(properties.get('controller.listener.names')).map(nameOf));
  const others = listOf(properties.get('listeners')).filter((text) => controllers.has(nameOf(text)));
  const first =
    listOf(properties.get('listeners'))
      .map(nameOf)
      .find((name) => !controllers.has(name)) ?? 'PLAINTEXT';
  const protocol =
    listOf(properties.get('listener.security.protocol.map'))
      .find((pair) => nameOf(pair) === first)
      ?.replace(/^.*:/, '') ?? first;
  return [`${/SASL|SSL/i.test(protocol) ? first : 'PLAINTEXT'}://${address}`, ...others].join(',');
}

/** A later source cannot replace the `log.dirs` of a file through `log.dir`, because Kafka prefers the former. */
function ignoredLogDirWarnings(configured: ReadonlyMap<string, string>, file: readonly SourcedProperty[]): string[] {
  const isIgnored =
    configured.has('log.dir') &&
    file.some(({ name }) => name === 'log.dirs') &&
    configured.get('log.dir') !== configured.get('log.dirs');
  return isIgnored ? ['log.dir has no effect, because log.dirs is set; change that instead'] : [];
}

/** `--data-dir` and `--ephemeral` are meant to replace the directories of a file. A directory on the same command line contradicts them. */
function ignoredDirWarnings(properties: ReadonlyMap<string, string>, options: BrokerOptions, { cwd }: Shell): string[] {
  if (options.ephemeral !== true && options.dataDir === undefined) return [];
  const overridingFlag = options.ephemeral === true ? '--ephemeral' : '--data-dir';
  return LOG_DIR_PROPERTIES.flatMap((name) => {
    const dir = options.config?.[name];
    if (dir === undefined || logDirsText([resolve(cwd, dir)]) === properties.get('log.dirs')) return [];
    return `--override ${name} has no effect, because ${overridingFlag} chooses the directory`;
  });
}

/**
 * `--port` is meant to move the single listener of a file. Warns when more listeners are replaced, or when `--host`
 * also changes the port.
 */
function replacedListenerWarnings(
  configured: NodeConfigs,
  properties: ReadonlyMap<string, string>,
  { port, config = {} }: BrokerOptions,
): string[] {
  const effective = listOf(properties.get('listeners'));
  const replaced = listOf(propertyValues(configured).get('listeners')).filter((each) => !effective.includes(each));
  const [first] = replaced;
  if (first === undefined) return [];
  const isIntended = replaced.length === 1 && (port !== undefined || first.endsWith(`:${DEFAULT_PORT}`));
  if (isIntended && config['listeners'] === undefined) return [];
  const text = `${port === undefined ? '--host' : '--port'} replaces ${replaced.join(',')} of the property listeners by ${effective[0]}`;
  return [withOrigins(text, ['listeners'], () => propertyOrigins(configured))];
}

/** Throws TextError when the file cannot be read, and InstanceError when no directory can be found. */
export function brokerConfigs(options: BrokerOptions, shell: Shell): BrokerConfigs {
  const sources = namedSources(options, shell);
  // The options keep parts of the properties that they replace, so these are resolved first.
  const configured = resolveNodeConfigs(sources, isClassicProperty);
  const values = propertyValues(configured);
  const logDirs = logDirProperties(values, options, shell);
  const resolved = resolveNodeConfigs(
    { ...sources, options: [...logDirs.properties, ...listenerProperties(configured, options)] },
    isClassicBroker(values, options) ? isClassicProperty : undefined,
  );
  const properties = propertyValues(resolved);
  const advertised = configured.properties.find(({ name }) => name === ADVERTISED_LISTENERS);
  const isAdvertisedDropped = advertised && !advertised.variable && !properties.has(ADVERTISED_LISTENERS);
  const warnings = [
    ...logDirs.warnings,
    ...ignoredLogDirWarnings(values, sources.file ?? []),
    ...ignoredDirWarnings(properties, options, shell),
    ...replacedListenerWarnings(configured, properties, options),
    ...(isAdvertisedDropped ? [`${ADVERTISED_LISTENERS} has no effect, because its listener is replaced`] : []),
  ];
  return { ...resolved, hasListeners: values.has('listeners'), warnings };
}
