/** Lists the other nodes on this machine, which a starting node searches for its cluster. */
import { resolve } from 'node:path';
import { attempt } from '../../../../common/base/errors.ts';
import { realDirectory } from '../../../../common/base/system/files/real-directory.ts';
import { dataDirsOf, metaPropertiesIn } from '../../../../common/configs/log-dirs.ts';
import { readPropertiesFile } from '../../../../common/configs/properties.ts';
import type { LocalInstance } from '../../../../instances/instance.ts';
import { isStaleInstance, withNamedNodes } from '../../../../instances/instance.ts';
import { type InstanceSelection, localInstances } from '../../../../instances/instances.ts';
import type { ServeOptions } from '../../../../instances/options/broker-options.ts';
import type { RunningNode } from '../../../../instances/running-nodes.ts';
import type { NodeOptions } from '../../../../node/start-node.ts';
import type { CommandContext } from '../../../framework/context.ts';

export type NodeProperties = ReadonlyMap<string, string>;

/** The context of a starting node, before its cluster is known. */
export interface StartContext {
  readonly node: NodeOptions;
  readonly options: ServeOptions;
  readonly io: CommandContext;
  /** Queues a warning until the node is open, because it would not apply to a node that fails earlier. */
  warn(message: string): void;
  /** Takes the lock that serializes cluster selection among new nodes. It is held until this node is open. */
  lock(): Promise<void>;
}

/** The result of deciding which cluster a node joins. */
export interface NodePlacement {
  /** The options that put the node into its cluster. `onOpened` is called in addition to the node's own. */
  readonly node?: Partial<NodeOptions>;
  /** The fields by which later nodes find this one. */
  readonly discovery?: Pick<RunningNode, 'zooKeeper' | 'quorum'>;
}

export interface LocalNode extends LocalInstance {
  readonly node: RunningNode;
}

/** The real path of a node's first data directory, and the meta.properties of its first formatted one. */
export function nodeStorageOf({ node: { properties }, io }: StartContext): {
  directory: string;
  meta: NodeProperties | undefined;
} {
  const paths = [...dataDirsOf(properties), properties.get('metadata.log.dir') || []].flat();
  const directories = paths.map((path) => realDirectory(resolve(io.cwd, path)));
  return { directory: directories[0] ?? '', meta: directories.map(metaPropertiesIn).find(Boolean) };
}

/** The selected nodes that run or have data, apart from the one in `directory`. Running ones come first, and then the latest. */
export function otherNodes(directory: string, selection: InstanceSelection, env: NodeJS.ProcessEnv): LocalNode[] {
  return withNamedNodes(localInstances(env, selection))
    .filter((other) => other.kind === 'broker' && other.directory !== directory && !isStaleInstance(other))
    .flatMap((other) => other.nodes.flatMap(({ entry }) => (entry ? { ...other, node: entry } : [])))
    .sort((a, b) => Number(b.isRunning) - Number(a.isRunning) || b.node.startedAtMs - a.node.startedAtMs);
}

/**
 * The properties of a node's last start. Needed because entries written before version 0.6.0 lack the ZooKeeper and
 * quorum addresses.
 */
export function lastPropertiesOf({ nodes }: LocalNode): NodeProperties {
  const { configFile, fileProperties, isFilePiped, config = {} } = nodes[0]?.lastStart?.options ?? {};
  const inFile =
    configFile === undefined || isFilePiped ? undefined : attempt(() => readPropertiesFile(configFile, '.'));
  return new Map([...(inFile ?? Object.entries(fileProperties ?? {})), ...Object.entries(config)]);
}
