/** Generates changes of topics and groups, valid and invalid. It says nothing about their outcomes; model.ts predicts those. */
import type { Random } from '../../../src/common/base/random.ts';

export type Position =
  | { readonly kind: 'earliest' | 'latest' }
  | { readonly kind: 'offset'; readonly offset: number }
  | { readonly kind: 'time'; readonly timestampMs: number }
  | { readonly kind: 'shift'; readonly by: number };

type Configs = Readonly<Record<string, string>>;

export interface Create {
  readonly operation: 'create';
  readonly partitions: number;
  readonly replicas: number;
  readonly configs: Configs;
  readonly ifNotExists?: boolean;
}

export interface Alter {
  readonly operation: 'alter';
  readonly configs?: Configs;
  readonly deletedConfig?: string;
  /** The new total. */
  readonly partitions?: number;
  readonly addedPartitions?: number;
  readonly replicas?: number;
}

export interface Reset {
  readonly operation: 'reset';
  readonly position: Position;
  readonly topic?: string;
  readonly partition?: number;
}

export type Change =
  | Create
  | Alter
  | Reset
  | { readonly operation: 'empty' }
  | { readonly operation: 'delete' | 'delete group'; readonly ifExists: boolean };

/** A topic or a group before the change. */
export interface Item {
  readonly name: string;
  readonly exists: boolean;
  readonly replicas: number;
  readonly cleanupPolicy: string;
  /** A group's committed offsets in the partitions of {@link CONSUMED_TOPIC}. */
  readonly offsets: readonly (number | undefined)[];
  readonly hasMember: boolean;
}

export interface Case {
  readonly change: Change;
  readonly items: readonly Item[];
}

export const BROKERS = 3;
export const PARTITIONS = 3;
/** The records in each partition. The one at offset n has the timestamp FIRST_MS + 1000 * (n + 1). */
export const RECORDS = 5;
export const FIRST_MS = Date.now() - 3_600_000;
export const RETENTION_MS = 86_400_000;
/** The topic in which all groups have their offsets. */
export const CONSUMED_TOPIC = 'consumed';

export const isOfGroups = ({ operation }: Change): boolean => operation === 'reset' || operation === 'delete group';
export const pick = <T>(random: Random, choices: readonly T[]): T => choices[random.int(choices.length)] as T;

/** A class of input. It has at most one defect, so that only one error can be right. */
export interface Scenario {
  readonly name: string;
  change(random: Random): Change;
  /** Sets one of the items apart from the others. */
  item?(random: Random, item: Item): Partial<Item>;
}

const retention = (random: Random): Configs => ({ 'retention.ms': String(RETENTION_MS + 1 + random.int(1000)) });
const unknownConfig = (random: Random): string => pick(random, ['retention.mss', 'no.such.config', 'log.retention.ms']);
const withUnknownConfig = (random: Random): Configs => ({ ...retention(random), [unknownConfig(random)]: '1' });
const withInvalidValue = (random: Random): Configs => ({
  ...retention(random),
  ...pick<Configs>(random, [{ 'retention.ms': 'soon' }, { 'min.insync.replicas': '0' }, { 'cleanup.policy': 'never' }]),
});
const replicas = (random: Random): number => 1 + random.int(BROKERS);
const tooManyReplicas = (random: Random): number => BROKERS + 1 + random.int(3);
const morePartitions = (random: Random): number => PARTITIONS + 1 + random.int(2);
const illegalName = (random: Random, { name }: Item): Partial<Item> => ({
  name: pick(random, [`${name}!`, `${name} 2`, `${name}ä`, `${name}/2`, name.padEnd(250, 'x')]),
});

const shift = (random: Random): Position => ({ kind: 'shift', by: pick(random, [-9, -2, -1, 1, 2, 9]) });
const offset = (random: Random): Position => ({ kind: 'offset', offset: random.int(RECORDS + 1) });
const time = (random: Random): Position => ({ kind: 'time', timestampMs: FIRST_MS + random.int(1000 * (RECORDS + 2)) });
const edge = (random: Random): Position => ({ kind: pick(random, ['earliest', 'latest'] as const) });

type Fields<T> = (random: Random) => Partial<T>;

const create =
  (fields?: Fields<Create>) =>
  (random: Random): Create => ({
    ...{ operation: 'create', partitions: 1 + random.int(2), replicas: replicas(random), configs: retention(random) },
    ...fields?.(random),
  });
const alter =
  (fields: Fields<Alter>) =>
  (random: Random): Alter => ({ operation: 'alter', ...fields(random) });
const reset =
  (position: (random: Random) => Position, fields?: Fields<Reset>) =>
  (random: Random): Reset => ({ operation: 'reset', position: position(random), ...fields?.(random) });
const empty = (): Change => ({ operation: 'empty' });
const deletion =
  (operation: 'delete' | 'delete group', ifExists = false) =>
  (): Change => ({ operation, ifExists });

const existing = (): Partial<Item> => ({ exists: true });
const missing = (): Partial<Item> => ({ exists: false });
const active = (): Partial<Item> => ({ hasMember: true });

