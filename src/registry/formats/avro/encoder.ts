import { AS_WRITTEN, type Json, JsonNumber, printJson } from '../../../base/text/json-values.ts';
import { pairItems } from '../item-pairs.ts';
import { parseRecordJson, tryParseJson } from '../json-text.ts';
import { mismatch, type Place, WHOLE_CHARACTERS } from '../mismatch.ts';
import { decodeWithBranches } from './decoder.ts';
import { logicalTypeOf } from './logical-types.ts';
import { ByteOutput } from './output.ts';
import { EXACT, type Form, NONE, ROUGH, type ScalarType, writeScalar } from './scalars.ts';
import { type AvroType, isNamed, type RecordType, type UnionType } from './types.ts';

const MAX_DEPTH = 500;
/** Defaults can hold the defaults of other records, and a value of a union is compared with each of its types. */
const MAX_STEPS = 5_000_000;

/**
 * Encodes the (possibly edited) output of `decodeToJson`, or Avro's standard JSON encoding. A missing field gets its
 * default. A union value uses the branch that it names, as in `{"int":1}`, or else the best match. Ties go to the
 * branch in `original`, otherwise to the first; but string is preferred to bytes, and a tie between records is an
 * error. Throws Error when the text does not match the schema.
 * @param original the payload before the edit
 */
export function encodeJson(
  type: AvroType,
  text: string,
  example?: Buffer,
  isAvroJson: boolean | 'unchecked' = false,
): Buffer {
  const value = parseRecordJson(text);
  return new Encoder(isAvroJson === true ? 'avro' : isAvroJson || 'any').encode(
    type,
    value,
    example && branchesOf(type, example),
  );
}

/** Decodes the original payload, with each union value as `[branchIndex, value]`. */
function branchesOf(type: AvroType, example: Buffer): Json | undefined {
  try {
    return tryParseJson(decodeWithBranches(type, example));
  } catch {
    // The payload being replaced may not match the schema.
    return undefined;
  }
}

class Encoder {
  readonly #output = new ByteOutput();
  /** Match scores of objects and arrays, which would otherwise be recomputed for each enclosing union. */
  readonly #fits = new Map<Json, Map<AvroType, number>>();
  #stepsLeft = MAX_STEPS;
  #form: Form;

  constructor(form: Form) {
    this.#form = form;
  }

  encode(type: AvroType, value: Json, example: Json | undefined): Buffer {
    this.#write(type, value, example, undefined, 0);
    return this.#output.finish();
  }

  #step(count = 1): void {
    this.#stepsLeft -= count;
    if (this.#stepsLeft < 0) throw new Error('The value is too large for the unions and defaults of its schema');
  }

