import type { Json } from '../../../common/base/text/json-values.ts';

/** The types of a parsed Avro schema. A named type is one object, wherever the schema uses its name. */

export const PRIMITIVES = ['null', 'boolean', 'int', 'long', 'float', 'double', 'bytes', 'string'] as const;
export type Primitive = (typeof PRIMITIVES)[number];

/** The attributes that Avro does not know; logical types are among them. */
export type Properties = ReadonlyMap<string, Json>;

interface PrimitiveType {
  readonly kind: Primitive;
  readonly properties: Properties;
}

interface ArrayType {
  readonly kind: 'array';
  items: AvroType;
  readonly properties: Properties;
}

interface MapType {
  readonly kind: 'map';
  values: AvroType;
  readonly properties: Properties;
}

export interface UnionType {
  readonly kind: 'union';
  readonly branches: AvroType[];
}

/** A name with its namespace. The namespace is "" for names without one. */
export interface Name {
  readonly name: string;
  readonly namespace: string;
}

interface Named {
  readonly name: Name;
  readonly fullName: string;
  readonly doc: string | undefined;
  readonly aliases: readonly Name[];
  readonly properties: Properties;
}

export interface RecordType extends Named {
  readonly kind: 'record';
  readonly isError: boolean;
  readonly fields: readonly Field[];
}

export interface EnumType extends Named {
  readonly kind: 'enum';
  readonly symbols: readonly string[];
  readonly default: string | undefined;
}

interface FixedType extends Named {
  readonly kind: 'fixed';
  readonly size: number;
}

export type NamedType = RecordType | EnumType | FixedType;
export type AvroType = PrimitiveType | ArrayType | MapType | UnionType | NamedType;

export interface Field {
  readonly name: string;
  type: AvroType;
  readonly doc: string | undefined;
  /** Is undefined without a default, and null for the default `null`. */
  readonly default: Json | undefined;
  readonly order: 'ascending' | 'descending' | 'ignore';
  readonly aliases: readonly string[];
  readonly properties: Properties;
}

export function isNamed(type: AvroType): type is NamedType {
  return type.kind === 'record' || type.kind === 'enum' || type.kind === 'fixed';
}

export function fullNameOf({ name, namespace }: Name): string {
  return namespace === '' ? name : `${namespace}.${name}`;
}
