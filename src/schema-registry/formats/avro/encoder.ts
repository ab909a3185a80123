import { AS_WRITTEN, JsonNumber, type LosslessJson, printJson } from '../../../common/base/text/json-values.ts';
import { matchEditedItems } from '../item-pairs.ts';
import { parseRecordJson, tryParseJson } from '../json-text.ts';
import { formatJsonPath, type JsonPath, mismatchError, WELL_FORMED_STRING } from '../mismatch.ts';
import { alternativesOf, type DeclaredTypes, matchingBranch } from './branches.ts';
import { decodeWithBranches } from './decoder.ts';
import { logicalTypeOf } from './logical-types.ts';
import { ByteOutput } from './output.ts';
import { EXACT_MATCH, INEXACT_MATCH, type JsonEncoding, NO_MATCH, type ScalarType, writeScalar } from './scalars.ts';
import { type AvroField, type AvroType, isNamed, type RecordType, typeNameOf, type UnionType } from './types.ts';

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
  original?: Buffer,
  isAvroJson: boolean | 'unchecked' = false,
  declaredTypes?: DeclaredTypes,
): Buffer {
  const value = parseRecordJson(text);
  return new Encoder(isAvroJson === true ? 'avro' : isAvroJson || 'any', declaredTypes).encode(
    type,
    value,
    original && branchesOf(type, original),
  );
}

export function encodeDefault(field: AvroField): Buffer {
  if (field.default === undefined) throw new Error(`the field ${field.name} has no default`);
  return new Encoder('default').encode(field.type, field.default, undefined);
}

/** Decodes the original payload, with each union value as `[branchIndex, value]`. */
function branchesOf(type: AvroType, original: Buffer): LosslessJson | undefined {
  try {
    return tryParseJson(decodeWithBranches(type, original));
  } catch {
    // The payload being replaced may not match the schema.
    return undefined;
  }
}

interface BranchValue {
  readonly branch: AvroType;
  readonly value: LosslessJson;
}

class Encoder {
  readonly #output = new ByteOutput();
  /** Match scores of objects and arrays, which would otherwise be recomputed for each enclosing union. */
  readonly #scoreCache = new Map<LosslessJson, Map<AvroType, number>>();
  #stepsLeft = MAX_STEPS;
  #encoding: JsonEncoding;
  readonly #declaredTypes: DeclaredTypes | undefined;

  constructor(encoding: JsonEncoding, declaredTypes?: DeclaredTypes) {
    this.#declaredTypes = declaredTypes;
    this.#encoding = encoding;
  }

  encode(type: AvroType, value: LosslessJson, original: LosslessJson | undefined): Buffer {
    this.#write(type, value, original, undefined, 0);
    return this.#output.finish();
  }

  #spendSteps(count = 1): void {
    this.#stepsLeft -= count;
    if (this.#stepsLeft < 0) throw new Error('The value is too large for the unions and defaults of its schema');
  }

