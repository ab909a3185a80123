/** The brokers, clusters and compose projects of this user on this machine, each with its name. `ottla ps` prints this list. */
import { existsSync, statSync } from 'node:fs';
import { basename, dirname, join } from 'node:path';
import { attempt } from '../common/base/errors.ts';
import { groupBy } from '../common/base/get-or-insert.ts';
import { realDirectory } from '../common/base/system/files/real-directory.ts';
import { defaultDirectory } from '../common/base/system/files/user-directories.ts';
import { isClassicClusterId, withClassicClusters } from './classic-clusters.ts';
import type { InstanceNode, LocalInstance } from './instance.ts';
import { DEFAULT_BROKER, DEFAULT_CLUSTER, instanceOf, isAlive } from './instance.ts';
import {
  containsClusterData,
  digestOf,
  INSTANCE_NAME,
  type InstanceRecord,
  leadsTo,
  listDirectory,
  readInstanceRecords,
  summariesOf,
} from './instance-records.ts';
import { clusterPathOf, projectDirectoryOf } from './node-groups.ts';
import { readClusterNodes, readNode } from './nodes.ts';
import { profileNames } from './profile-directory.ts';
import { mayRun, type RecordSummary, recordSummaries, summariesWith } from './record-index.ts';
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

/** The records that a listing has read, by their directories. */
type Records = ReadonlyMap<string, InstanceRecord>;

/** The real path of a directory, as its record has it. */
function recordedPath(path: string, records: Records): string {
  const real = realDirectory(path);
  return records.has(real) || !existsSync(real) ? real : ([...records.keys()].find(leadsTo(real)) ?? real);
}

function findBrokerCandidates(
  defaultDirs: readonly string[],
  running: readonly RunningNode[],
  records: Records,
  env: NodeJS.ProcessEnv,
): Candidate[] {
  const all = [
    ...flatMapReadable(running, (entry) => {
      const directory = entry.dataDir ? recordedPath(entry.dataDir, records) : '';
      return readNode(directory, entry, true, records.get(directory));
    }),
    ...flatMapReadable(records.values(), (record) => {
      const { directory, node } = record;
      // A broker writes its record before it is ready, and its entry afterwards.
      const isRunning = node !== undefined && isStillRunning(node);
      if (node === undefined || (node.isEphemeral && !isRunning)) return [];
      // A symlink in the path may point elsewhere by now.
      const isMoved = node.dataDir !== directory && !leadsTo(directory)(node.dataDir ?? '');
      return readNode(directory, isMoved ? { ...node, dataDirs: [directory] } : node, isRunning, record);
    }),
    ...flatMapReadable(defaultDirs, (directory) =>
      containsClusterData(directory, undefined) ? readNode(directory) : [],
    ),
  ];
  const seen = new Set<string>();
  // A release without records may have created new data in the place of a missing broker.
  return [...all.filter(exists), ...all.filter((node) => !exists(node))]
    .filter(({ directory }) => directory === '' || (!seen.has(directory) && seen.add(directory)))
    .map((node) => {
      const derivedName = node.directory === '' ? `broker-${node.pid}` : nameOfDirectory(node.directory, env);
      return { kind: 'broker', nodes: [node], names: [node.name ?? derivedName, derivedName], isNamed: !!node.name };
    });
}

