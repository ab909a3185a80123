import { getOrInsert } from '../../base/get-or-insert.ts';
import { type Acl, AclPattern } from '../../protocol/acls.ts';

export const WILDCARD = '*';

/** The ACLs of one type of resource. */
class Section {
  readonly all: Acl[] = [];
  readonly literal = new Map<string, Acl[]>();
  readonly prefixed = new Map<string, Acl[]>();
  /** The lengths of the prefixes, so that a lookup tries only those. */
  readonly prefixLengths = new Set<number>();
}

/** Finds the ACLs of a resource without looking at those of other resources. */
export class AclIndex {
  readonly #sections = new Map<number, Section>();

  constructor(acls: Iterable<Acl>) {
    for (const acl of acls) {
      const section = getOrInsert(this.#sections, acl.resourceType, () => new Section());
      const isPrefixed = acl.patternType === AclPattern.PREFIXED;
      section.all.push(acl);
      getOrInsert(isPrefixed ? section.prefixed : section.literal, acl.resourceName, () => []).push(acl);
      if (isPrefixed) section.prefixLengths.add(acl.resourceName.length);
    }
  }

  ofType(resourceType: number): readonly Acl[] {
    return this.#sections.get(resourceType)?.all ?? [];
  }

  /** The ACLs that name a resource: literally, by a prefix, or by the wildcard. */
  ofResource(resourceType: number, name: string): Acl[] {
    const section = this.#sections.get(resourceType);
    if (section === undefined) return [];
    const prefixes = [...section.prefixLengths].filter((length) => length <= name.length);
    return [
      section.literal.get(name),
      section.literal.get(WILDCARD),
      ...prefixes.map((length) => section.prefixed.get(name.slice(0, length))),
    ].flatMap((acls) => acls ?? []);
  }
}
