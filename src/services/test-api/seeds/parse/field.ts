import * as v from 'valibot';
import type { KafkaError } from '../../../../common/base/kafka-error.ts';
import { type DocumentTree, isNull } from '../../../../common/base/text/tree.ts';
import { formatInput, suggestName } from '../../options.ts';
import { base64Field } from '../../records/fields.ts';
import { type SourceLocation, seedError, truncateText } from './source-location.ts';

const JSON_LITERAL = /^(?:true|false|-?(?:0|[1-9]\d*)(?:\.\d+)?(?:[eE][-+]?\d+)?)$/;
const BYTES = base64Field('The text of !!binary.');
/** The maximum length of a string in the Kafka protocol. */
const MAX_NAME_BYTES = 32_767;

/** A "did you mean" hint, or else a list of the known names. */
export function unknownNameHint(input: string, known: readonly string[]): string {
  const similar = suggestName(input, known);
  if (similar !== undefined) return `; did you mean ${similar}?`;
  return known.length === 0 || known.length > 12 ? '' : `; there are ${known.join(', ')}`;
}

/**
 * A node of a seed document with its source location. Each method reads it as one type, or throws KafkaError
 * INVALID_REQUEST.
 */
export class SeedField {
  readonly #tree: DocumentTree;
  readonly location: SourceLocation;

  constructor(tree: DocumentTree, location: SourceLocation) {
    this.#tree = tree;
    this.location = location;
  }

  /** A copy whose errors, and those of its children, name the topic. */
  inTopic(topic: string): SeedField {
    return new SeedField(this.#tree, { ...this.location, topic });
  }

  get kind(): DocumentTree['kind'] {
    return this.#tree.kind;
  }

  /** The number of items; 0 for anything but a list. */
  get length(): number {
    return this.#tree.kind === 'list' ? this.#tree.items.length : 0;
  }

  get isNull(): boolean {
    return isNull(this.#tree);
  }

  error(problem: string): KafkaError {
    return seedError(this.location, problem);
  }

  mismatchError(expected: string, hint = ''): KafkaError {
    const tree = this.#tree;
    const scalar =
      'text' in tree && (tree.kind === 'plain' ? truncateText(tree.text, 200) || 'nothing' : formatInput(tree.text));
    return this.error(
      `must be ${expected}, received ${scalar || (tree.kind === 'map' ? 'an object' : 'a list')}${hint}`,
    );
  }

  items(expected?: string): SeedField[] {
    return [...this.eachItem(expected)];
  }

  *eachItem(expected = 'a list'): Generator<SeedField, void> {
    if (this.#tree.kind !== 'list') throw this.mismatchError(expected);
    const { file, field, topic } = this.location;
    for (const [i, item] of this.#tree.items.entries())
      yield new SeedField(item, { file, line: item.line, field: `${field}[${i}]`, topic });
  }

  /** The members of an object with any names. */
  members(expected = 'an object'): Map<string, SeedField> {
    if (this.#tree.kind !== 'map') throw this.mismatchError(expected);
    const { file, field, topic } = this.location;
    const members = new Map<string, SeedField>();
    for (const [name, { key, value }] of this.#tree.members)
      members.set(
        name,
        new SeedField(value, { file, line: key.line, field: field === '' ? name : `${field}.${name}`, topic }),
      );
    return members;
  }

  /** The members of an object with known names. Those that are null are left out. */
  fields<Name extends string>(
    { entries }: { readonly entries: Readonly<Record<Name, unknown>> },
    isIgnored: (name: string) => boolean = () => false,
  ): Partial<Record<Name, SeedField>> {
    const known = Object.keys(entries);
    const fields: Partial<Record<string, SeedField>> = {};
    for (const [name, member] of this.members(`an object with the fields ${known.join(', ')}`)) {
      if (isIgnored(name)) continue;
      if (!known.includes(name))
        throw seedError(
          { ...this.location, line: member.location.line },
          `has no field ${formatInput(name)}${unknownNameHint(name, known)}`,
        );
      if (!member.isNull) fields[name] = member;
    }
    return fields;
  }

  /** Returns a member that must be there. */
  require(name: string, member: SeedField | undefined): SeedField {
    if (member === undefined) throw this.error(`needs the field ${name}`);
    return member;
  }

  /** A scalar as it was written. */
  text(expected = 'a string'): string {
    const tree = this.#tree;
    if ((tree.kind !== 'plain' && tree.kind !== 'quoted') || this.isNull) throw this.mismatchError(expected);
    if (!tree.text.isWellFormed()) throw this.error('has an unpaired surrogate, which UTF-8 cannot encode');
    return tree.text;
  }

  name(): string {
    const text = this.text();
    if (text === '' || Buffer.byteLength(text) > MAX_NAME_BYTES)
      throw this.mismatchError(`a string of 1 to ${MAX_NAME_BYTES} bytes`);
    return text;
  }

  /**
   * A scalar, quoted or not, as an integer or boolean. Any other value is returned unchanged, for a schema to reject.
   */
  get literal(): unknown {
    const text = 'text' in this.#tree && this.kind !== 'binary' ? this.#tree.text : '';
    if (/^(?:true|false)$/i.test(text)) return text.toLowerCase() === 'true';
    return /^(?:0|-?[1-9]\d*)$/.test(text) ? Number(text) : this.#tree;
  }

  /** A scalar with whitespace removed, because base64 may span several lines. */
  get base64(): unknown {
    return 'text' in this.#tree ? this.#tree.text.replaceAll(/\s/g, '') : this.#tree;
  }

  /**
   * Validates the value, or an input derived from it, against a valibot schema. The error points to the invalid child.
   */
  validate<T>(schema: v.GenericSchema<unknown, T>, input = this.literal): T {
    const { issues, output } = v.safeParse(schema, input);
    if (issues === undefined) return output;
    const [{ path, message }] = issues;
    const childOf = (field: SeedField, { key }: { key: unknown }): SeedField =>
      (typeof key === 'number' ? field.items()[key] : field.members().get(String(key))) ?? field;
    throw (path ?? []).reduce(childOf, this).mismatchError(message);
  }

  /** The bytes of a key, value or header: a scalar as it was written, and anything else as JSON. */
  content(): Buffer | null {
    if (this.isNull) return null;
    if (this.kind === 'binary') return Buffer.from(this.validate(BYTES, this.base64) ?? '', 'base64');
    return Buffer.from('text' in this.#tree ? this.text() : this.json());
  }

  /** Compact JSON. An unquoted scalar becomes a string unless it is a JSON number or literal. */
  json(tree = this.#tree): string {
    if (tree.kind === 'list') return `[${tree.items.map((item) => this.json(item)).join()}]`;
    if (tree.kind === 'map') {
      const members = [...tree.members.values()];
      return `{${members.map(({ key, value }) => `${key.json ?? JSON.stringify(key.text)}:${this.json(value)}`).join()}}`;
    }
    if (tree.kind === 'binary') throw this.error('has !!binary inside, which JSON cannot hold');
    if (isNull(tree)) return 'null';
    return tree.kind === 'plain' && JSON_LITERAL.test(tree.text) ? tree.text : (tree.json ?? JSON.stringify(tree.text));
  }
}
