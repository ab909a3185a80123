import { isAbsolute, join, resolve } from 'node:path';
import { inHashMapOrder } from '../../../common/base/java/hash.ts';
import { randomUuid } from '../../../common/base/random.ts';
import { nodeFileSystem } from '../../../common/base/system/files/file-system.ts';
import { deleteDataAdvice } from '../../../common/base/system/files/storage-error.ts';
import type { Uuid } from '../../../common/base/uuid.ts';
import {
  isScramSupported,
  KRAFT_VERSION,
  METADATA_VERSION,
  metadataVersionName,
} from '../../../common/configs/features.ts';
import { METADATA_DIRECTORY, writeMetaProperties } from '../../../server/broker/storage/data-dir.ts';
import { encodeMetadataRecord, type MetadataRecord, metadataRecord } from '../../../server/metadata/metadata-record.ts';
import { writeBootstrapCheckpoint } from '../../../server/raft/storage/bootstrap-checkpoint.ts';
import type { CommandContext } from '../../framework/context.ts';
import { printMessage } from '../../framework/render.ts';
import { JavaException } from '../../java/errors.ts';
import { terseError } from '../output/failures.ts';
import { printJson } from '../output/json-output.ts';
import type { ParsedArguments } from '../parsers/argparse/parser.ts';
import { type FeatureLevels, featureLevels } from './feature-arguments.ts';
import { readMetaPropertiesFile } from './meta-properties.ts';
import { directoriesOf, readNodeConfig, type StorageToolConfig } from './node-config.ts';
import { type BootstrapScramCredential, parseScramArgument } from './scram-argument.ts';
import { parseVoters, type VoterArgument } from './voters-argument.ts';

/** The checked arguments of a format run. */
interface FormatPlan {
  readonly config: StorageToolConfig;
  readonly clusterId: string;
  readonly levels: FeatureLevels;
  readonly scram: readonly BootstrapScramCredential[];
  /** The initial voters; undefined for a static quorum or one without initial controllers. */
  readonly voters: readonly VoterArgument[] | undefined;
}

function standaloneVoter(config: StorageToolConfig, io: CommandContext): VoterArgument[] {
  if (!config.isController) throw terseError('You can only use --standalone on a controller.');
  const { nodeId, controllerAddress } = config;
  if (controllerAddress === undefined) {
    throw new JavaException('java.lang.RuntimeException', 'No controller listeners found.');
  }
  const host = controllerAddress.host === '' ? 'localhost' : controllerAddress.host;
  return [{ id: nodeId, host, port: controllerAddress.port, directoryId: randomUuid(io.random) }];
}

function votersOf(parsed: ParsedArguments, config: StorageToolConfig, io: CommandContext): VoterArgument[] | undefined {
  const initialControllers = parsed.valueOf('initial-controllers');
  const isStandalone = parsed.has('standalone');
  if (config.hasStaticVoters && (initialControllers !== undefined || isStandalone)) {
    throw terseError(
      'You cannot specify controller.quorum.voters and format the node with --initial-controllers or --standalone. ' +
        'If you want to use dynamic quorum, please remove controller.quorum.voters and specify ' +
        'controller.quorum.bootstrap.servers instead.',
    );
  }
  let voters: VoterArgument[] | undefined;
  if (initialControllers !== undefined) voters = parseVoters(initialControllers);
  if (isStandalone) voters = standaloneVoter(config, io);
  const requiresInitialVoters = config.isController && !config.hasStaticVoters && !parsed.has('no-initial-controllers');
  if (requiresInitialVoters && voters === undefined) {
    throw terseError(
      'Because controller.quorum.voters is not set on this controller, you must specify one of the following: ' +
        '--standalone, --initial-controllers, or --no-initial-controllers.',
    );
  }
  return voters;
}

function planOf(parsed: ParsedArguments, config: StorageToolConfig, io: CommandContext): FormatPlan {
  const voters = votersOf(parsed, config, io);
  const levels = featureLevels(
    parsed.valueOf('release-version'),
    parsed.valuesOf('feature'),
    !config.hasStaticVoters,
    config.allowsUnstableVersions,
  );
  const scramArguments = parsed.valuesOf('add-scram');
  if (scramArguments.length > 0 && !isScramSupported(levels.get(METADATA_VERSION) ?? 0)) {
    throw terseError('SCRAM is only supported in metadata.version 3.5-IV2 or later.');
  }
  const scram = scramArguments.map((argument) => parseScramArgument(argument, io.random));
  return { config, clusterId: parsed.valueOf('cluster-id') ?? '', levels, scram, voters };
}

/** Returns the directories that are formatted already. Throws when one of them belongs to another node or cluster. */
function formattedDirectories({ config, clusterId }: FormatPlan): string[] {
  return directoriesOf(config).filter((directory) => {
    const properties = readMetaPropertiesFile(directory);
    if (properties === undefined) return false;
    const path = join(directory, 'meta.properties');
    const storedId = properties.get('cluster.id');
    if (storedId !== undefined && storedId !== clusterId) {
      const stale = directoriesOf(config).filter((it) => readMetaPropertiesFile(it)?.get('cluster.id') === storedId);
      throw new JavaException(
        'java.lang.RuntimeException',
        `Invalid cluster.id in: ${path}. Expected ${clusterId}, but read ${storedId}. ` +
          `To keep the data, start the node without formatting. For a new cluster, ${deleteDataAdvice(stale)}.`,
      );
    }
    const nodeId = properties.get('node.id');
    if (nodeId !== undefined && Number(nodeId) !== config.nodeId) {
      throw new JavaException(
        'java.lang.RuntimeException',
        `Stored node id ${nodeId} doesn't match previous node id ${config.nodeId} in ${path}. If you moved your data, ` +
          'make sure your configured node id matches. If you intend to create a new node, you should remove all data ' +
          'in your data directories.',
      );
    }
    return true;
  });
}

