import { InvalidSchemaError, type Strictness, withErrorNode } from '../../types.ts';
import { DefaultValueValidator } from './defaults.ts';
import type { NamedType } from './types.ts';

/**
 * Java accepts all Unicode letters and digits in the Basic Multilingual Plane. Avro's specification allows only ASCII.
 */
const ILLEGAL: Readonly<Record<Strictness, { readonly first: RegExp; readonly any: RegExp }>> = {
  default: { first: /^[^\p{L}_]/u, any: /[^\p{L}\p{Nd}_]|[\u{10000}-\u{10ffff}]/u },
  strict: { first: /^[^A-Za-z_]/, any: /[^A-Za-z0-9_]/ },
};

/** Checks the names of a new schema; when it is strict, also its namespaces and defaults. Throws {@link InvalidSchemaError}. */
export function validateTypes(types: readonly NamedType[], strictness: Strictness): void {
  const illegal = ILLEGAL[strictness];
  const checkName = (name: string): void => {
    if (name === '') throw new InvalidSchemaError('Empty name');
    if (illegal.first.test(name)) throw new InvalidSchemaError(`Illegal initial character: ${name}`);
    if (illegal.any.test(name)) throw new InvalidSchemaError(`Illegal character in: ${name}`);
  };
  const namespaces = new Set<string>();
  const defaults = new DefaultValueValidator();
  for (const type of types) {
    withErrorNode(type, () => checkName(type.name.name));
    if (strictness === 'strict') for (const alias of type.aliases) checkName(alias.name);
    namespaces.add(type.name.namespace);
    if (type.kind === 'enum') withErrorNode(type, () => type.symbols.forEach(checkName));
    for (const field of type.kind === 'record' ? type.fields : []) {
      withErrorNode(field, () => checkName(field.name));
      if (strictness === 'strict') defaults.check(field);
    }
  }
  if (strictness !== 'strict') return;
  for (const namespace of namespaces) if (namespace !== '') namespace.split('.').forEach(checkName);
}
