/**
 * A snapshot of a broker or cluster. Each section is a map of plain values, so one function can diff any of them.
 * Snapshots are files in the data directory, shared by all processes of a cluster.
 */
import { createHash } from 'node:crypto';
import { join } from 'node:path';
import { parseObject } from '../../../common/base/json-object.ts';
import { KafkaError } from '../../../common/base/kafka-error.ts';
import { ephemeralFileSystem as files } from '../../../common/base/system/files/file-system.ts';
import { OWNER_ONLY, SNAPSHOT_FILE_PREFIX } from '../../../common/base/system/files/safe-removal.ts';
import type { Acl } from '../../../common/protocol/acls.ts';
import type { NodeState } from '../../../local/cluster/processes/node-process.ts';
import type { SavedRule } from '../../../server/broker/faults/types.ts';
import type {
  GroupView,
  QuotaValue,
  ReplicaDirectory,
  ResourceConfigValue,
  StoredCredential,
} from '../../../server/broker/operations.ts';
import { formatInput } from '../options.ts';
import type { SeededTopicSpec, StoredSeed } from '../seeds/store/seed-store.ts';
import type { TestCluster } from '../test-cluster.ts';

export interface ReplicaPlacement {
  readonly replicas: readonly number[];
  readonly leader: number;
}

export interface GroupSnapshot extends Pick<GroupView, 'type' | 'members' | 'offsets'> {
  /** Set when the group had committed past the end of a partition, which a restore must then not clamp. */
  readonly isAfterEnd?: true;
}

export interface FaultSnapshot {
  /** Null when all brokers share the rule. */
  readonly brokerId: number | null;
  readonly rule: SavedRule;
}

interface Sections {
  readonly topics: readonly ReplicaPlacement[];
  /** Replaces `topics` on an external cluster (OTTLA_USE): the topics that the test run owns. */
  readonly ownTopics: SeededTopicSpec;
  readonly configs: ResourceConfigValue;
  readonly acls: Acl;
  readonly quotas: QuotaValue;
  readonly credentials: StoredCredential;
  readonly tokens: true;
  readonly features: number;
  readonly groups: GroupSnapshot;
  /** The records of the registry, by their keys. */
  readonly subjects: string;
  readonly seeds: StoredSeed;
  /** The partition counts, replication factors and configs of the seeded topics. */
  readonly seedShapes: SeededTopicSpec;
  readonly faults: FaultSnapshot;
  /** The log directory of each replica. */
  readonly folders: ReplicaDirectory;
  /** Keyed by node id, like `nodes`. */
  readonly loggers: readonly (readonly [name: string, level: string])[];
  /** `cutOffFrom` lists the peers that the node is partitioned from. */
  readonly nodes: { readonly state: NodeState; readonly cutOffFrom: readonly number[] };
}

export type ClusterSnapshot = { readonly [Section in keyof Sections]: ReadonlyMap<string, Sections[Section]> };

export const EMPTY_SNAPSHOT: ClusterSnapshot = {
  ...{ topics: new Map(), ownTopics: new Map(), configs: new Map(), acls: new Map(), quotas: new Map() },
  ...{ credentials: new Map(), tokens: new Map(), features: new Map(), groups: new Map(), subjects: new Map() },
  ...{ seeds: new Map(), seedShapes: new Map(), faults: new Map(), folders: new Map(), loggers: new Map() },
  nodes: new Map(),
};

const SECTIONS = Object.keys(EMPTY_SNAPSHOT) as (keyof Sections)[];
/** The sections whose order matters. */
const ORDERED_SECTIONS: ReadonlySet<keyof Sections> = new Set(['subjects', 'seeds', 'seedShapes', 'faults']);
const ID_LENGTH = 20;

