import { logDirPath } from '../../../common/configs/log-dirs.ts';
import { listOf, type Properties } from '../../../common/configs/properties.ts';
import { reportInvalidSettings } from '../../../common/network/errors.ts';
import type { CommandContext } from '../../framework/context.ts';
import { illegalArgument, JavaException } from '../../java/errors.ts';
import { readSettingsFile } from '../../targeting/command-config.ts';

/** The settings of a node's configuration file that kafka-storage needs. */
export interface StorageToolConfig {
  readonly nodeId: number;
  readonly isBroker: boolean;
  readonly isController: boolean;
  readonly logDirs: readonly string[];
  readonly metadataLogDir: string;
  readonly controllerListenerName: string;
  /** The address of the node's controller listener; undefined when it has none. */
  readonly controllerAddress: { readonly host: string; readonly port: number } | undefined;
  /** True when `controller.quorum.voters` is set. */
  readonly hasStaticVoters: boolean;
  readonly allowsUnstableVersions: boolean;
}

function configException(message: string): JavaException {
  return new JavaException('org.apache.kafka.common.config.ConfigException', message);
}

function required(properties: Properties, name: string): string {
  const value = properties.get(name);
  if (value === undefined)
    throw configException(`Missing required configuration "${name}" which has no default value.`);
  return value.trim();
}

const CONFIG_FILE_ORIGIN_KEY = 'the configuration';
const ENDPOINT = /^([A-Za-z0-9_-]+):\/\/\[?([0-9a-zA-Z\-%._:]*)\]?:(-?\d+)$/;

function addressOf(listeners: readonly string[], name: string): { host: string; port: number } | undefined {
  for (const listener of listeners) {
    const match = ENDPOINT.exec(listener);
    if (match?.[1]?.toUpperCase() !== name.toUpperCase()) continue;
    return { host: match[2] ?? '', port: Number(match[3]) };
  }
  return undefined;
}

function checkVoters(properties: Properties, nodeId: number, isController: boolean): boolean {
  const voters = listOf(properties.get('controller.quorum.voters'));
  if (voters.length === 0) return false;
  const ids = voters.map((voter) => voter.split('@')[0]);
  if (isController && !ids.includes(String(nodeId))) {
    throw illegalArgument(
      `requirement failed: If process.roles contains the 'controller' role, the node id ${nodeId} must be included ` +
        `in the set of voters controller.quorum.voters=Set(${ids.join(', ')})`,
    );
  }
  return true;
}

function logDirsOf(text: string): string[] {
  if (text.trim() === '') {
    throw configException("Configuration 'log.dirs' must not be empty. Valid values include: any non-empty value");
  }
  const directories = text.split(',').map((directory) => directory.trim());
  if (directories.includes('')) throw configException("Configuration 'log.dirs' values must not be empty.");
  return directories.map(logDirPath);
}

/** Reads a node's configuration file. Throws {@link JavaException} with Kafka's messages. */
export function readNodeConfig(path: string, io: CommandContext): StorageToolConfig {
  const properties = readSettingsFile(path, io);
  try {
    return nodeConfigOf(properties);
  } catch (error) {
    // Attributes the error to the config file as a whole, because the property at fault may be absent from it.
    io.target.origins.set(CONFIG_FILE_ORIGIN_KEY, path);
    reportInvalidSettings([CONFIG_FILE_ORIGIN_KEY]);
    throw error;
  }
}

function nodeConfigOf(properties: Properties): StorageToolConfig {
  const nodeText = properties.get('node.id') ?? properties.get('broker.id') ?? required(properties, 'node.id');
  if (!/^-?\d+$/.test(nodeText.trim())) {
    throw configException(`Invalid value ${nodeText} for configuration node.id: Not a number of type INT`);
  }
  const nodeId = Number(nodeText);
  if (nodeId < 0) {
    throw configException(`Invalid value ${nodeId} for configuration node.id: Value must be at least 0`);
  }
  const roles = listOf(required(properties, 'process.roles'));
  for (const role of roles) {
    if (role !== 'broker' && role !== 'controller') {
      throw configException(
        `Invalid value ${role} for configuration process.roles: String must be one of: broker, controller`,
      );
    }
  }
  const isController = roles.includes('controller');
  const logDirs = logDirsOf(properties.get('log.dirs') ?? properties.get('log.dir') ?? '/tmp/kafka-logs');
  const controllerListenerName = listOf(required(properties, 'controller.listener.names'))[0] ?? '';
  const listeners = listOf(properties.get('listeners'));
  const advertised = addressOf(listOf(properties.get('advertised.listeners')), controllerListenerName);
  return {
    nodeId,
    isBroker: roles.includes('broker'),
    isController,
    logDirs,
    metadataLogDir: properties.get('metadata.log.dir')?.trim() ?? logDirs[0] ?? '',
    controllerListenerName,
    controllerAddress: advertised ?? addressOf(listeners, controllerListenerName),
    hasStaticVoters: checkVoters(properties, nodeId, isController),
    allowsUnstableVersions: properties.get('unstable.feature.versions.enable') === 'true',
  };
}

/** Returns all directories of a node, sorted and without duplicates. */
export function directoriesOf({ logDirs, metadataLogDir }: StorageToolConfig): string[] {
  return [...new Set([...logDirs, metadataLogDir])].sort();
}
