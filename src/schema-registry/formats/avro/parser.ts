import { JsonNumber, type LosslessJson, type LosslessJsonObject } from '../../../common/base/text/json-values.ts';
import type { SteppedTask } from '../../time-slicer.ts';
import { InvalidSchemaError, withErrorNode } from '../../types.ts';
import { parseSchemaJson } from '../json-text.ts';
import { printAvroJson, printIdentity } from './printer.ts';
import {
  type AvroField,
  type AvroName,
  type AvroProperties,
  type AvroType,
  fullNameOf,
  type NamedType,
  PRIMITIVES,
  type Primitive,
  type UnionType,
} from './types.ts';

const SCHEMA_ATTRIBUTES = [
  'doc',
  'fields',
  'items',
  'name',
  'namespace',
  'size',
  'symbols',
  'values',
  'type',
  'aliases',
];
const ENUM_ATTRIBUTES = [...SCHEMA_ATTRIBUTES, 'default'];
const FIELD_ATTRIBUTES = ['default', 'doc', 'name', 'order', 'type', 'aliases'];

const ORDERS = ['ascending', 'descending', 'ignore'] as const;
/** A namespace is repeated in the full name of every type within it. */
const MAX_NAMESPACE_LENGTH = 1000;
const MAX_FIXED_SIZE = 2 ** 31 - 1;

/** Receives a type: immediately, or for a forward reference once it is resolved. */
type Assign = (type: AvroType) => void;

/** The placeholder for a forward reference. */
const UNRESOLVED: AvroType = { kind: 'null', properties: new Map() };

/** A name that no schema defines. `invalidNode` is the JSON object or array that contains the reference. */
export class UndefinedTypeError extends InvalidSchemaError {
  readonly fullName: string;
  readonly writtenName: string;

  constructor(fullName: string, writtenName: string, invalidNode: object | undefined) {
    super(`The type ${fullName} is used, but not defined`, invalidNode);
    this.fullName = fullName;
    this.writtenName = writtenName;
  }
}

/**
 * Parses schemas by the rules of Apache Avro's Java library 1.12. Names and defaults are validated separately, because
 * registries hold schemas that break those rules. Later schemas can use the names of earlier ones. Throws
 * {@link InvalidSchemaError}.
 */
export class AvroParser {
  readonly #types = new Map<string, NamedType>();
  readonly #forwardReferences: { fullName: string; name: string; container: object | undefined; assign: Assign }[] = [];
  readonly #redefinitions: NamedType[] = [];
  readonly #unions: UnionType[] = [];
  /** The named types that the last schema defines. */
  #defined: NamedType[] = [];
  /** The innermost JSON object or array that is being read. */
  #container: object | undefined;
  readonly #onDeclaration: ((declaration: object, json: object) => void) | undefined;

  /** @param onDeclaration receives each named type, field and union, with the JSON that it was made from */
  constructor(onDeclaration?: (declaration: object, json: object) => void) {
    this.#onDeclaration = onDeclaration;
  }

  *parse(text: string): SteppedTask<AvroType> {
    const json = parseSchemaJson(text, { comments: true });
    yield;
    const root = this.parseTogether(json, []);
    yield;
    return root;
  }