function snapshotOf(entriesOf: (section: keyof Sections) => Iterable<readonly [string, unknown]>): ClusterSnapshot {
  return {
    ...EMPTY_SNAPSHOT,
    ...Object.fromEntries(SECTIONS.map((section) => [section, new Map(entriesOf(section))])),
  };
}

/** Builds a section from values and their identifying fields. */
export function keyBy<Value>(values: Iterable<Value>, keyOf: (value: Value) => unknown): Map<string, Value> {
  return new Map(Array.from(values, (value) => [JSON.stringify(keyOf(value)), value]));
}

export function isJsonEqual(one: unknown, other: unknown): boolean {
  return one === other || JSON.stringify(one) === JSON.stringify(other);
}

export interface MapDiff<Value> {
  /** The entries that are new or have another value. */
  readonly set: ReadonlyMap<string, Value>;
  readonly removed: ReadonlyMap<string, Value>;
}

export function diffMaps<Value>(from: ReadonlyMap<string, Value>, to: ReadonlyMap<string, Value>): MapDiff<Value> {
  return {
    set: new Map([...to].filter(([key, value]) => !isJsonEqual(from.get(key), value))),
    removed: new Map([...from].filter(([key]) => !to.has(key))),
  };
}

/** Applies the difference between two snapshots to `base`. */
export function withChanges(base: ClusterSnapshot, from: ClusterSnapshot, to: ClusterSnapshot): ClusterSnapshot {
  return snapshotOf((section) => {
    const { set, removed } = diffMaps<unknown>(from[section], to[section]);
    return [...base[section], ...set].filter(([key]) => !removed.has(key));
  });
}

export function digestOf(text: string): string {
  return createHash('sha256').update(text).digest('hex').slice(0, ID_LENGTH);
}

function pathOf({ directory }: TestCluster, name: string): string {
  if (directory === undefined)
    throw new KafkaError('UNSUPPORTED_VERSION', 'snapshots need the data directory of a broker');
  return join(directory(), `${SNAPSHOT_FILE_PREFIX}${name}.json`);
}

/** Returns the id, a content digest, so a suite that takes a snapshot before each test creates few files. */
export function storeSnapshot(target: TestCluster, snapshot: ClusterSnapshot): string {
  const entriesOf = (section: keyof Sections) =>
    ORDERED_SECTIONS.has(section)
      ? [...snapshot[section]]
      : [...snapshot[section]].sort(([one], [other]) => (one < other ? -1 : 1));
  const text = JSON.stringify(Object.fromEntries(SECTIONS.map((section) => [section, entriesOf(section)])));
  const id = digestOf(text);
  const path = pathOf(target, id);
  if (!files.exists(path)) files.writeFileAtomically(path, text, OWNER_ONLY);
  return id;
}

function readObject(path: string): ReturnType<typeof parseObject> {
  return files.exists(path) ? parseObject(files.readFile(path).toString()) : undefined;
}

/** Throws KafkaError RESOURCE_NOT_FOUND. */
export function loadSnapshot(target: TestCluster, id: string): ClusterSnapshot {
  const stored = new RegExp(`^[0-9a-f]{${ID_LENGTH}}$`).test(id) ? readObject(pathOf(target, id)) : undefined;
  if (stored !== undefined) return snapshotOf((section) => (Array.isArray(stored[section]) ? stored[section] : []));
  const problem = `this ${target.kind} has no snapshot ${formatInput(id)}; restore takes what remember has returned`;
  throw new KafkaError('RESOURCE_NOT_FOUND', problem);
}

/** Reads a result cached on disk; undefined when it was computed for other inputs. */
export function readCached(target: TestCluster, name: string, inputs: string): unknown {
  const entry = readObject(pathOf(target, name));
  return entry?.['inputs'] === inputs ? entry['result'] : undefined;
}

export function writeCached(target: TestCluster, name: string, inputs: string, result: unknown): void {
  files.writeFileAtomically(pathOf(target, name), JSON.stringify({ inputs, result }), OWNER_ONLY);
}