  #write(
    type: AvroType,
    value: LosslessJson,
    original: LosslessJson | undefined,
    path: JsonPath | undefined,
    depth: number,
  ): void {
    this.#spendSteps();
    if (depth > MAX_DEPTH) throw new Error(`The value is nested more than ${MAX_DEPTH} levels deep`);
    switch (type.kind) {
      case 'array': {
        if (!Array.isArray(value)) throw mismatchError(path, 'an array', value);
        const originalItems = Array.isArray(original) ? this.#matchOriginalItems(type.items, value, original) : [];
        this.#writeBlock(value, (item, name) => {
          this.#write(type.items, item, originalItems[name], { parent: path, name }, depth + 1);
        });
        return;
      }
      case 'map': {
        if (!(value instanceof Map)) throw mismatchError(path, 'an object', value);
        this.#writeBlock([...value], ([name, item]) => {
          if (!name.isWellFormed()) throw mismatchError(path, WELL_FORMED_STRING, name);
          this.#output.text(name);
          this.#write(type.values, item, memberOf(original, name), { parent: path, name }, depth + 1);
        });
        return;
      }
      case 'record':
        this.#writeRecord(type, value, original, path, depth);
        return;
      case 'union':
        this.#writeUnion(type, value, original, path, depth);
        return;
      default: {
        const score = writeScalar(this.#output, type, value, this.#encoding);
        if (typeof score === 'string') throw mismatchError(path, score, value);
      }
    }
  }

  /**
   * An edit may move, add or remove items. A new scalar takes its neighbor's union branch; a new record must identify
   * its own.
   */
  #matchOriginalItems(
    type: AvroType,
    items: readonly LosslessJson[],
    originalItems: readonly LosslessJson[],
  ): (LosslessJson | undefined)[] {
    const print = (item: LosslessJson): string => {
      const text = printJson(item, AS_WRITTEN);
      this.#spendSteps(text.length >> 4);
      return text;
    };
    const originalTexts = originalItems.map((item) => ({
      displayText: print(withoutBranches(type, item)),
      fullText: print(item),
    }));
    return matchEditedItems(items.map(print), originalTexts).map((paired, index) => {
      if (paired !== undefined) return originalItems[paired];
      const item = items[index];
      return item instanceof Map || Array.isArray(item) ? undefined : (originalItems[index] ?? originalItems.at(-1));
    });
  }

  #writeUnion(
    type: UnionType,
    value: LosslessJson,
    original: LosslessJson | undefined,
    path: JsonPath | undefined,
    depth: number,
  ): void {
    const [originalIndex, originalValue] = Array.isArray(original) ? original : [];
    const preferred = originalIndex instanceof JsonNumber ? Number(originalIndex.text) : -1;
    const encoding = this.#encoding;
    let named =
      encoding === 'default' ? undefined : (this.#declaredBranch(type, value, path) ?? namedBranch(type, value));
    if (named !== undefined && encoding === 'any') {
      // The object can also be a map or record with one member of that name.
      const matchesUnwrapped = type.branches.map((branch) => this.#score(branch, value) > NO_MATCH);
      if (
        matchesUnwrapped[preferred] ||
        (matchesUnwrapped.includes(true) && this.#score(named.branch, named.value) === NO_MATCH)
      )
        named = undefined;
    }
    const index = named ? type.branches.indexOf(named.branch) : this.#chooseBranch(type, value, preferred, path);
    const branch = type.branches[index];
    this.#output.long(BigInt(index));
    if (encoding === 'any' && (named?.branch.kind === 'bytes' || named?.branch.kind === 'fixed'))
      this.#encoding = 'avro';
    const content = named ? named.value : value;
    if (branch) this.#write(branch, content, index === preferred ? originalValue : undefined, path, depth + 1);
    this.#encoding = encoding;
  }

  /** The branch that the producer's own schema selects. A declared record is never stored as another, unless the value names that. */
  #declaredBranch(type: UnionType, value: LosslessJson, path: JsonPath | undefined): BranchValue | undefined {
    const declared = this.#declaredTypes?.get(type);
    if (declared === undefined) return undefined;
    const named = namedBranch(type, value);
    if (named !== undefined && declared.kind === 'union') return named;
    const branches = alternativesOf(declared).flatMap((one) => matchingBranch(type.branches, one) ?? []);
    const isMandatory = declared.kind === 'record' && value instanceof Map && named === undefined;
    if (!isMandatory && branches.every((branch) => this.#score(branch, value) === NO_MATCH)) return undefined;
    const branch = branches[branches.length > 1 ? this.#chooseBranch({ kind: 'union', branches }, value, -1, path) : 0];
    if (branch !== undefined) return { branch, value };
    throw new Error(`${typeNameOf(declared)} is not in the registered union of ${namesOf(type.branches)}`);
  }

  #writeBlock<T>(items: readonly T[], write: (item: T, index: number) => void): void {
    if (items.length > 0) this.#output.long(BigInt(items.length));
    items.forEach(write);
    this.#output.long(0n);
  }

  #writeRecord(
    type: RecordType,
    value: LosslessJson,
    original: LosslessJson | undefined,
    path: JsonPath | undefined,
    depth: number,
  ): void {
    if (!(value instanceof Map)) throw mismatchError(path, 'an object', value);
    this.#spendSteps(type.fields.length);
    if (type.fields.filter(({ name }) => value.has(name)).length < value.size) {
      const names = new Set(type.fields.map(({ name }) => name));
      const [name = ''] = [...value].find(([key]) => !names.has(key)) ?? [];
      const known = names.size === 0 ? 'no fields' : `only: ${[...names].join(', ')}`;
      throw new Error(`${formatJsonPath({ parent: path, name })}: unknown field; ${type.fullName} has ${known}`);
    }
    for (const { name, type: fieldType, default: defaultValue } of type.fields) {
      const member = value.get(name);
      const fieldPath = { parent: path, name };
      if (member !== undefined) {
        this.#write(fieldType, member, memberOf(original, name), fieldPath, depth + 1);
        continue;
      }
      if (defaultValue === undefined) throw mismatchError(fieldPath, 'a value', undefined);
      const encoding = this.#encoding;
      this.#encoding = 'default';
      this.#write(fieldType, defaultValue, undefined, fieldPath, depth + 1);
      this.#encoding = encoding;
    }
  }

  #chooseBranch({ branches }: UnionType, value: LosslessJson, preferred: number, path: JsonPath | undefined): number {
    const preferredBranch = branches[preferred];
    let best = preferredBranch ? this.#score(preferredBranch, value) : NO_MATCH;
    let found = preferred;
    for (const [index, branch] of branches.entries()) {
      if (best === EXACT_MATCH) break;
      const score = this.#score(branch, value);
      if (score > best) [best, found] = [score, index];
    }
    if (best > NO_MATCH) {
      if (found === preferred || this.#encoding === 'default') return found;
      this.#rejectAmbiguousRecord(branches, value, best, path);
      if (!isRawBytes(branches[found])) return found;
      const text = branches.findIndex(
        (branch) => branch.kind === 'string' && this.#score(branch, value) === EXACT_MATCH,
      );
      return text < 0 ? found : text;
    }
    // With a single candidate branch, that branch's error is more specific.
    const candidates = branches.filter(
      ({ kind }) => kind === shapeOf(value) || (kind === 'record' && value instanceof Map),
    );
    const possible = candidates.length > 0 ? candidates : branches.filter(({ kind }) => kind !== 'null');
    const [only, second] = possible;
    if (only !== undefined && second === undefined) return branches.indexOf(only);
    throw mismatchError(path, `a value of one of the types ${namesOf(branches)}`, value);
  }

  /** Record types with identical fields may mean different things, so the value must name its branch. */
  #rejectAmbiguousRecord(
    branches: readonly AvroType[],
    value: LosslessJson,
    best: number,
    path: JsonPath | undefined,
  ): void {
    if (!(value instanceof Map)) return;
    const candidates = branches.filter((branch) => branch.kind === 'record' && this.#score(branch, value) === best);
    if (candidates.length < 2) return;
    const forms = candidates.map((branch) => `{"${typeNameOf(branch)}":{...}}`).join(' or ');
    throw mismatchError(path, `several types of the union fit, so ${forms}`, value);
  }

  #score(type: AvroType, value: LosslessJson): number {
    this.#spendSteps();
    switch (type.kind) {
      case 'array':
      case 'map':
      case 'record':
        return typeof value === 'object' && value !== null ? this.#scoreContainer(type, value) : NO_MATCH;
      case 'union': {
        const named = namedBranch(type, value);
        const first = named ? this.#score(named.branch, named.value) : NO_MATCH;
        return type.branches.reduce((best, branch) => Math.max(best, this.#score(branch, value)), first);
      }
      default:
        return this.#scoreScalar(type, value);
    }
  }

  #scoreScalar(type: ScalarType, value: LosslessJson): number {
    if (type.kind === 'enum') {
      this.#spendSteps(type.symbols.length);
      return typeof value === 'string' && type.symbols.includes(value) ? EXACT_MATCH : NO_MATCH;
    }
    const { length } = this.#output;
    const score = writeScalar(this.#output, type, value, this.#encoding);
    this.#output.length = length;
    return typeof score === 'string' ? NO_MATCH : score;
  }

  #scoreContainer(type: Extract<AvroType, { kind: 'array' | 'map' | 'record' }>, value: LosslessJson): number {
    const cached = this.#scoreCache.get(value)?.get(type);
    if (cached !== undefined) return cached;
    let score = NO_MATCH;
    if (type.kind === 'array') {
      if (Array.isArray(value)) score = this.#minScore(value, () => type.items);
    } else if (value instanceof Map) {
      if (type.kind === 'map') score = this.#minScore([...value.values()], () => type.values);
      else score = this.#scoreRecord(type, value);
    }
    const scores = this.#scoreCache.get(value) ?? new Map<AvroType, number>();
    this.#scoreCache.set(value, scores.set(type, score));
    return score;
  }

  #scoreRecord({ fields }: RecordType, value: ReadonlyMap<string, LosslessJson>): number {
    this.#spendSteps(fields.length);
    const present = fields.filter(({ name }) => value.has(name));
    const isComplete = present.length === fields.length;
    const canBeFilled = fields.every((field) => field.default !== undefined || value.has(field.name));
    if (present.length < value.size || !canBeFilled) return NO_MATCH;
    const members = present.map(({ name }) => value.get(name) ?? null);
    return Math.min(
      isComplete ? EXACT_MATCH : INEXACT_MATCH,
      this.#minScore(members, (index) => present[index]?.type),
    );
  }

  #minScore(items: readonly LosslessJson[], typeAt: (index: number) => AvroType | undefined): number {
    let worst = EXACT_MATCH;
    for (const [index, item] of items.entries()) {
      const type = typeAt(index);
      worst = type ? Math.min(worst, this.#score(type, item)) : NO_MATCH;
      if (worst === NO_MATCH) break;
    }
    return worst;
  }
}

/** Reads `{"int":1}`, the value of a union in Avro's JSON encoding. A name may lack its namespace when only one type has it. */
function namedBranch({ branches }: UnionType, value: LosslessJson): BranchValue | undefined {
  if (!(value instanceof Map) || value.size !== 1) return undefined;
  const [name, member = null] = [...value][0] ?? [];
  const short = branches.filter((type) => isNamed(type) && type.name.name === name);
  const branch = branches.find((type) => typeNameOf(type) === name) ?? (short.length === 1 ? short[0] : undefined);
  return branch && { branch, value: member };
}

/** Strips the union branch indexes from a part of the original value. */
function withoutBranches(type: AvroType, original: LosslessJson): LosslessJson {
  if (Array.isArray(original)) {
    if (type.kind === 'array') return original.map((item) => withoutBranches(type.items, item));
    const [index, value = null] = original;
    const branch = type.kind === 'union' && index instanceof JsonNumber ? type.branches[Number(index.text)] : undefined;
    return branch ? withoutBranches(branch, value) : value;
  }
  if (!(original instanceof Map)) return original;
  return new Map(
    [...original].map(([name, member], index) => {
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

function memberOf(original: LosslessJson | undefined, name: string): LosslessJson | undefined {
  return original instanceof Map ? original.get(name) : undefined;
}

function shapeOf(value: LosslessJson): string {
  return Array.isArray(value) ? 'array' : value instanceof Map ? 'map' : typeof value;
}

function namesOf(types: readonly AvroType[]): string {
  return types.map(typeNameOf).join(', ');
}
