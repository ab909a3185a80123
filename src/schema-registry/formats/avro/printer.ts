import { javaDouble, javaFloat } from '../../../common/base/java/numbers.ts';
import { JsonNumber, type LosslessJson, printJson, printString } from '../../../common/base/text/json-values.ts';
import { InvalidSchemaError } from '../../types.ts';
import { logicalTypeOf } from './logical-types.ts';
import {
  type AvroField,
  type AvroName,
  type AvroProperties,
  type AvroType,
  fullNameOf,
  isNamed,
  type NamedType,
  type UnionType,
} from './types.ts';

/** Apache Avro writes these words as full names, because without a namespace they are types. */
const TYPE_KEYWORDS = 'record enum array map union fixed string bytes int long float double boolean null'.split(' ');

const INTEGER = /^-?\d+$/;

/** The output can be nested deeper than the input, because a named type is inlined at its first use. */
const MAX_DEPTH = 500;

/** Writes JSON as Apache Avro does: integers keep their digits, other numbers are doubles. */
export function printAvroJson(json: LosslessJson): string {
  return printJson(json, { number: printNumber });
}

function printNumber(text: string): string {
  if (INTEGER.test(text)) return text === '-0' ? '0' : text;
  const number = javaDouble(Number(text));
  return Number.isFinite(Number(text)) ? number : `"${number}"`;
}

/** `canonical` is the text of Apache Avro's Schema.toString. `identity` has only what makes two definitions different. */
type Form = 'canonical' | 'normalized' | 'identity';

/**
 * Writes a schema. A named type is written in full where it comes first, later by its name. The types with `knownNames` are
 * always written by name.
 */
export function printType(type: AvroType, knownNames: Iterable<string> = []): string {
  return new Printer('canonical', knownNames).print(type, '');
}

/** Writes a schema so that equivalent ones have the same text: attributes and aliases are sorted. */
export function printNormalized(type: AvroType, knownNames: Iterable<string>): string {
  return new Printer('normalized', knownNames).print(type, '');
}

export function printIdentity(type: AvroType): string {
  return new Printer('identity', []).print(type, '');
}

class Printer {
  readonly #form: Form;
  readonly #knownNames: Set<string>;
  #depth = 0;

  constructor(form: Form, knownNames: Iterable<string>) {
    this.#form = form;
    this.#knownNames = new Set(knownNames);
  }

  print(type: AvroType, namespace: string): string {
    if (this.#depth > MAX_DEPTH)
      throw new InvalidSchemaError(`The types are nested more than ${MAX_DEPTH} levels deep`);
    this.#depth++;
    const text = isNamed(type) ? this.#named(type, namespace) : this.#unnamed(type, namespace);
    this.#depth--;
    return text;
  }

  #unnamed(type: Exclude<AvroType, NamedType>, namespace: string): string {
    switch (type.kind) {
      case 'union':
        return `[${type.branches.map((branch) => this.print(branch, namespace)).join(',')}]`;
      case 'array':
        return `{"type":"array","items":${this.print(type.items, namespace)}${this.#attributes(type)}}`;
      case 'map':
        return `{"type":"map","values":${this.print(type.values, namespace)}${this.#attributes(type)}}`;
      default:
        if (type.properties.size === 0) return `"${type.kind}"`;
        return `{"type":"${type.kind}"${this.#attributes(type)}}`;
    }
  }