  #write(type: AvroType, value: Json, example: Json | undefined, place: Place | undefined, depth: number): void {
    this.#step();
    if (depth > MAX_DEPTH) throw new Error(`The value is nested more than ${MAX_DEPTH} levels deep`);
    switch (type.kind) {
      case 'array': {
        if (!Array.isArray(value)) throw mismatch(place, 'an array', value);
        const examples = Array.isArray(example) ? this.#examplesOfItems(type.items, value, example) : [];
        this.#writeBlock(value, (item, name) => {
          this.#write(type.items, item, examples[name], { parent: place, name }, depth + 1);
        });
        return;
      }
      case 'map': {
        if (!(value instanceof Map)) throw mismatch(place, 'an object', value);
        this.#writeBlock([...value], ([name, item]) => {
          if (!name.isWellFormed()) throw mismatch(place, WHOLE_CHARACTERS, name);
          this.#output.text(name);
          this.#write(type.values, item, memberOf(example, name), { parent: place, name }, depth + 1);
        });
        return;
      }
      case 'record':
        this.#writeRecord(type, value, example, place, depth);
        return;
      case 'union':
        this.#writeUnion(type, value, example, place, depth);
        return;
      default: {
        const fit = writeScalar(this.#output, type, value, this.#form);
        if (typeof fit === 'string') throw mismatch(place, fit, value);
      }
    }
  }

  /**
   * An edit may move, add or remove items. A new scalar takes its neighbor's union branch; a new record must identify
   * its own.
   */
  #examplesOfItems(type: AvroType, items: readonly Json[], examples: readonly Json[]): (Json | undefined)[] {
    const print = (item: Json): string => {
      const text = printJson(item, AS_WRITTEN);
      this.#step(text.length >> 4);
      return text;
    };
    const earlier = examples.map((item) => ({ shown: print(withoutBranches(type, item)), whole: print(item) }));
    return pairItems(items.map(print), earlier).map((paired, index) => {
      if (paired !== undefined) return examples[paired];
      const item = items[index];
      return item instanceof Map || Array.isArray(item) ? undefined : (examples[index] ?? examples.at(-1));
    });
  }

  #writeUnion(type: UnionType, value: Json, example: Json | undefined, place: Place | undefined, depth: number): void {
    const [exampleIndex, exampleValue] = Array.isArray(example) ? example : [];
    const preferred = exampleIndex instanceof JsonNumber ? Number(exampleIndex.text) : -1;
    const form = this.#form;
    let named = form === 'default' ? undefined : namedBranch(type, value);
    if (named !== undefined && form === 'any') {
      // The object can also be a map or record with one member of that name.
      const plain = type.branches.map((branch) => this.#fit(branch, value) > NONE);
      if (plain[preferred] || (plain.includes(true) && this.#fit(named.branch, named.value) === NONE))
        named = undefined;
    }
    const index = named ? type.branches.indexOf(named.branch) : this.#chooseBranch(type, value, preferred, place);
    const branch = type.branches[index];
    this.#output.long(BigInt(index));
    if (form === 'any' && (named?.branch.kind === 'bytes' || named?.branch.kind === 'fixed')) this.#form = 'avro';
    const content = named ? named.value : value;
    if (branch) this.#write(branch, content, index === preferred ? exampleValue : undefined, place, depth + 1);
    this.#form = form;
  }

  #writeBlock<T>(items: readonly T[], write: (item: T, index: number) => void): void {
    if (items.length > 0) this.#output.long(BigInt(items.length));
    items.forEach(write);
    this.#output.long(0n);
  }

  #writeRecord(
    type: RecordType,
    value: Json,
    example: Json | undefined,
    place: Place | undefined,
    depth: number,
  ): void {
    if (!(value instanceof Map)) throw mismatch(place, 'an object', value);
    this.#step(type.fields.length);
    if (type.fields.filter(({ name }) => value.has(name)).length < value.size) {
      const names = new Set(type.fields.map(({ name }) => name));
      const [name = '', member] = [...value].find(([key]) => !names.has(key)) ?? [];
      throw mismatch({ parent: place, name }, `one of the fields ${namesOf(type.fields)}`, member);
    }
    for (const { name, type: fieldType, default: defaultValue } of type.fields) {
      const member = value.get(name);
      const fieldPlace = { parent: place, name };
      if (member !== undefined) {
        this.#write(fieldType, member, memberOf(example, name), fieldPlace, depth + 1);
        continue;
      }
      if (defaultValue === undefined) throw mismatch(fieldPlace, 'a value', undefined);
      const form = this.#form;
      this.#form = 'default';
      this.#write(fieldType, defaultValue, undefined, fieldPlace, depth + 1);
      this.#form = form;
    }
  }

  #chooseBranch({ branches }: UnionType, value: Json, preferred: number, place: Place | undefined): number {
    const example = branches[preferred];
    let best = example ? this.#fit(example, value) : NONE;
    let found = preferred;
    for (const [index, branch] of branches.entries()) {
      if (best === EXACT) break;
      const fit = this.#fit(branch, value);
      if (fit > best) [best, found] = [fit, index];
    }
    if (best > NONE) {
      if (found === preferred || this.#form === 'default') return found;
      this.#refuseGuess(branches, value, best, place);
      if (!isRawBytes(branches[found])) return found;
      const text = branches.findIndex((branch) => branch.kind === 'string' && this.#fit(branch, value) === EXACT);
      return text < 0 ? found : text;
    }
    // With a single candidate branch, that branch's error is more specific.
    const alike = branches.filter(({ kind }) => kind === shapeOf(value) || (kind === 'record' && value instanceof Map));
    const possible = alike.length > 0 ? alike : branches.filter(({ kind }) => kind !== 'null');
    const [only, second] = possible;
    if (only !== undefined && second === undefined) return branches.indexOf(only);
    throw mismatch(place, `a value of one of the types ${namesOf(branches.map(describeType))}`, value);
  }

  /** Records with the same fields are different events, so the first one would be a guess. */
  #refuseGuess(branches: readonly AvroType[], value: Json, best: number, place: Place | undefined): void {
    if (!(value instanceof Map)) return;
    const alike = branches.filter((branch) => branch.kind === 'record' && this.#fit(branch, value) === best);
    if (alike.length < 2) return;
    const forms = alike.map((branch) => `{"${describeType(branch).name}":{...}}`).join(' or ');
    throw mismatch(place, `several types of the union fit, so ${forms}`, value);
  }

  #fit(type: AvroType, value: Json): number {
    this.#step();
    switch (type.kind) {
      case 'array':
      case 'map':
      case 'record':
        return typeof value === 'object' && value !== null ? this.#fitContainer(type, value) : NONE;
      case 'union': {
        const named = namedBranch(type, value);
        const first = named ? this.#fit(named.branch, named.value) : NONE;
        return type.branches.reduce((best, branch) => Math.max(best, this.#fit(branch, value)), first);
      }
      default:
        return this.#fitScalar(type, value);
    }
  }

  #fitScalar(type: ScalarType, value: Json): number {
    if (type.kind === 'enum') {
      this.#step(type.symbols.length);
      return typeof value === 'string' && type.symbols.includes(value) ? EXACT : NONE;
    }
    const { length } = this.#output;
    const fit = writeScalar(this.#output, type, value, this.#form);
    this.#output.length = length;
    return typeof fit === 'string' ? NONE : fit;
  }

  #fitContainer(type: Extract<AvroType, { kind: 'array' | 'map' | 'record' }>, value: Json): number {
    const known = this.#fits.get(value)?.get(type);
    if (known !== undefined) return known;
    let fit = NONE;
    if (type.kind === 'array') {
      if (Array.isArray(value)) fit = this.#worst(value, () => type.items);
    } else if (value instanceof Map) {
      if (type.kind === 'map') fit = this.#worst([...value.values()], () => type.values);
      else fit = this.#fitRecord(type, value);
    }
    const fits = this.#fits.get(value) ?? new Map<AvroType, number>();
    this.#fits.set(value, fits.set(type, fit));
    return fit;
  }

  #fitRecord({ fields }: RecordType, value: ReadonlyMap<string, Json>): number {
    this.#step(fields.length);
    const present = fields.filter(({ name }) => value.has(name));
    const isComplete = present.length === fields.length;
    const canBeFilled = fields.every((field) => field.default !== undefined || value.has(field.name));
    if (present.length < value.size || !canBeFilled) return NONE;
    const members = present.map(({ name }) => value.get(name) ?? null);
    return Math.min(
      isComplete ? EXACT : ROUGH,
      this.#worst(members, (index) => present[index]?.type),
    );
  }

  #worst(items: readonly Json[], typeAt: (index: number) => AvroType | undefined): number {
    let worst = EXACT;
    for (const [index, item] of items.entries()) {
      const type = typeAt(index);
      worst = type ? Math.min(worst, this.#fit(type, item)) : NONE;
      if (worst === NONE) break;
    }
    return worst;
  }
}