/** Lists metadata.version first and the others by name. Level 0 is not written; kraft.version is a control record. */
function featureRecords(levels: FeatureLevels): MetadataRecord[] {
  const names = [...levels.keys()].filter((name) => name !== METADATA_VERSION && name !== KRAFT_VERSION);
  return [METADATA_VERSION, ...names].flatMap((name) => {
    const featureLevel = levels.get(name) ?? 0;
    return featureLevel === 0 ? [] : [metadataRecord('FeatureLevelRecord', { name, featureLevel })];
  });
}

function bootstrapRecords({ levels, scram }: FormatPlan): MetadataRecord[] {
  return [
    ...featureRecords(levels),
    ...scram.map((credential) => metadataRecord('UserScramCredentialRecord', { ...credential })),
  ];
}

/** Prints a record like Java's toString; bytes are signed. */
function recordToString(record: MetadataRecord): string {
  const fields = Object.entries(record.body).map(([name, value]) => {
    if (typeof value === 'string') return `${name}='${value}'`;
    if (Buffer.isBuffer(value)) return `${name}=[${[...new Int8Array(value)].join(', ')}]`;
    return `${name}=${String(value)}`;
  });
  return `ApiMessageAndVersion(${record.type}(${fields.join(', ')}) at version ${record.version})`;
}

function directoryKind({ config, voters }: FormatPlan, directory: string): string {
  if (directory !== config.metadataLogDir) return 'data directory';
  if (voters === undefined) return 'metadata directory';
  const isVoter = voters.some(({ id }) => id === config.nodeId);
  return isVoter ? 'dynamic metadata voter directory' : 'dynamic metadata directory';
}

function writeDirectory(
  plan: FormatPlan,
  directory: string,
  records: readonly MetadataRecord[],
  io: CommandContext,
): void {
  const { config, clusterId, voters, levels } = plan;
  const holdsMetadata = directory === config.metadataLogDir;
  const ownVoter = holdsMetadata ? voters?.find(({ id }) => id === config.nodeId) : undefined;
  const directoryId: Uuid = ownVoter?.directoryId ?? randomUuid(io.random);
  const nowMs = io.clock.nowMs();
  const path = isAbsolute(directory) ? directory : resolve(io.cwd, directory);
  nodeFileSystem.makeDirectory(path);
  if (holdsMetadata && config.isController) {
    if (plan.scram.length > 0) {
      nodeFileSystem.makeDirectory(join(path, METADATA_DIRECTORY));
      nodeFileSystem.restrictToOwner?.(join(path, METADATA_DIRECTORY));
    }
    writeBootstrapCheckpoint(nodeFileSystem, {
      directory: join(path, METADATA_DIRECTORY),
      kraftVersion: levels.get(KRAFT_VERSION) === 1 ? 1 : 0,
      voters: voters?.map(({ id, directoryId: voterDirectoryId, host, port }) => ({
        id,
        directoryId: voterDirectoryId,
        endpoints: [{ name: config.controllerListenerName, host, port }],
      })),
      values: records.map(encodeMetadataRecord),
      timestampMs: nowMs,
    });
  }
  // meta.properties is written last. After a crash the directory then still counts as not formatted.
  writeMetaProperties(nodeFileSystem, path, { clusterId, nodeId: config.nodeId, directoryId }, nowMs);
}

/**
 * `format`: writes meta.properties and, on controllers, the bootstrap snapshot. Throws CommandError with Kafka's
 * messages.
 */
export function format(parsed: ParsedArguments, io: CommandContext): number {
  const config = readNodeConfig(parsed.valueOf('config') ?? '', io);
  const plan = planOf(parsed, config, io);
  const records = bootstrapRecords(plan);
  const formatted = formattedDirectories(plan);
  const [first] = formatted;
  if (first !== undefined && !parsed.has('ignore-formatted')) {
    throw terseError(
      `Log directory ${first} is already formatted. ` +
        'Use --ignore-formatted to ignore this directory and format the others.',
    );
  }
  const unformatted = inHashMapOrder(
    directoriesOf(config).filter((directory) => !formatted.includes(directory)),
    (directory) => directory,
  );
  const metadataVersion = plan.levels.get(METADATA_VERSION) ?? 0;
  const versionName = metadataVersionName(metadataVersion);
  if (parsed.output === 'text') {
    if (unformatted.length === 0) io.stdout.write('All of the log directories are already formatted.\n');
    else {
      const printed = records.map(recordToString).join(', ');
      printMessage(
        io,
        `Bootstrap metadata: BootstrapMetadata(records=[${printed}], metadataVersionLevel=${metadataVersion}, ` +
          'source=format command)\n',
      );
    }
  }
  for (const directory of unformatted) {
    if (parsed.output === 'text') {
      printMessage(
        io,
        `Formatting ${directoryKind(plan, directory)} ${directory} with metadata.version ${versionName}.\n`,
      );
    }
    writeDirectory(plan, directory, records, io);
  }
  if (parsed.output === 'json') {
    printJson(io, { formatted: unformatted, alreadyFormatted: formatted, features: Object.fromEntries(plan.levels) });
  }
  return 0;
}
