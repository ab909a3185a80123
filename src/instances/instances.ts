/** The brokers, clusters and compose projects of this user on this machine, each with its name. `ottla ps` prints this list. */
import { statSync } from 'node:fs';
import { basename, dirname } from 'node:path';
import { attempt } from '../common/base/errors.ts';
import { groupBy } from '../common/base/get-or-insert.ts';
import { realDirectory } from '../common/base/system/files/real-directory.ts';
import { defaultDirectory } from '../common/base/system/files/user-directories.ts';
import { withClassicClusters } from './classic-clusters.ts';
import type { InstanceNode, LocalInstance } from './instance.ts';
import { DEFAULT_BROKER, DEFAULT_CLUSTER, instanceOf, isAlive } from './instance.ts';
import {
  canonicalDirectory,
  containsClusterData,
  digestOf,
  INSTANCE_NAME,
  type InstanceRecord,
  listDirectory,
  readInstanceRecords,
} from './instance-records.ts';
import { clusterPathOf, projectDirectoryOf } from './node-groups.ts';
import { readClusterNodes, readNode } from './nodes.ts';
import { profileNames } from './profile-directory.ts';
import { isStillRunning, type RunningNode, startedNodes } from './running-nodes.ts';

/** Generic directory names. The instance is named after the parent directory instead. */
const COMMON_DIRECTORY = /^(?:\..*|data|kafka|ottla|broker|cluster|logs|(?:kafka|ottla)[-_](?:data|logs))$/i;

function asName(text: string): string {
  return text
    .replaceAll(/[^\w-]+/g, '-')
    .replace(/^[_-]+/, '')
    .slice(0, 40)
    .replace(/(?<!-)-+$/, '');
}

/** The name of a directory's broker or cluster that the user has not named, such as `shop-3f2a` for `shop/.kafka`. */
export function nameOfDirectory(directory: string, env: NodeJS.ProcessEnv): string {
  const isIn = (dir: string | undefined, path: string): boolean => !!dir && realDirectory(dir) === path;
  if (isIn(defaultDirectory('broker', env), directory)) return DEFAULT_BROKER;
  if (isIn(defaultDirectory('cluster', env), directory)) return DEFAULT_CLUSTER;
  const baseName = basename(directory);
  const isNamed = (['brokers', 'clusters'] as const).some((kind) =>
    isIn(defaultDirectory(kind, env), dirname(directory)),
  );
  if (isNamed && INSTANCE_NAME.test(baseName)) return baseName;
  const isTemporary = /^ottla-broker-\d+-\w{6}$/.test(baseName);
  const label = isTemporary
    ? 'ephemeral'
    : asName(COMMON_DIRECTORY.test(baseName) ? basename(dirname(directory)) : baseName);
  return `${label || 'data'}-${digestOf(directory).slice(0, 4)}`;
}

/** An instance before its name is known to be unique. It takes the first of `names` that is free. */
interface Candidate extends Pick<LocalInstance, 'kind' | 'nodes'> {
  readonly names: readonly string[];
  /** True when the first name was given to it earlier. */
  readonly isNamed: boolean;
}

/** Leaves out the items for which `read` throws: their files are unreadable, or were removed just now. */
function flatMapReadable<T, R>(items: Iterable<T>, read: (item: T) => R | R[]): R[] {
  return [...items].flatMap((item) => attempt(() => read(item)) ?? []);
}

const exists = (node: InstanceNode): boolean => isAlive(node) || !node.isMissing;

function findBrokerCandidates(
  running: readonly RunningNode[],
  records: readonly InstanceRecord[],
  env: NodeJS.ProcessEnv,
): Candidate[] {
  const defaultDirs = [defaultDirectory('broker', env) ?? [], listDirectory(defaultDirectory('brokers', env))].flat();
  const all = [
    ...flatMapReadable(running, (entry) => {
      const directory = entry.dataDir ? canonicalDirectory(entry.dataDir, records) : '';
      return readNode(
        directory,
        entry,
        true,
        records.find((record) => record.directory === directory),
      );
    }),
    ...flatMapReadable(records, (record) => {
      const { directory, node } = record;
      // A broker writes its record before it is ready, and its entry afterwards.
      const isRunning = node !== undefined && isStillRunning(node);
      if (node === undefined || (node.isEphemeral && !isRunning)) return [];
      // A symlink in the path may point elsewhere by now.
      const isMoved = canonicalDirectory(node.dataDir ?? '', records) !== directory;
      return readNode(directory, isMoved ? { ...node, dataDirs: [directory] } : node, isRunning, record);
    }),
    ...flatMapReadable(defaultDirs, (directory) =>
      containsClusterData(directory, undefined) ? readNode(directory) : [],
    ),
  ];
  // A release without records may have created new data in the place of a missing broker.
  return [...all.filter(exists), ...all.filter((node) => !exists(node))]
    .filter(({ directory }, i, sorted) => directory === '' || sorted.findIndex((b) => b.directory === directory) === i)
    .map((node) => {
      const derivedName = node.directory === '' ? `broker-${node.pid}` : nameOfDirectory(node.directory, env);
      return { kind: 'broker', nodes: [node], names: [node.name ?? derivedName, derivedName], isNamed: !!node.name };
    });
}