/** Reads `{"int":1}`, the value of a union in Avro's JSON encoding. A name may lack its namespace when only one type has it. */
function namedBranch({ branches }: UnionType, value: Json): { branch: AvroType; value: Json } | undefined {
  if (!(value instanceof Map) || value.size !== 1) return undefined;
  const [name, member = null] = [...value][0] ?? [];
  const short = branches.filter((type) => isNamed(type) && type.name.name === name);
  const branch =
    branches.find((type) => describeType(type).name === name) ?? (short.length === 1 ? short[0] : undefined);
  return branch && { branch, value: member };
}

/** Strips the union branch indexes from a part of the original value. */
function withoutBranches(type: AvroType, example: Json): Json {
  if (Array.isArray(example)) {
    if (type.kind === 'array') return example.map((item) => withoutBranches(type.items, item));
    const [index, value = null] = example;
    const branch = type.kind === 'union' && index instanceof JsonNumber ? type.branches[Number(index.text)] : undefined;
    return branch ? withoutBranches(branch, value) : value;
  }
  if (!(example instanceof Map)) return example;
  return new Map(
    [...example].map(([name, member], index) => {
      const memberType =
        type.kind === 'map' ? type.values : type.kind === 'record' ? type.fields[index]?.type : undefined;
      return [name, memberType ? withoutBranches(memberType, member) : member];
    }),
  );
}

/** True for a type that takes each character of a string as one byte. */
function isRawBytes(type: AvroType | undefined): boolean {
  if (type?.kind !== 'bytes' && type?.kind !== 'fixed') return false;
  const logicalName = logicalTypeOf(type)?.name;
  return logicalName !== 'uuid' && logicalName !== 'duration';
}

function memberOf(example: Json | undefined, name: string): Json | undefined {
  return example instanceof Map ? example.get(name) : undefined;
}

function shapeOf(value: Json): string {
  return Array.isArray(value) ? 'array' : value instanceof Map ? 'map' : typeof value;
}

function describeType(type: AvroType): { name: string } {
  return { name: 'fullName' in type ? type.fullName : type.kind };
}

function namesOf(items: readonly { readonly name: string }[]): string {
  return items.map(({ name }) => name).join(', ');
}
