/**
 * A schema as the compatibility rules see it: each node restricts values in one way. Several restrictions in one JSON object are
 * parts of an `allOf`.
 */
export type SchemaNode = (
  | { readonly kind: 'any' | 'never' | 'boolean' | 'null' | 'conditional' }
  | StringNode
  | NumberNode
  | ObjectNode
  | ArrayNode
  | CombinedNode
  | ReferenceNode
  | { readonly kind: 'const'; readonly value: string }
  | { readonly kind: 'enum'; readonly values: ReadonlySet<string> }
  | { readonly kind: 'not'; readonly schema: SchemaNode }
) &
  CommonAttributes;

interface CommonAttributes {
  readonly hasDefault?: boolean;
  /** Is true for bytes that Kafka Connect converted; their type in the schema does not matter. */
  readonly isConnectBytes?: boolean;
}

/** Numbers that limit a value, with the names of their keywords, e.g. `maxLength`. */
export type KeywordLimits = Readonly<Record<string, number | undefined>>;

export interface StringNode {
  readonly kind: 'string';
  readonly limits: KeywordLimits;
  readonly pattern: string | undefined;
}

export interface NumberNode {
  readonly kind: 'number';
  readonly isInteger: boolean;
  readonly limits: KeywordLimits;
  readonly multipleOf: number | undefined;
}

/** The rule for properties or items that are not listed. Is undefined when the schema has no rule: all are allowed. */
export type AdditionalRule = boolean | SchemaNode | undefined;

export interface ObjectNode {
  readonly kind: 'object';
  readonly properties: ReadonlyMap<string, SchemaNode>;
  readonly required: ReadonlySet<string>;
  readonly patternProperties: ReadonlyMap<string, SchemaNode>;
  readonly propertyDependencies: ReadonlyMap<string, ReadonlySet<string>>;
  readonly schemaDependencies: ReadonlyMap<string, SchemaNode>;
  readonly additional: AdditionalRule;
  readonly unevaluated: AdditionalRule;
  readonly limits: KeywordLimits;
}

export interface ArrayNode {
  readonly kind: 'array';
  /** The schema of all items, or of each of the first items. */
  readonly items: SchemaNode | undefined;
  readonly prefixItems: readonly SchemaNode[];
  readonly additional: AdditionalRule;
  readonly unevaluated: AdditionalRule;
  readonly isUnique: boolean;
  readonly limits: KeywordLimits;
}

type Criterion = 'allOf' | 'anyOf' | 'oneOf';

export interface CombinedNode {
  readonly kind: 'combined';
  readonly criterion: Criterion;
  readonly subschemas: readonly SchemaNode[];
}

export interface ReferenceNode {
  readonly kind: 'reference';
  /** Is filled when all schemas are read, because schemas can refer to each other. */
  readonly target: { schema?: SchemaNode };
}