function findClusterCandidates(
  newPaths: readonly string[],
  running: readonly RunningNode[],
  records: readonly InstanceRecord[],
  env: NodeJS.ProcessEnv,
): Candidate[] {
  const recorded = new Map(records.flatMap((record) => (record.node ? [] : [[record.directory, record]])));
  const projects = defaultDirectory('compose', env);
  const paths = [
    ...[
      defaultDirectory('cluster', env),
      ...listDirectory(defaultDirectory('clusters', env)),
      ...listDirectory(projects),
    ],
    ...[...recorded.values()].map(({ path }) => path),
    ...newPaths,
    ...new Set(running.map(clusterPathOf)),
  ].filter((path) => path !== undefined);
  const realPaths = paths.map((path) => canonicalDirectory(path, records));
  const all = flatMapReadable(new Set([...realPaths, ...recorded.keys()].sort()), (directory) => {
    const entries = running.filter((entry) => realPaths[paths.indexOf(clusterPathOf(entry) ?? '')] === directory);
    return readClusterNodes(
      directory,
      paths[realPaths.indexOf(directory)] ?? directory,
      recorded.get(directory),
      entries,
    );
  });
  const isCompose = ({ cluster, directory, isMissing }: InstanceNode): boolean =>
    cluster?.composeNotes !== undefined ||
    (isMissing &&
      (recorded.get(directory)?.cluster?.kind === 'compose' || dirname(directory) === realDirectory(projects ?? '')));
  const keyOf = (node: InstanceNode): string => (isCompose(node) ? projectDirectoryOf(node.directory) : node.directory);
  const createdAtMs = (directory: string): number => attempt(() => statSync(directory).birthtimeMs) ?? 0;
  const reserved = [DEFAULT_BROKER, DEFAULT_CLUSTER, ...profileNames(env)];
  // When two projects without a record have one name, the older gets it.
  return [...groupBy(all, keyOf)]
    .sort(([a], [b]) => createdAtMs(a) - createdAtMs(b))
    .map(([key, groupNodes]) => {
      const nodes = groupNodes.every(({ isMissing }) => isMissing) ? groupNodes : groupNodes.filter(exists);
      const recordedNames = groupNodes.flatMap(({ directory }) => recorded.get(directory)?.name ?? []).slice(0, 1);
      const shared = { nodes, isNamed: recordedNames.length > 0 };
      const { name: first = '' } = nodes[0]?.cluster?.spec ?? {};
      const stored = INSTANCE_NAME.test(first) && !reserved.includes(first) ? [first] : [];
      if (!groupNodes.some(isCompose))
        return { ...shared, kind: 'cluster', names: [...recordedNames, ...stored, nameOfDirectory(key, env)] };
      const label = asName(String(nodes[0]?.cluster?.composeNotes?.['project'] ?? basename(key))) || 'compose';
      const names = [label, `${label}-${digestOf(key).slice(0, 4)}`].filter((name) => !reserved.includes(name));
      return { ...shared, kind: 'compose', names: [...recordedNames, ...names] };
    });
}

/**
 * Lists the instances by name, except the brokers of tests. Reads only a few small files for each, and never throws.
 * @param newClusters the directories of clusters that may have no record yet
 */
export function localInstances(env: NodeJS.ProcessEnv, newClusters: readonly string[] = []): LocalInstance[] {
  const [records, running] = [readInstanceRecords(env), startedNodes(env)];
  const clusterCandidates = findClusterCandidates(newClusters, running, records, env);
  const standalone = running.filter(
    (entry) => !clusterCandidates.some(({ nodes }) => nodes.some((node) => node.entry === entry)),
  );
  const rankOf = ({ isNamed, nodes }: Candidate): number => 2 * Number(isNamed) + Number(nodes.some(exists));
  const taken = new Set<string>();
  const named = [...findBrokerCandidates(standalone, records, env), ...clusterCandidates]
    .sort((a, b) => rankOf(b) - rankOf(a))
    .map(({ names, kind, nodes }) => {
      const name =
        names.find((each) => !taken.has(each)) ?? `${names[0]}-${digestOf(nodes[0]?.directory ?? '').slice(0, 8)}`;
      taken.add(name);
      return instanceOf(name, kind, kind === 'broker' ? nodes.map((node) => ({ ...node, name })) : nodes);
    });
  return withClassicClusters(named);
}
