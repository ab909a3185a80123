/** Random changes of topics and groups, and a model of the state that each must leave. The model shares no code with the product. */
import type { Random } from '../../src/base/random.ts';

export type Outcome = 'done' | 'refused' | 'unknown';

/** The facts of a topic or a group, as a flat record. A missing one has only `exists: 0`. */
export type State = Readonly<Record<string, number>>;

export type Place =
  | { readonly kind: 'earliest' | 'latest' }
  | { readonly kind: 'offset'; readonly offset: number }
  | { readonly kind: 'time'; readonly timestampMs: number }
  | { readonly kind: 'shift'; readonly by: number };

export type Change =
  | { readonly verb: 'create'; readonly partitions: number; readonly retentionMs: number }
  | { readonly verb: 'alter'; readonly added?: number; readonly retentionMs?: number }
  | { readonly verb: 'empty' | 'delete' | 'delete group' }
  | { readonly verb: 'reset'; readonly place: Place };

export interface Item {
  /** The item exists against the change's wish, is missing, or is a compacted topic. */
  readonly quirk?: 'existence' | 'compacted';
  readonly replicas: number;
  /** The offsets of a group in the partitions of its topic. */
  readonly offsets: readonly (number | undefined)[];
}

export interface Case {
  readonly change: Change;
  readonly items: readonly Item[];
}

export const VERBS = ['create', 'alter', 'empty', 'delete', 'reset', 'delete group'] as const;
export const PARTITIONS = 3;
/** The records in each partition. The one at offset n has the time 1000 * (n + 1) after {@link FIRST_MS}. */
export const RECORDS = 5;
export const FIRST_MS = Date.now() - 3_600_000;
export const RETENTION_MS = 86_400_000;

export const isOfGroups = ({ verb }: Change): boolean => verb === 'reset' || verb === 'delete group';
export const pick = <T>(random: Random, choices: readonly T[]): T => choices[random.int(choices.length)] as T;

function changeOf(random: Random, verb: Change['verb']): Change {
  const retentionMs = RETENTION_MS + 1 + random.int(1000);
  const added = 1 + random.int(2);
  if (verb === 'create') return { verb, partitions: added, retentionMs };
  if (verb === 'alter') return { verb, ...pick(random, [{ added }, { retentionMs }, { added, retentionMs }]) };
  if (verb !== 'reset') return { verb };
  const shift = { kind: 'shift', by: pick(random, [-9, -2, -1, 1, 2, 9]) } as const;
  const offset = { kind: 'offset', offset: random.int(RECORDS + 3) } as const;
  const time = { kind: 'time', timestampMs: FIRST_MS + random.int(1000 * (RECORDS + 2)) } as const;
  return { verb, place: pick<Place>(random, [{ kind: 'earliest' }, { kind: 'latest' }, offset, time, shift, shift]) };
}

export function randomCase(random: Random, verb: Change['verb'], mostItems: number): Case {
  const change = changeOf(random, verb);
  const itemOf = (): Item => ({
    ...(verb !== 'reset' && random.int(8) === 0 && { quirk: 'existence' as const }),
    ...(verb === 'empty' && random.int(5) === 0 && { quirk: 'compacted' as const }),
    replicas: 1 + random.int(3),
    offsets: Array.from({ length: PARTITIONS }, (_, i) =>
      i > 0 && random.int(4) === 0 ? undefined : 1 + random.int(3),
    ),
  });
  return { change, items: Array.from({ length: verb === 'reset' ? 1 : 1 + random.int(mostItems) }, itemOf) };
}

export function existsBefore({ verb }: Change, { quirk }: Item): boolean {
  return (verb === 'create') === (quirk === 'existence');
}

function newOffset(place: Place, committed: number | undefined): number | undefined {
  if (place.kind === 'shift') return committed === undefined ? undefined : committed + place.by;
  if (place.kind === 'time') return Math.ceil((place.timestampMs - FIRST_MS) / 1000) - 1;
  return place.kind === 'offset' ? place.offset : place.kind === 'earliest' ? 0 : RECORDS;
}

/** The state of an item after a change that is done. */
export function wantedState(change: Change, before: State): State {
  const numbers = [...Array(PARTITIONS).keys()];
  switch (change.verb) {
    case 'create':
      return { exists: 1, partitions: change.partitions, retentionMs: change.retentionMs, records: 0 };
    case 'alter': {
      const { added = 0, retentionMs = RETENTION_MS } = change;
      return { ...before, partitions: PARTITIONS + added, retentionMs };
    }
    case 'empty':
      return { ...before, records: 0 };
    case 'reset': {
      const offsets = numbers.flatMap((partition) => {
        const offset = newOffset(change.place, before[`offset ${partition}`]);
        return offset === undefined ? [] : [[`offset ${partition}`, Math.min(RECORDS, Math.max(0, offset))]];
      });
      return { ...before, ...Object.fromEntries(offsets) };
    }
    default:
      return { exists: 0 };
  }
}

/** One item, with the words of its front and the truth. */
export interface Observation {
  readonly what: string;
  readonly outcome: Outcome;
  readonly text: string;
  readonly before: State;
  readonly wanted: State;
  readonly after: State;
}

const textOf = (state: State): string => JSON.stringify(Object.entries(state).sort());

/** The reason why an outcome is a lie; undefined when it is true. */
export function lieIn({ outcome, text, before, wanted, after }: Observation): string | undefined {
  if (/Call\(callName|Expiring \d|node assignment/.test(text)) return 'it names a timeout, and not its cause';
  if (outcome === 'done') return textOf(after) === textOf(wanted) ? undefined : 'it is not done';
  if (text === '') return 'it gives no reason';
  if (outcome === 'refused') return textOf(after) === textOf(before) ? undefined : 'it has changed';
  if (outcome !== 'unknown') return 'it has no outcome';
  if (!/ottla (?:topics|groups) describe /.test(text)) return 'it names no command that shows it';
  // Some partitions of a topic may be empty.
  const isBetween = (key: string): boolean => key === 'records' || [before[key], wanted[key]].includes(after[key]);
  return Object.keys({ ...before, ...after }).every(isBetween) ? undefined : 'it is neither old nor new';
}