  #named(type: NamedType, namespace: string): string {
    // Types inside a definition have definitions of their own.
    const isInside = this.#form === 'identity' && this.#depth > 1;
    if (isInside || this.#knownNames.has(type.fullName)) return printString(qualified(type.name, namespace));
    this.#knownNames.add(type.fullName);
    const isError = type.kind === 'record' && type.isError && this.#form !== 'normalized';
    let text = `{"type":"${isError ? 'error' : type.kind}","name":${printString(type.name.name)}`;
    if (type.name.namespace !== namespace) text += `,"namespace":${printString(type.name.namespace)}`;
    if (this.#form === 'canonical' || type.doc !== '') text += this.#doc(type.doc);
    if (type.kind === 'fixed') text += `,"size":${type.size}`;
    if (type.kind === 'enum') {
      text += `,"symbols":[${type.symbols.map(printString).join(',')}]`;
      if (type.default !== undefined) text += `,"default":${printString(type.default)}`;
    }
    if (type.kind === 'record') {
      text += `,"fields":[${type.fields.map((field) => this.#field(field, type.name.namespace)).join(',')}]`;
    }
    text += this.#attributes(type);
    const aliases = this.#form === 'normalized' ? type.aliases.toSorted(byFullName) : type.aliases;
    return `${text}${this.#aliases(aliases.map((alias) => qualified(alias, type.name.namespace)))}}`;
  }

  #field(field: AvroField, namespace: string): string {
    let text = `{"name":${printString(field.name)},"type":${this.print(field.type, namespace)}${this.#doc(field.doc)}`;
    if (field.default !== undefined) text += `,"default":${this.#default(field.type, field.default)}`;
    if (field.order !== 'ascending') text += `,"order":"${field.order}"`;
    const aliases = this.#form === 'normalized' ? field.aliases.toSorted() : field.aliases;
    return `${text}${this.#aliases(aliases)}${this.#properties(field.properties)}}`;
  }

  #doc(doc: string | undefined): string {
    return doc === undefined || this.#form === 'identity' ? '' : `,"doc":${printString(doc)}`;
  }

  #aliases(aliases: readonly string[]): string {
    return aliases.length === 0 || this.#form === 'identity'
      ? ''
      : `,"aliases":[${aliases.map(printString).join(',')}]`;
  }

  /** The normalized text begins with the attributes of the logical type. */
  #attributes(type: Exclude<AvroType, UnionType>): string {
    const logicalType = this.#form === 'normalized' ? logicalTypeOf(type) : undefined;
    if (logicalType === undefined) return this.#properties(type.properties);
    const first = ['logicalType'];
    if (logicalType.name === 'decimal') first.push('precision');
    if (logicalType.scale > 0) first.push('scale');
    const [before, after] = [new Map<string, LosslessJson>(), new Map(type.properties)];
    for (const name of first) {
      before.set(name, type.properties.get(name) ?? null);
      after.delete(name);
    }
    return this.#entries([...before]) + this.#properties(after);
  }

  #properties(properties: AvroProperties): string {
    const entries = [...properties];
    if (this.#form !== 'canonical') entries.sort(([a], [b]) => (a < b ? -1 : 1));
    return this.#entries(entries);
  }

  #entries(entries: readonly [string, LosslessJson][]): string {
    return entries.map(([name, value]) => `,${printString(name)}:${this.#json(value)}`).join('');
  }

  /** The normalized text has decimal points in the defaults of doubles and floats. */
  #default(type: AvroType, value: LosslessJson): string {
    if (this.#form === 'normalized' && value instanceof JsonNumber) {
      const kind = type.kind === 'union' ? type.branches[0]?.kind : type.kind;
      const number = Number(value.text);
      if (kind === 'double' && Number.isFinite(number)) return javaDouble(number);
      if (kind === 'float' && Number.isFinite(number)) return javaFloat(Math.fround(number));
    }
    return this.#json(value);
  }

  #json(json: LosslessJson): string {
    return printJson(json, { number: printNumber, sorted: this.#form !== 'canonical' });
  }
}

function qualified(name: AvroName, namespace: string): string {
  const isShort = name.namespace !== '' && name.namespace === namespace && !TYPE_KEYWORDS.includes(name.name);
  return isShort ? name.name : fullNameOf(name);
}

function byFullName(a: AvroName, b: AvroName): number {
  return fullNameOf(a) < fullNameOf(b) ? -1 : 1;
}
