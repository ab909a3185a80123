import type { KafkaError } from '../../../base/kafka-error.ts';
import { closest } from '../../../base/text/closest.ts';
import { isNull, type Tree } from '../../../base/text/tree.ts';
import { shown } from '../../options.ts';
import { type Place, seedError } from './place.ts';

const JSON_WORD = /^(?:true|false|-?(?:0|[1-9]\d*)(?:\.\d+)?(?:[eE][-+]?\d+)?)$/;
const LONE_SURROGATE = /\p{Cs}/u;
const BASE64 = /^[A-Za-z0-9+/]*={0,2}$/;
const MAX_INT32 = 0x7fffffff;
/** Kafka's protocol has no longer strings. */
const MAX_NAME_BYTES = 32_767;
/** The words of other programs for the fields, in lower case and without separators. */
const OTHER_WORDS: ReadonlyMap<string, readonly string[]> = new Map(
  Object.entries({
    name: ['topic', 'topicname'],
    id: ['name', 'group', 'groupid'],
    subject: ['name'],
    partitions: ['numpartitions', 'partitioncount'],
    replicationFactor: ['replicas', 'replication', 'rf'],
    configs: ['configentries', 'properties'],
    records: ['messages', 'data'],
    recordsFile: ['file', 'from', 'recordsfrom', 'jsonl'],
    file: ['path', 'schemafile'],
    type: ['schematype', 'format'],
    groups: ['consumergroups', 'offsets'],
    timestamp: ['time', 'ts', 'timestampms'],
    value: ['payload'],
    keyBytes: ['keyencoding'],
    valueBytes: ['valueencoding'],
  }),
);

/** "did you mean", or else all names. */
export function hintFor(word: string, known: readonly string[]): string {
  const plain = (name: string): string => name.toLowerCase().replaceAll(/[-_. ]/g, '');
  const same = known.find((name) => plain(name) === plain(word) || OTHER_WORDS.get(name)?.includes(plain(word)));
  // Any two short words are near each other.
  const similar = same ?? (word.length > 2 ? closest(word.slice(0, 100), known)[0] : undefined);
  if (similar !== undefined) return `; did you mean ${similar}?`;
  return known.length === 0 || known.length > 12 ? '' : `; there are ${known.join(', ')}`;
}

/** A value of a seed with its place. Each method reads it as one type, or throws KafkaError INVALID_REQUEST. */
export class Field {
  readonly #tree: Tree;
  readonly place: Place;

  constructor(tree: Tree, file: string | undefined, field = '', line = tree.line) {
    this.#tree = tree;
    this.place = { file, line, field };
  }

  get kind(): Tree['kind'] {
    return this.#tree.kind;
  }

  get isNull(): boolean {
    return isNull(this.#tree);
  }

  error(problem: string): KafkaError {
    return seedError(this.place, problem);
  }

  mustBe(expected: string): KafkaError {
    const tree = this.#tree;
    const scalar = 'text' in tree && (tree.kind === 'plain' ? tree.text.slice(0, 200) || 'nothing' : shown(tree.text));
    return this.error(`must be ${expected}, received ${scalar || (tree.kind === 'map' ? 'an object' : 'a list')}`);
  }

  items(expected = 'a list'): Field[] {
    if (this.#tree.kind !== 'list') throw this.mustBe(expected);
    const { file, field } = this.place;
    return this.#tree.items.map((item, i) => new Field(item, file, `${field}[${i}]`));
  }

  /** The members of an object with any names. */
  members(expected = 'an object'): Map<string, Field> {
    if (this.#tree.kind !== 'map') throw this.mustBe(expected);
    const { file, field } = this.place;
    const members = new Map<string, Field>();
    for (const [name, { key, value }] of this.#tree.members)
      members.set(name, new Field(value, file, field === '' ? name : `${field}.${name}`, key.line));
    return members;
  }

  /** The members of an object with known names. Those that are null are left out. */
  fields<Name extends string>(
    { entries }: { readonly entries: Readonly<Record<Name, unknown>> },
    isIgnored: (name: string) => boolean = () => false,
  ): Partial<Record<Name, Field>> {
    const known = Object.keys(entries);
    const fields: Partial<Record<string, Field>> = {};
    for (const [name, member] of this.members(`an object with the fields ${known.join(', ')}`)) {
      if (isIgnored(name)) continue;
      if (!known.includes(name))
        throw seedError(
          { ...this.place, line: member.place.line },
          `has no field ${shown(name)}${hintFor(name, known)}`,
        );
      if (!member.isNull) fields[name] = member;
    }
    return fields;
  }

  /** Returns a member that must be there. */
  needs(name: string, member: Field | undefined): Field {
    if (member === undefined) throw this.error(`needs the field ${name}`);
    return member;
  }

  /** A scalar as it was written. */
  text(expected = 'a text'): string {
    const tree = this.#tree;
    if ((tree.kind !== 'plain' && tree.kind !== 'quoted') || this.isNull) throw this.mustBe(expected);
    return this.#whole(tree.text);
  }

  #whole(text: string): string {
    if (LONE_SURROGATE.test(text)) throw this.error('has half a surrogate pair, which UTF-8 cannot hold');
    return text;
  }

  name(): string {
    const text = this.text();
    if (text === '' || Buffer.byteLength(text) > MAX_NAME_BYTES)
      throw this.mustBe(`a text of 1 to ${MAX_NAME_BYTES} bytes`);
    return text;
  }

  wholeNumber(min: number, max = MAX_INT32, expected = `a whole number from ${min} to ${max}`): number {
    const text = this.text(expected);
    if (!/^(?:0|-?[1-9]\d*)$/.test(text) || Number(text) < min || Number(text) > max) throw this.mustBe(expected);
    return Number(text);
  }

  flag(): boolean {
    const text = this.text('true or false').toLowerCase();
    if (text !== 'true' && text !== 'false') throw this.mustBe('true or false');
    return text === 'true';
  }

  base64(): Buffer {
    const text = 'text' in this.#tree ? this.#tree.text.replaceAll(/\s/g, '') : '?';
    if (text.length % 4 !== 0 || !BASE64.test(text)) throw this.mustBe('bytes in base64, with padding');
    return Buffer.from(text, 'base64');
  }

  /** The bytes of a key, value or header: a scalar as it was written, and anything else as JSON. */
  content(): Buffer | null {
    if (this.isNull) return null;
    if (this.kind === 'binary') return this.base64();
    return Buffer.from('text' in this.#tree ? this.text() : this.json());
  }

  /** JSON without blanks. A scalar without quotes is a string, unless JSON has a number or a word that is written so. */
  json(tree = this.#tree): string {
    if (tree.kind === 'list') return `[${tree.items.map((item) => this.json(item)).join()}]`;
    if (tree.kind === 'map') {
      const members = [...tree.members.values()];
      return `{${members.map(({ key, value }) => `${key.json ?? JSON.stringify(key.text)}:${this.json(value)}`).join()}}`;
    }
    if (tree.kind === 'binary') throw this.error('has !!binary inside, which JSON cannot hold');
    if (isNull(tree)) return 'null';
    return tree.kind === 'plain' && JSON_WORD.test(tree.text) ? tree.text : (tree.json ?? JSON.stringify(tree.text));
  }
}