function findClusterCandidates(
  defaultDirs: readonly string[],
  newPaths: readonly string[],
  running: readonly RunningNode[],
  records: Records,
  env: NodeJS.ProcessEnv,
): Candidate[] {
  const recorded = new Map([...records].filter(([, { node }]) => node === undefined));
  const projects = defaultDirectory('compose', env);
  const paths = [
    ...defaultDirs,
    ...[...recorded.values()].map(({ path }) => path),
    ...newPaths,
    ...running.map(clusterPathOf),
  ].filter((path) => path !== undefined);
  const pathsByDirectory = groupBy([...new Set(paths)], (path) => recordedPath(path, records));
  const all = flatMapReadable(new Set([...pathsByDirectory.keys(), ...recorded.keys()].sort()), (directory) => {
    const ownPaths = pathsByDirectory.get(directory) ?? [];
    const entries = running.filter((entry) => ownPaths.includes(clusterPathOf(entry) ?? ''));
    return readClusterNodes(directory, ownPaths[0] ?? directory, recorded.get(directory), entries);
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
    .map(([key, groupNodes]) => ({ key, groupNodes, timeMs: createdAtMs(key) }))
    .sort((a, b) => a.timeMs - b.timeMs)
    .map(({ key, groupNodes }) => {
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
 * The stopped instances that a caller needs; each field adds some. The list also has all that run, those in the default
 * directories of `ottla start`, and perhaps others.
 */
export interface InstanceSelection {
  /** Names of instances or of their nodes, in any letter case. */
  readonly names?: readonly (string | undefined)[];
  readonly directories?: readonly (string | undefined)[];
  /** The directories of clusters that may have no record yet. */
  readonly newClusters?: readonly string[];
  readonly where?: (summary: RecordSummary) => boolean;
  /** Limits `where` to the most recently started. */
  readonly limit?: number;
}

/** Selects no stopped instance. */
export const RUNNING: InstanceSelection = {};

/** The records that may give an instance this name. Where two have one name, one gets a generated name. */
function mayBeNamed(name: string, all: readonly RecordSummary[]): RecordSummary[] {
  const [, digest, rest] = /-([\da-f]{4})([\da-f]{4})?$/.exec(name.toLowerCase()) ?? [];
  const isNamedById = ({ clusterId = '' }: RecordSummary): boolean =>
    isClassicClusterId(clusterId) && name.endsWith(digestOf(clusterId).slice(0, rest ? 8 : 4));
  return [
    ...summariesWith(all, 'name', [name]),
    ...(digest ? summariesWith(all, 'digest', [digest]) : []),
    ...(digest && name.startsWith('classic-') ? all.filter(isNamedById) : []),
  ];
}

/** The directories in the data home that may hold an instance, apart from those with a skipped real path. */
function defaultDirectories(
  single: 'broker' | 'cluster',
  parents: readonly ('brokers' | 'clusters' | 'compose')[],
  isSkipped: (directory: string) => boolean,
  env: NodeJS.ProcessEnv,
): string[] {
  const children = parents.flatMap((kind) => {
    const paths = listDirectory(defaultDirectory(kind, env));
    if (paths[0] === undefined) return [];
    const parent = realDirectory(dirname(paths[0]));
    return paths.filter((path) => !isSkipped(join(parent, basename(path))));
  });
  return [defaultDirectory(single, env) ?? [], children].flat();
}

/** Reads the selected instances, and the others on which their nodes and names depend. */
function findCandidates(selection: InstanceSelection | undefined, env: NodeJS.ProcessEnv) {
  const { names = [], directories = [], newClusters = [], where, limit } = selection ?? { where: () => true };
  const [summaries, running] = [recordSummaries(env, selection === undefined), startedNodes(env)];
  const paths = [...directories, ...newClusters, ...running.flatMap((entry) => [entry.dataDir, clusterPathOf(entry)])];
  const chosen = new Set([
    ...(where ? summaries.filter(where).slice(0, limit) : []),
    ...mayRun(summaries),
    ...[DEFAULT_BROKER, DEFAULT_CLUSTER, ...names].flatMap((name) => (name ? mayBeNamed(name, summaries) : [])),
    ...[...new Set(paths)].flatMap((path) => (path ? summariesOf(path, summaries) : [])),
  ]);
  const isUnread = (directory: string): boolean =>
    chosen.size < summaries.length &&
    summariesWith(summaries, 'directory', [directory]).some((each) => !chosen.has(each));
  for (;;) {
    const selected = readInstanceRecords(
      env,
      [...chosen].sort((a, b) => b.startedAtMs - a.startedAtMs),
    );
    const records = new Map(selected.map((record) => [record.directory, record]));
    const brokerDirs = defaultDirectories('broker', ['brokers'], isUnread, env);
    const clusterDirs = defaultDirectories('cluster', ['clusters', 'compose'], isUnread, env);
    const clusters = findClusterCandidates(clusterDirs, newClusters, running, records, env);
    const inClusters = new Set(clusters.flatMap(({ nodes }) => nodes.map(({ entry }) => entry)));
    const standalone = running.filter((entry) => !inClusters.has(entry));
    const candidates = [...findBrokerCandidates(brokerDirs, standalone, records, env), ...clusters];
    if (chosen.size === summaries.length) return { candidates, records };
    const related = [
      ...summariesWith(
        summaries,
        'name',
        candidates.flatMap((candidate) => candidate.names),
      ),
      ...summariesWith(summaries, 'directory', [
        ...records.keys(),
        ...[...brokerDirs, ...clusterDirs].map(realDirectory),
      ]),
      ...summariesWith(
        summaries,
        'clusterId',
        candidates.map(({ nodes }) => nodes[0]?.clusterId).filter(isClassicClusterId),
      ),
    ].filter((summary) => !chosen.has(summary));
    if (related.length === 0) return { candidates, records };
    for (const summary of related) chosen.add(summary);
  }
}

/** Like {@link localInstances}, with the records that it has read. */
export function readInstances(
  env: NodeJS.ProcessEnv,
  selection?: InstanceSelection,
): { instances: LocalInstance[]; records: Records } {
  const { candidates, records } = findCandidates(selection, env);
  const rankOf = ({ isNamed, nodes }: Candidate): number => 2 * Number(isNamed) + Number(nodes.some(exists));
  const taken = new Set<string>();
  const named = candidates
    .sort((a, b) => rankOf(b) - rankOf(a))
    .map(({ names, kind, nodes }) => {
      const name =
        names.find((each) => !taken.has(each)) ?? `${names[0]}-${digestOf(nodes[0]?.directory ?? '').slice(0, 8)}`;
      taken.add(name);
      return instanceOf(name, kind, kind === 'broker' ? nodes.map((node) => ({ ...node, name })) : nodes);
    });
  return { instances: withClassicClusters(named), records };
}

/**
 * Lists the instances by name, except the brokers of tests. Reads a few small files for each, and never throws.
 * @param selection by default all. There may be thousands, which a start or a client command must not read.
 */
export function localInstances(env: NodeJS.ProcessEnv, selection?: InstanceSelection): LocalInstance[] {
  return readInstances(env, selection).instances;
}