  /** Reads a schema and others that define its names. Each of them can use the names of all. */
  parseTogether(json: LosslessJson, others: readonly LosslessJson[]): AvroType {
    this.#defined = [];
    let root = UNRESOLVED;
    this.#parse(json, '', (type) => {
      root = type;
    });
    for (const other of others) this.#parse(other, '', () => {});
    for (const { fullName, name, container, assign } of this.#forwardReferences.splice(0)) {
      const type = this.#types.get(fullName) ?? (others.length > 0 ? this.#types.get(name) : undefined);
      if (type === undefined) throw new UndefinedTypeError(fullName, name, container);
      assign(type);
    }
    for (const union of this.#unions.splice(0)) withErrorNode(union, () => checkUnion(union));
    for (const type of this.#redefinitions.splice(0)) {
      const first = this.#types.get(type.fullName);
      if (first !== undefined && printIdentity(first) !== printIdentity(type)) {
        throw new InvalidSchemaError(`Can't redefine: ${type.fullName}`, type);
      }
    }
    return root;
  }

  #withContainer<T>(container: object, read: () => T): T {
    const outer = this.#container;
    this.#container = container;
    const result = withErrorNode(container, read);
    this.#container = outer;
    return result;
  }

  get defined(): readonly NamedType[] {
    return this.#defined;
  }

  #parse(json: LosslessJson, namespace: string, assign: Assign): void {
    if (typeof json === 'string') {
      this.#resolveName(json, namespace, assign);
    } else if (Array.isArray(json)) {
      const union: UnionType = { kind: 'union', branches: json.map(() => UNRESOLVED) };
      json.forEach((branch, index) => {
        this.#withContainer(json, () =>
          this.#parse(branch, namespace, (type) => {
            union.branches[index] = type;
          }),
        );
      });
      this.#onDeclaration?.(union, json);
      this.#unions.push(union);
      assign(union);
    } else if (json instanceof Map) {
      this.#withContainer(json, () => this.#parseObject(json, namespace, assign));
    } else {
      throw new InvalidSchemaError(`A schema is a name, an object or an array, not ${printAvroJson(json)}`);
    }
  }

  #resolveName(name: string, namespace: string, assign: Assign): void {
    if (isPrimitive(name)) {
      assign({ kind: name, properties: new Map() });
      return;
    }
    const fullName = name.includes('.') ? name : fullNameOf({ name, namespace });
    const type = this.#types.get(fullName) ?? this.#types.get(name);
    if (type === undefined) this.#forwardReferences.push({ fullName, name, container: this.#container, assign });
    else assign(type);
  }

  #parseObject(json: LosslessJsonObject, namespace: string, assign: Assign): void {
    const kind = requiredString(json, 'type', 'No type');
    const properties = propertiesOf(json, kind === 'enum' ? ENUM_ATTRIBUTES : SCHEMA_ATTRIBUTES);
    if (isPrimitive(kind)) {
      assign({ kind, properties });
    } else if (kind === 'array') {
      const array: AvroType = { kind, items: UNRESOLVED, properties };
      this.#parse(required(json, 'items', 'Array has no items type'), namespace, (type) => {
        array.items = type;
      });
      assign(array);
    } else if (kind === 'map') {
      const map: AvroType = { kind, values: UNRESOLVED, properties };
      this.#parse(required(json, 'values', 'Map has no values type'), namespace, (type) => {
        map.values = type;
      });
      assign(map);
    } else if (kind === 'record' || kind === 'error' || kind === 'enum' || kind === 'fixed') {
      const type = this.#parseNamed(json, kind, namespace, properties);
      this.#defined.push(type);
      this.#onDeclaration?.(type, json);
      if (this.#types.has(type.fullName)) this.#redefinitions.push(type);
      else this.#types.set(type.fullName, type);
      assign(type);
    } else {
      this.#resolveName(kind, namespace, assign);
    }
  }

  #parseNamed(
    json: LosslessJsonObject,
    kind: 'record' | 'error' | 'enum' | 'fixed',
    namespace: string,
    properties: AvroProperties,
  ): NamedType {
    const name = parseName(
      requiredString(json, 'name', 'No name in schema'),
      optionalString(json, 'namespace') ?? namespace,
    );
    if (name.namespace.length > MAX_NAMESPACE_LENGTH)
      throw new InvalidSchemaError(`The namespace of ${name.name} has more than ${MAX_NAMESPACE_LENGTH} characters`);
    const fullName = fullNameOf(name);
    if (isPrimitive(fullName)) throw new InvalidSchemaError(`Schemas may not be named after primitives: ${fullName}`);
    const aliases = aliasesOf(json).map((alias) => parseName(alias, name.namespace));
    const named = { name, fullName, doc: optionalString(json, 'doc'), aliases, properties };
    if (kind === 'fixed') return { ...named, kind, size: sizeOf(json) };
    if (kind === 'enum') return { ...named, kind, ...symbolsOf(json) };
    const fieldsJson = json.get('fields');
    if (!Array.isArray(fieldsJson)) throw new InvalidSchemaError(`Record has no fields: ${printAvroJson(json)}`);
    const fields = fieldsJson.map((field) =>
      this.#withContainer(field instanceof Map ? field : fieldsJson, () => this.#parseField(field, name.namespace)),
    );
    const duplicate = findDuplicate(fields.map((field) => field.name));
    if (duplicate !== undefined)
      throw new InvalidSchemaError(
        `Duplicate field ${duplicate} in record ${fullName}`,
        fields.filter((field) => field.name === duplicate)[1],
      );
    return { ...named, kind: 'record', isError: kind === 'error', fields };
  }

  #parseField(json: LosslessJson, namespace: string): AvroField {
    if (!(json instanceof Map)) throw new InvalidSchemaError(`A field must be an object, not ${printAvroJson(json)}`);
    const name = requiredString(json, 'name', 'No field name');
    const typeJson = required(json, 'type', 'No field type');
    const orderJson = json.get('order');
    const order = orderJson === undefined ? 'ascending' : ORDERS.find((one) => one === String(orderJson).toLowerCase());
    if (order === undefined) {
      throw new InvalidSchemaError(`The order of field ${name} must be ${ORDERS.join(', ')}: ${printAvroJson(json)}`);
    }
    const field: AvroField = {
      name,
      type: UNRESOLVED,
      doc: optionalString(json, 'doc'),
      default: defaultOf(json),
      order,
      aliases: aliasesOf(json),
      properties: propertiesOf(json, FIELD_ATTRIBUTES),
    };
    this.#onDeclaration?.(field, json);
    this.#parse(typeJson, namespace, (type) => {
      field.type = type;
    });
    return field;
  }
}

