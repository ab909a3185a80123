/** Matches the types of one schema with the union branches of another. */
import { isPromotion } from './compatibility.ts';
import { type AvroType, fullNameOf, isNamed, type UnionType } from './types.ts';

/** For unions of a registered schema, the type that the producer's own schema has in their place. */
export type DeclaredTypes = ReadonlyMap<UnionType, AvroType>;

export function alternativesOf(type: AvroType): readonly AvroType[] {
  return type.kind === 'union' ? type.branches : [type];
}

/** A named type matches by its full name, an alias, or a unique short name. Others match by kind, or else by promotion. */
export function matchingBranch(branches: readonly AvroType[], type: AvroType): AvroType | undefined {
  const sameKind = branches.filter(({ kind }) => kind === type.kind);
  if (!isNamed(type)) return sameKind[0] ?? branches.find((branch) => isPromotion(branch, type));
  const named = sameKind.filter(isNamed);
  const sameShortName = named.filter(({ name }) => name.name === type.name.name);
  return (
    named.find(({ fullName }) => fullName === type.fullName) ??
    named.find(({ aliases }) => aliases.map(fullNameOf).includes(type.fullName)) ??
    (sameShortName.length === 1 ? sameShortName[0] : undefined)
  );
}

export function declaredTypesOf(registeredRoot: AvroType, declaredRoot: AvroType): DeclaredTypes {
  // The loop also visits the pairs that it adds, each once.
  const pairs = new Map([[registeredRoot, declaredRoot]]);
  const unions = new Map<UnionType, AvroType>();
  for (const [registered, declared] of pairs) {
    if (registered.kind === 'union') unions.set(registered, declared);
    for (const type of alternativesOf(declared)) {
      const match = matchingBranch(alternativesOf(registered), type);
      if (match?.kind === 'array' && type.kind === 'array') pairs.set(match.items, type.items);
      if (match?.kind === 'map' && type.kind === 'map') pairs.set(match.values, type.values);
      if (match?.kind !== 'record' || type.kind !== 'record') continue;
      const fieldTypes = new Map(type.fields.map((field) => [field.name, field.type]));
      for (const field of match.fields) {
        const fieldType = fieldTypes.get(field.name);
        if (fieldType !== undefined) pairs.set(field.type, fieldType);
      }
    }
  }
  return unions;
}
