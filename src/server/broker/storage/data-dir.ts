import { join } from 'node:path';
import { configError, KafkaError } from '../../../common/base/kafka-error.ts';
import type { Logger } from '../../../common/base/logger.ts';
import { randomUuid } from '../../../common/base/random.ts';
import { tagWithSettings, withOrigins } from '../../../common/base/setting-origins.ts';
import type { FileSystem } from '../../../common/base/system/files/file-system.ts';
import { deleteDataAdvice, storageError } from '../../../common/base/system/files/storage-error.ts';
import { TextError } from '../../../common/base/text/decode.ts';
import { isUuid, type Uuid } from '../../../common/base/uuid.ts';
import { BOOTSTRAP_FEATURE_LEVELS } from '../../../common/configs/features.ts';
import { decodeProperties, type Properties } from '../../../common/configs/properties.ts';
import { encodeMetadataRecord, metadataRecord } from '../../metadata/metadata-record.ts';
import type { RaftEndpoint } from '../../raft/raft-types.ts';
import { type BootstrapVoter, writeBootstrapCheckpoint } from '../../raft/storage/bootstrap-checkpoint.ts';
import type { BrokerEnvironment } from '../config/environment.ts';
import type { PickNodeContext } from '../config/node-context.ts';

export const METADATA_DIRECTORY = '__cluster_metadata-0';
const META_PROPERTIES = 'meta.properties';
const MOVE_AWAY_HINT = 'or move the directory away to start with an empty one';

/** The content of a data dir's meta.properties. */
export interface MetaProperties {
  readonly clusterId: string;
  readonly nodeId: number;
  readonly directoryId: Uuid;
}

const DAYS = ['Sun', 'Mon', 'Tue', 'Wed', 'Thu', 'Fri', 'Sat'];
const MONTHS = ['Jan', 'Feb', 'Mar', 'Apr', 'May', 'Jun', 'Jul', 'Aug', 'Sep', 'Oct', 'Nov', 'Dec'];

/** Formats a time in UTC like Java's Date.toString. */
function javaDate(timestampMs: number): string {
  const date = new Date(timestampMs);
  const pad = (value: number): string => String(value).padStart(2, '0');
  const time = `${pad(date.getUTCHours())}:${pad(date.getUTCMinutes())}:${pad(date.getUTCSeconds())}`;
  const month = MONTHS[date.getUTCMonth()];
  return `${DAYS[date.getUTCDay()]} ${month} ${pad(date.getUTCDate())} ${time} UTC ${date.getUTCFullYear()}`;
}

