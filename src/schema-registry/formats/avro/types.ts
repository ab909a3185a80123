import type { LosslessJson } from '../../../common/base/text/json-values.ts';

/** The types of a parsed Avro schema. A named type is one object, wherever the schema uses its name. */

export const PRIMITIVES = ['null', 'boolean', 'int', 'long', 'float', 'double', 'bytes', 'string'] as const;
export type Primitive = (typeof PRIMITIVES)[number];

/** Custom attributes, including those of logical types. */
export type AvroProperties = ReadonlyMap<string, LosslessJson>;

interface PrimitiveType {
  readonly kind: Primitive;
  readonly properties: AvroProperties;
}

interface ArrayType {
  readonly kind: 'array';
  items: AvroType;
  readonly properties: AvroProperties;
}

interface MapType {
  readonly kind: 'map';
  values: AvroType;
  readonly properties: AvroProperties;
}

export interface UnionType {
  readonly kind: 'union';
  readonly branches: AvroType[];
}

/** A name with its namespace. The namespace is "" for names without one. */
export interface AvroName {
  readonly name: string;
  readonly namespace: string;
}

interface Named {
  readonly name: AvroName;
  readonly fullName: string;
  readonly doc: string | undefined;
  readonly aliases: readonly AvroName[];
  readonly properties: AvroProperties;
}

export interface RecordType extends Named {
  readonly kind: 'record';
  readonly isError: boolean;
  readonly fields: readonly AvroField[];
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

export interface AvroField {
  readonly name: string;
  type: AvroType;
  readonly doc: string | undefined;
  /** Is undefined without a default, and null for the default `null`. */
  readonly default: LosslessJson | undefined;
  readonly order: 'ascending' | 'descending' | 'ignore';
  readonly aliases: readonly string[];
  readonly properties: AvroProperties;
}

export function isNamed(type: AvroType): type is NamedType {
  return type.kind === 'record' || type.kind === 'enum' || type.kind === 'fixed';
}

export function fullNameOf({ name, namespace }: AvroName): string {
  return namespace === '' ? name : `${namespace}.${name}`;
}

/** The name of a type in a union. */
export function typeNameOf(type: AvroType): string {
  return isNamed(type) ? type.fullName : type.kind;
}