const scenario = (name: string, change: Scenario['change'], item?: Scenario['item']): Scenario => ({
  ...{ name, change },
  ...(item && { item }),
});

// biome-ignore format: a table
export const SCENARIOS: readonly Scenario[] = [
  scenario('create', create()),
  scenario('create an existing topic', create(), existing),
  scenario('create an existing topic, if not exists', create(() => ({ ifNotExists: true })), existing),
  scenario('create with an illegal name', create(), illegalName),
  scenario('create with more replicas than brokers', create((r) => ({ replicas: tooManyReplicas(r) }))),
  scenario('create with an unknown config', create((r) => ({ configs: withUnknownConfig(r) }))),
  scenario('create with an invalid config value', create((r) => ({ configs: withInvalidValue(r) }))),

  scenario('alter a config', alter((r) => ({ configs: retention(r) }))),
  scenario('alter by deleting a config', alter(() => ({ deletedConfig: 'retention.ms' }))),
  scenario('alter by adding partitions', alter((r) => ({ addedPartitions: 1 + r.int(2) }))),
  scenario('alter the partition count', alter((r) => ({ partitions: PARTITIONS + r.int(3) }))),
  scenario('alter the replication factor', alter(() => ({ replicas: 2 })), (r) => ({ replicas: pick(r, [1, 3]) })),
  scenario('alter everything', alter((r) => ({ configs: retention(r), partitions: morePartitions(r), replicas: replicas(r) }))),
  scenario('alter a missing topic', alter((r) => ({ configs: retention(r) })), missing),
  scenario('alter an unknown config', alter((r) => ({ configs: withUnknownConfig(r) }))),
  scenario('alter by deleting an unknown config', alter((r) => ({ deletedConfig: unknownConfig(r) }))),
  scenario('alter to an invalid config value', alter((r) => ({ configs: withInvalidValue(r) }))),
  scenario('alter to fewer partitions', alter((r) => ({ partitions: 1 + r.int(PARTITIONS - 1) }))),
  scenario('alter a config, and to fewer partitions', alter((r) => ({ configs: retention(r), partitions: PARTITIONS - 1 }))),
  scenario('alter a config, and to more replicas than brokers', alter((r) => ({ configs: retention(r), replicas: tooManyReplicas(r) }))),

  scenario('empty', empty, (r) => ({ cleanupPolicy: pick(r, ['delete', 'compact,delete']) })),
  scenario('empty a compacted topic', empty, () => ({ cleanupPolicy: 'compact' })),
  scenario('empty a missing topic', empty, missing),

  scenario('delete', deletion('delete')),
  scenario('delete, if exists', deletion('delete', true)),
  scenario('delete a missing topic', deletion('delete'), missing),
  scenario('delete a missing topic, if exists', deletion('delete', true), missing),

  scenario('reset to the start or the end', reset(edge)),
  scenario('reset to an offset', reset(offset)),
  scenario('reset to the log end offset', reset(() => ({ kind: 'offset', offset: RECORDS }))),
  scenario('reset to a time', reset(time)),
  scenario('reset by a shift', reset(shift)),
  scenario('reset one partition', reset(edge, (r) => ({ topic: CONSUMED_TOPIC, partition: r.int(PARTITIONS) }))),
  scenario('reset a missing group', reset(edge), missing),
  scenario('reset an active group', reset(edge), active),
  scenario('reset past the log end', reset((r) => ({ kind: 'offset', offset: RECORDS + 1 + r.int(3) }))),
  scenario('reset in a missing topic', reset(edge, () => ({ topic: 'missing' }))),
  scenario('reset in a missing partition', reset(edge, (r) => ({ topic: CONSUMED_TOPIC, partition: PARTITIONS + r.int(2) }))),
  scenario('reset by a shift without a committed offset', reset(shift, () => ({ topic: CONSUMED_TOPIC, partition: 1 })), () => ({ offsets: [2] })),

  scenario('delete a group', deletion('delete group')),
  scenario('delete a missing group', deletion('delete group'), missing),
  scenario('delete a missing group, if exists', deletion('delete group', true), missing),
  scenario('delete an active group', deletion('delete group'), active),
];

/** @param prefix begins the name of each item */
export function generateCase(
  random: Random,
  { change: changeOf, item }: Scenario,
  prefix: string,
  count: number,
): Case {
  const change = changeOf(random);
  const items = Array.from(
    { length: change.operation === 'reset' ? 1 : count },
    (_, i): Item => ({
      name: `${prefix}-${i}`,
      exists: change.operation !== 'create',
      replicas: replicas(random),
      cleanupPolicy: 'delete',
      offsets: Array.from({ length: PARTITIONS }, (_, partition) =>
        partition > 0 && random.int(4) === 0 ? undefined : 1 + random.int(3),
      ),
      hasMember: false,
    }),
  );
  const chosen = pick(random, items);
  return { change, items: items.map((each) => (each === chosen ? { ...each, ...item?.(random, each) } : each)) };
}