// Escapes the characters that have a special meaning in a properties file.
function escapeValue(value: string): string {
  return value.replaceAll('\\', '\\\\').replaceAll(/[:=#!]/g, (char) => `\\${char}`);
}

/**
 * Reads a data dir's meta.properties; undefined when the file is missing. Throws KafkaError INVALID_CONFIG when it is
 * not valid.
 */
function readMetaProperties(fileSystem: FileSystem, directory: string, logger: Logger): MetaProperties | undefined {
  const path = join(directory, META_PROPERTIES);
  if (!fileSystem.exists(path)) return undefined;
  const corrupt = (problem: string): KafkaError =>
    new KafkaError('INVALID_CONFIG', `${path} is corrupt: ${problem}. Restore it from a backup, ${MOVE_AWAY_HINT}`);
  if (fileSystem.isDirectory(path)) throw corrupt('it is a directory');
  let properties: Properties;
  try {
    properties = decodeProperties(fileSystem.readFile(path), path, { warn: (text) => logger.warn(text) });
  } catch (error) {
    throw error instanceof TextError ? corrupt(`it ${error.reason}`) : error;
  }
  const version = properties.get('version');
  if (version !== '1') throw corrupt(`version must be 1, received ${version ?? 'none'}`);
  const clusterId = properties.get('cluster.id');
  if (clusterId === undefined || clusterId === '') throw corrupt('it has no cluster.id');
  const nodeId = properties.get('node.id') ?? '';
  if (!/^\d+$/.test(nodeId)) throw corrupt(`node.id must be a number, received "${nodeId}"`);
  const directoryId = properties.get('directory.id') ?? '';
  if (!isUuid(directoryId)) throw corrupt(`directory.id must be a UUID, received "${directoryId}"`);
  return { clusterId, nodeId: Number(nodeId), directoryId };
}

/** Writes meta.properties like `kafka-storage format`. */
export function writeMetaProperties(
  fileSystem: FileSystem,
  directory: string,
  properties: MetaProperties,
  nowMs: number,
): void {
  const lines = [
    '#',
    `#${javaDate(nowMs)}`,
    `cluster.id=${escapeValue(properties.clusterId)}`,
    `directory.id=${properties.directoryId}`,
    `node.id=${properties.nodeId}`,
    'version=1',
  ];
  fileSystem.writeFileAtomically(join(directory, META_PROPERTIES), `${lines.join('\n')}\n`);
}

export interface OpenDataDirsOptions extends PickNodeContext<'nodeId' | 'clock' | 'random' | 'logger' | 'fileSystem'> {
  /** All data dirs; the first holds the metadata log. */
  readonly directories: readonly string[];
  /** The cluster id. A new directory gets it (undefined = a random one), and an existing directory must have it. */
  readonly clusterId?: string | undefined;
  /** The directory id of the first directory. A new directory gets it, and an existing one must have it. Default: random. */
  readonly directoryId?: Uuid | undefined;
  /** How to format the metadata log of a new directory. */
  readonly quorumFormat: QuorumFormatMode;
  /** The features of a new cluster. Default: all, at their latest levels. */
  readonly featureLevels?: ReadonlyMap<string, number> | undefined;
}

/** The way in which the metadata log is prepared, like the options of `kafka-storage format`. */
export type QuorumFormatMode =
  /** The node is not a controller and needs no preparation. */
  | { readonly kind: 'none' }
  /** `controller.quorum.voters` lists the voters (kraft.version 0). */
  | { readonly kind: 'static' }
  /** `--standalone`: the node is the only voter; `endpoint` is its controller listener. */
  | { readonly kind: 'standalone'; readonly endpoint: RaftEndpoint }
  /** `--initial-controllers`. Without voters `--no-initial-controllers`: the leader of an existing quorum adds the node. */
  | { readonly kind: 'dynamic'; readonly voters: readonly BootstrapVoter[] | undefined };

export interface DataDirs {
  readonly clusterId: string;
  /** The id of the first directory, which holds the metadata log. */
  readonly metadataDirectoryId: Uuid;
  readonly isNew: boolean;
  /** Directories that cannot be used. The broker starts without them. */
  readonly offline: ReadonlySet<string>;
  /** Writes the bootstrap checkpoint of a metadata log that was lost; undefined when the node needs none. */
  readonly bootstrap: (() => void) | undefined;
}

/**
 * Prepares the data dirs: formats new ones like `kafka-storage format`, and checks existing ones. A corrupt or
 * unwritable directory is left out, unless it is the first one. Throws KafkaError INVALID_CONFIG (corrupt, or belongs
 * to another node or cluster) or KAFKA_STORAGE_ERROR (not writable, disk full).
 */
export function openDataDirs(options: OpenDataDirsOptions): DataDirs {
  const { fileSystem, directories, logger } = options;
  const [first = ''] = directories;
  const offline = new Set<string>();
  const attempt = <T>(directory: string, run: () => T): T | undefined => {
    try {
      return run();
    } catch (error) {
      if (directory === first) throw error;
      offline.add(directory);
      logger.error(`${directory} cannot be used; its partitions are offline until the next start`, error);
      return undefined;
    }
  };
  checkMetadataLocation(fileSystem, directories);
  const found = new Map<string, MetaProperties>();
  for (const directory of directories) {
    const properties = attempt(directory, () => {
      makeDirectory(fileSystem, directory);
      return readMetaProperties(fileSystem, directory, options.logger);
    });
    if (properties !== undefined) found.set(directory, properties);
    else if (!offline.has(directory)) checkIsNew(fileSystem, directory);
  }
  for (const [directory, properties] of found) checkIdentity(options, directory, properties, directory === first);
  checkClusterId(found, options.clusterId);
  const [known] = found.values();
  const clusterId = known?.clusterId ?? options.clusterId ?? randomUuid(options.random);
  let metadataDirectoryId = found.get(first)?.directoryId ?? '';
  for (const directory of directories) {
    if (found.has(directory) || offline.has(directory)) continue;
    const directoryId = attempt(directory, () => format(options, directory, clusterId, directory === first));
    if (directory === first) metadataDirectoryId = directoryId ?? '';
  }
  const { kind } = options.quorumFormat;
  // Kafka may format a directory with only this file, unless the node is a first voter of a dynamic quorum.
  const needsNoBootstrap =
    kind === 'none' || (kind !== 'standalone' && fileSystem.exists(join(first, 'bootstrap.checkpoint')));
  const bootstrap = needsNoBootstrap ? undefined : () => writeBootstrap(options, first, metadataDirectoryId);
  return { clusterId, metadataDirectoryId, isNew: known === undefined, offline, bootstrap };
}

/**
 * Returns the directory for the metadata log. This is `metadataLogDir`, unless only the first of `logDirs` has a log: the release
 * 0.1.0 wrote it there, whatever `metadata.log.dir` said.
 */
export function findMetadataLogDir(
  { fileSystem, logger, origins }: Pick<BrokerEnvironment, 'fileSystem' | 'logger' | 'origins'>,
  metadataLogDir: string,
  [first = metadataLogDir]: readonly string[],
): string {
  if (first === metadataLogDir || hasMetadataLog(fileSystem, metadataLogDir)) return metadataLogDir;
  if (!hasMetadataLog(fileSystem, first)) return metadataLogDir;
  // A start that never found its quorum has left only empty files.
  const directory = join(first, METADATA_DIRECTORY);
  const files = fileSystem.list(directory).filter((name) => /\.(?:log|checkpoint)$/.test(name));
  if (files.every((name) => fileSystem.fileSizeBytes(join(directory, name)) === 0)) return metadataLogDir;
  logger.warn(
    withOrigins(
      `metadata.log.dir=${metadataLogDir} has no effect, because the metadata log is in ${first} already`,
      ['metadata.log.dir'],
      origins,
    ),
  );
  return first;
}

/** False for a directory with only a snapshot, which `kafka-storage format` writes. */
function hasMetadataLog(fileSystem: FileSystem, directory: string): boolean {
  const metadata = join(directory, METADATA_DIRECTORY);
  return fileSystem.isDirectory(metadata) && fileSystem.list(metadata).some((name) => name.endsWith('.log'));
}

// With a new, empty metadata log, all partitions would look like strays.
function checkMetadataLocation(fileSystem: FileSystem, directories: readonly string[]): void {
  const holder = directories.find((directory) => fileSystem.exists(join(directory, METADATA_DIRECTORY)));
  if (holder === undefined || holder === directories[0]) return;
  const problem = `the metadata log is in ${holder}, not in ${directories[0]}`;
  throw configError(`${problem}. Set metadata.log.dir=${holder}`, 'metadata.log.dir', 'log.dirs');
}

/**
 * Checks that a directory without meta.properties holds no data. Formatting it would give the node a new identity, and it
 * would wait forever for a quorum that does not know it. A snapshot alone may come from an interrupted format.
 */
function checkIsNew(fileSystem: FileSystem, directory: string): void {
  if (!hasMetadataLog(fileSystem, directory)) return;
  throw new KafkaError(
    'INVALID_CONFIG',
    `${directory} holds a broker's data but no ${META_PROPERTIES}. Restore it from a backup, ${MOVE_AWAY_HINT}`,
  );
}

function makeDirectory(fileSystem: FileSystem, directory: string): void {
  try {
    fileSystem.makeDirectory(directory);
    if (!fileSystem.isDirectory(directory))
      throw new KafkaError('KAFKA_STORAGE_ERROR', `${directory} is not a directory`);
  } catch (error) {
    throw tagWithSettings(storageError(directory, error), 'metadata.log.dir', 'log.dirs', 'log.dir');
  }
}

function checkIdentity(
  options: OpenDataDirsOptions,
  directory: string,
  properties: MetaProperties,
  holdsMetadata: boolean,
): void {
  const { directoryId } = options;
  if (holdsMetadata && directoryId !== undefined && properties.directoryId !== directoryId) {
    const actual = `${directory} has the directory id ${properties.directoryId}`;
    throw new KafkaError(
      'INVALID_CONFIG',
      `${actual}, but the given id is ${directoryId}. Use the directory's id, ${MOVE_AWAY_HINT}`,
    );
  }
  if (properties.nodeId !== options.nodeId) {
    const actual = `${directory} belongs to node ${properties.nodeId}`;
    throw configError(
      `${actual}, but node.id is ${options.nodeId}. Use the directory's id, ${MOVE_AWAY_HINT}`,
      'node.id',
      'broker.id',
    );
  }
}

/** Throws unless all formatted directories belong to one cluster, and to the given one if there is one. */
function checkClusterId(found: ReadonlyMap<string, MetaProperties>, givenId: string | undefined): void {
  const [first] = found.values();
  const expectedId = givenId ?? first?.clusterId;
  for (const [directory, { clusterId }] of found) {
    if (clusterId === expectedId) continue;
    const actual = `${directory} belongs to cluster ${clusterId}`;
    const advice = deleteDataAdvice([...found.keys()].filter((it) => found.get(it)?.clusterId === clusterId));
    if (givenId === undefined) {
      throw configError(
        `${actual}, but another directory of log.dirs to ${expectedId}. Correct log.dirs, or ${advice}`,
        'log.dirs',
      );
    }
    throw new KafkaError(
      'INVALID_CONFIG',
      `${actual}, but the given cluster id is ${givenId}. Use the directory's id, or ${advice}`,
    );
  }
}

function format(options: OpenDataDirsOptions, directory: string, clusterId: string, holdsMetadata: boolean): Uuid {
  const { fileSystem, clock, random, nodeId, quorumFormat } = options;
  const directoryId = (holdsMetadata ? requiredDirectoryId(options) : undefined) ?? randomUuid(random);
  const nowMs = clock.nowMs();
  try {
    if (holdsMetadata && quorumFormat.kind !== 'none') writeBootstrap(options, directory, directoryId);
    // This file is written last: after a crash during the format, the directory is formatted again.
    writeMetaProperties(fileSystem, directory, { clusterId, nodeId, directoryId }, nowMs);
  } catch (error) {
    throw storageError(directory, error);
  }
  return directoryId;
}

function writeBootstrap(options: OpenDataDirsOptions, directory: string, directoryId: Uuid): void {
  const { fileSystem, clock, nodeId, quorumFormat } = options;
  writeBootstrapCheckpoint(fileSystem, {
    directory: join(directory, METADATA_DIRECTORY),
    kraftVersion: quorumFormat.kind === 'static' ? 0 : 1,
    voters: votersOf(quorumFormat, nodeId, directoryId),
    values: [...(options.featureLevels ?? BOOTSTRAP_FEATURE_LEVELS)].map(([name, featureLevel]) =>
      encodeMetadataRecord(metadataRecord('FeatureLevelRecord', { name, featureLevel })),
    ),
    timestampMs: clock.nowMs(),
  });
}

function votersOf(
  quorumFormat: QuorumFormatMode,
  nodeId: number,
  directoryId: Uuid,
): readonly BootstrapVoter[] | undefined {
  if (quorumFormat.kind === 'standalone') return [{ id: nodeId, directoryId, endpoints: [quorumFormat.endpoint] }];
  return quorumFormat.kind === 'dynamic' ? quorumFormat.voters : undefined;
}

/** The required directory id of a new metadata directory; undefined = any. Throws KafkaError INVALID_CONFIG. */
function requiredDirectoryId({ nodeId, directoryId, quorumFormat }: OpenDataDirsOptions): Uuid | undefined {
  if (quorumFormat.kind !== 'dynamic' || quorumFormat.voters === undefined) return directoryId;
  const localVoter = quorumFormat.voters.find(({ id }) => id === nodeId);
  if (localVoter === undefined) {
    const ids = quorumFormat.voters.map(({ id }) => id).join(', ');
    throw configError(`the initial controllers are ${ids}, but this node is ${nodeId}`, 'node.id', 'broker.id');
  }
  if (directoryId !== undefined && localVoter.directoryId !== directoryId) {
    const requested = `the directory id given is ${directoryId}`;
    throw new KafkaError(
      'INVALID_CONFIG',
      `${requested}, but the initial controllers have ${localVoter.directoryId} for this node`,
    );
  }
  return localVoter.directoryId;
}
