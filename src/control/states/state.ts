/**
 * A snapshot of a broker or cluster. Each section is a map of plain values, so one function can diff any of them.
 * Snapshots are files in the data directory, shared by all processes of a cluster.
 */
import { createHash } from 'node:crypto';
import { join } from 'node:path';
import { parseObject } from '../../base/json-object.ts';
import { KafkaError } from '../../base/kafka-error.ts';
import { ephemeralFileSystem as files } from '../../base/system/files/file-system.ts';
import { OWNER_ONLY, STATE_FILE_PREFIX } from '../../base/system/files/safe-removal.ts';
import type { SavedRule } from '../../broker/faults/types.ts';
import type {
  ConfigValue,
  GroupView,
  QuotaValue,
  ReplicaDirectory,
  StoredCredential,
} from '../../broker/operations.ts';
import type { NodeState } from '../../cluster/processes/node-process.ts';
import type { Acl } from '../../protocol/acls.ts';
import { shown } from '../options.ts';
import type { RememberedSeed, TopicShape } from '../seeds/keeping/memory.ts';
import type { Target } from '../target.ts';

export interface Placement {
  readonly replicas: readonly number[];
  readonly leader: number;
}

export interface RememberedGroup extends Pick<GroupView, 'type' | 'members' | 'offsets'> {
  /** Set when the group had committed past the end of a partition, which a restore must then not clamp. */
  readonly isAfterEnd?: true;
}

export interface RememberedFault {
  /** Null when all brokers share the rule. */
  readonly brokerId: number | null;
  readonly rule: SavedRule;
}

interface Parts {
  readonly topics: readonly Placement[];
  /** Replaces `topics` on an external cluster (OTTLA_USE): the topics that the test run owns. */
  readonly ownTopics: TopicShape;
  readonly configs: ConfigValue;
  readonly acls: Acl;
  readonly quotas: QuotaValue;
  readonly credentials: StoredCredential;
  readonly tokens: true;
  readonly features: number;
  readonly groups: RememberedGroup;
  /** The records of the registry, by their keys. */
  readonly subjects: string;
  readonly seeds: RememberedSeed;
  readonly seedShapes: TopicShape;
  readonly faults: RememberedFault;
  /** The log directory of each replica. */
  readonly folders: ReplicaDirectory;
  /** By node id, as are the nodes. */
  readonly loggers: readonly (readonly [name: string, level: string])[];
  readonly nodes: { readonly state: NodeState; readonly cutOffFrom: readonly number[] };
}

export type State = { readonly [Part in keyof Parts]: ReadonlyMap<string, Parts[Part]> };

export const EMPTY_STATE: State = {
  ...{ topics: new Map(), ownTopics: new Map(), configs: new Map(), acls: new Map(), quotas: new Map() },
  ...{ credentials: new Map(), tokens: new Map(), features: new Map(), groups: new Map(), subjects: new Map() },
  ...{ seeds: new Map(), seedShapes: new Map(), faults: new Map(), folders: new Map(), loggers: new Map() },
  nodes: new Map(),
};

const PARTS = Object.keys(EMPTY_STATE) as (keyof Parts)[];
/** The sections whose order matters. */
const IN_ORDER: ReadonlySet<keyof Parts> = new Set(['subjects', 'seeds', 'seedShapes', 'faults']);
const ID_LENGTH = 20;

function stateOf(entriesOf: (part: keyof Parts) => Iterable<readonly [string, unknown]>): State {
  return { ...EMPTY_STATE, ...Object.fromEntries(PARTS.map((part) => [part, new Map(entriesOf(part))])) };
}

/** Builds a section from values and their identifying fields. */
export function keyed<Value>(values: Iterable<Value>, keyOf: (value: Value) => unknown): Map<string, Value> {
  return new Map(Array.from(values, (value) => [JSON.stringify(keyOf(value)), value]));
}

export function isSame(one: unknown, other: unknown): boolean {
  return one === other || JSON.stringify(one) === JSON.stringify(other);
}

export interface Changes<Value> {
  /** The entries that are new or have another value. */
  readonly set: ReadonlyMap<string, Value>;
  readonly removed: ReadonlyMap<string, Value>;
}

export function changes<Value>(from: ReadonlyMap<string, Value>, to: ReadonlyMap<string, Value>): Changes<Value> {
  return {
    set: new Map([...to].filter(([key, value]) => !isSame(from.get(key), value))),
    removed: new Map([...from].filter(([key]) => !to.has(key))),
  };
}

/** Applies the difference between two snapshots to `base`. */
export function withChanges(base: State, from: State, to: State): State {
  return stateOf((part) => {
    const { set, removed } = changes<unknown>(from[part], to[part]);
    return [...base[part], ...set].filter(([key]) => !removed.has(key));
  });
}

export function digestOf(text: string): string {
  return createHash('sha256').update(text).digest('hex').slice(0, ID_LENGTH);
}

function pathOf({ folder }: Target, name: string): string {
  if (folder === undefined)
    throw new KafkaError('UNSUPPORTED_VERSION', 'snapshots need the data directory of a broker');
  return join(folder(), `${STATE_FILE_PREFIX}${name}.json`);
}

/** Returns the id, a content digest, so a suite that takes a snapshot before each test creates few files. */
export function storeState(target: Target, state: State): string {
  const entriesOf = (part: keyof Parts) =>
    IN_ORDER.has(part) ? [...state[part]] : [...state[part]].sort(([one], [other]) => (one < other ? -1 : 1));
  const text = JSON.stringify(Object.fromEntries(PARTS.map((part) => [part, entriesOf(part)])));
  const id = digestOf(text);
  const path = pathOf(target, id);
  if (!files.exists(path)) files.writeFileAtomically(path, text, OWNER_ONLY);
  return id;
}

function readObject(path: string): ReturnType<typeof parseObject> {
  return files.exists(path) ? parseObject(files.readFile(path).toString()) : undefined;
}

/** Throws KafkaError RESOURCE_NOT_FOUND. */
export function loadState(target: Target, id: string): State {
  const stored = new RegExp(`^[0-9a-f]{${ID_LENGTH}}$`).test(id) ? readObject(pathOf(target, id)) : undefined;
  if (stored !== undefined) return stateOf((part) => (Array.isArray(stored[part]) ? stored[part] : []));
  const problem = `this ${target.kind} has no snapshot ${shown(id)}; restore takes what remember has returned`;
  throw new KafkaError('RESOURCE_NOT_FOUND', problem);
}

/** Reads a result cached on disk; undefined when it was computed for other inputs. */
export function readMemo(target: Target, name: string, inputs: string): unknown {
  const memo = readObject(pathOf(target, name));
  return memo?.['inputs'] === inputs ? memo['result'] : undefined;
}

export function writeMemo(target: Target, name: string, inputs: string, result: unknown): void {
  files.writeFileAtomically(pathOf(target, name), JSON.stringify({ inputs, result }), OWNER_ONLY);
}