function isPrimitive(name: string): name is Primitive {
  return PRIMITIVES.some((primitive) => primitive === name);
}

/** The default of a field. Numbers can be written as strings, because JSON has no NaN. */
function defaultOf(field: LosslessJsonObject): LosslessJson | undefined {
  const value = field.get('default');
  const type = field.get('type');
  const kind = type instanceof Map ? type.get('type') : type;
  if (typeof value !== 'string' || (kind !== 'double' && kind !== 'float')) return value;
  const number = value.trim() === '' ? Number.NaN : Number(value);
  if (Number.isNaN(number) && value.trim() !== 'NaN') {
    throw new InvalidSchemaError(`Invalid default for field ${printAvroJson(field)}: "${value}" is not a number`);
  }
  return new JsonNumber(Number.isInteger(number) ? `${number}.0` : String(number));
}

function parseName(text: string, defaultNamespace: string): AvroName {
  const dot = text.lastIndexOf('.');
  const name = dot < 0 ? text : text.slice(dot + 1);
  return { name, namespace: dot < 0 ? defaultNamespace : text.slice(0, dot) };
}

function checkUnion(union: UnionType): void {
  if (union.branches.some(({ kind }) => kind === 'union')) {
    throw new InvalidSchemaError('Nested union: a union cannot contain another union');
  }
  const duplicate = findDuplicate(union.branches.map((type) => ('fullName' in type ? type.fullName : type.kind)));
  if (duplicate !== undefined) throw new InvalidSchemaError(`Duplicate in union: ${duplicate}`);
}

function symbolsOf(json: LosslessJsonObject): { symbols: string[]; default: string | undefined } {
  const symbolsJson = json.get('symbols');
  if (!Array.isArray(symbolsJson)) throw new InvalidSchemaError(`Enum has no symbols: ${printAvroJson(json)}`);
  const symbols = symbolsJson.map((symbol) => {
    if (typeof symbol !== 'string')
      throw new InvalidSchemaError(`An enum symbol must be a string: ${printAvroJson(symbol)}`);
    return symbol;
  });
  const duplicate = findDuplicate(symbols);
  if (duplicate !== undefined) throw new InvalidSchemaError(`Duplicate enum symbol: ${duplicate}`);
  const symbol = optionalString(json, 'default');
  if (symbol !== undefined && !symbols.includes(symbol)) {
    throw new InvalidSchemaError(`The Enum Default: ${symbol} is not in the enum symbol set: [${symbols.join(', ')}]`);
  }
  return { symbols, default: symbol };
}

function sizeOf(json: LosslessJsonObject): number {
  const size = json.get('size');
  const bytes = size instanceof JsonNumber && /^\d+$/.test(size.text) ? Number(size.text) : Number.NaN;
  if (!(bytes <= MAX_FIXED_SIZE)) throw new InvalidSchemaError(`Invalid or no size: ${printAvroJson(json)}`);
  return bytes;
}

function propertiesOf(json: LosslessJsonObject, attributes: readonly string[]): AvroProperties {
  return new Map([...json].filter(([name]) => !attributes.includes(name)));
}

function aliasesOf(json: LosslessJsonObject): string[] {
  const aliases = json.has('aliases') ? json.get('aliases') : [];
  if (!Array.isArray(aliases)) throw new InvalidSchemaError(`aliases not an array: ${printAvroJson(json)}`);
  const names = aliases.map((alias) => {
    if (typeof alias !== 'string') throw new InvalidSchemaError(`alias not a string: ${printAvroJson(alias)}`);
    return alias;
  });
  return [...new Set(names)];
}

function required(json: LosslessJsonObject, name: string, problem: string): LosslessJson {
  const value = json.get(name);
  if (value === undefined) throw new InvalidSchemaError(`${problem}: ${printAvroJson(json)}`);
  return value;
}

function requiredString(json: LosslessJsonObject, name: string, problem: string): string {
  const text = optionalString(json, name);
  if (text === undefined) throw new InvalidSchemaError(`${problem}: ${printAvroJson(json)}`);
  return text;
}

function optionalString(json: LosslessJsonObject, name: string): string | undefined {
  const value = json.get(name);
  return typeof value === 'string' ? value : undefined;
}

function findDuplicate(items: readonly string[]): string | undefined {
  const seen = new Set<string>();
  return items.find((item) => seen.size === seen.add(item).size);
}
