import { getOrInsert } from '../../base/get-or-insert.ts';
import { type Acl, type AclFilter, AclPattern, keyOfAcl } from '../../protocol/acls.ts';

export const WILDCARD = '*';

const { ANY, MATCH, PREFIXED } = AclPattern;
const NONE: ReadonlySet<never> = new Set();

/** ACLs, grouped by one value of each. */
class Grouping<Key, Entry> {
  readonly groups = new Map<Key, Set<Entry>>();
  readonly #keyOf: (acl: Entry) => Key;

  constructor(keyOf: (acl: Entry) => Key) {
    this.#keyOf = keyOf;
  }

  get(key: Key): ReadonlySet<Entry> {
    return this.groups.get(key) ?? NONE;
  }

  add(acl: Entry): void {
    getOrInsert(this.groups, this.#keyOf(acl), () => new Set()).add(acl);
  }

  delete(acl: Entry): void {
    const key = this.#keyOf(acl);
    const group = this.groups.get(key);
    if (group?.delete(acl) && group.size === 0) this.groups.delete(key);
  }
}

/** Finds the ACLs of a resource, a principal or a filter without looking at all others. A change takes constant time. */
export class AclIndex<Entry extends Acl = Acl> {
  readonly #all = new Set<Entry>();
  readonly #byKey = new Grouping<string, Entry>(keyOfAcl);
  readonly #byName = new Grouping((acl: Entry) => acl.resourceName);
  readonly #byPrincipal = new Grouping((acl: Entry) => acl.principal);
  readonly #byHost = new Grouping((acl: Entry) => acl.host);
  /** A lookup tries only prefixes of these lengths. */
  readonly #byPrefixLength = new Grouping((acl: Entry) => (acl.patternType === PREFIXED ? acl.resourceName.length : 0));
  readonly #indexes = [this.#all, this.#byKey, this.#byName, this.#byPrincipal, this.#byHost, this.#byPrefixLength];

  constructor(acls: Iterable<Entry>) {
    for (const acl of acls) this.add(acl);
  }

  add(acl: Entry): void {
    for (const index of this.#indexes) index.add(acl);
  }

  delete(acl: Entry): void {
    for (const index of this.#indexes) index.delete(acl);
  }

  ofPrincipal(principal: string): ReadonlySet<Entry> {
    return this.#byPrincipal.get(principal);
  }

  /** The ACLs that name a resource: literally, by a prefix, or by the wildcard. */
  ofResource(resourceType: number, name: string): Entry[] {
    return select(this.#groupsForName(name), (acl) => acl.resourceType === resourceType && appliesTo(acl, name));
  }

  matching(filter: AclFilter): Entry[] {
    const { resourceType, resourceName: name, patternType, principal, host, operation, permissionType } = filter;
    const hasWildcard = [resourceType, patternType, operation, permissionType].includes(ANY) || patternType === MATCH;
    if (!hasWildcard && ![name, principal, host].includes(null)) return [...this.#byKey.get(keyOfAcl(filter))];
    const candidates: ReadonlySet<Entry>[][] = [[this.#all]];
    if (name !== null) candidates.push(patternType === MATCH ? this.#groupsForName(name) : [this.#byName.get(name)]);
    if (principal !== null) candidates.push([this.#byPrincipal.get(principal)]);
    if (host !== null) candidates.push([this.#byHost.get(host)]);
    const smallest = candidates.reduce((best, groups) => (sizeOf(groups) < sizeOf(best) ? groups : best));
    return select(smallest, (acl) => matches(filter, acl));
  }

  #groupsForName(name: string): ReadonlySet<Entry>[] {
    const names = new Set([name, WILDCARD]);
    for (const length of this.#byPrefixLength.groups.keys()) names.add(name.slice(0, length));
    return [...names].map((candidate) => this.#byName.get(candidate));
  }
}

function sizeOf(groups: readonly ReadonlySet<Acl>[]): number {
  return groups.reduce((sum, { size }) => sum + size, 0);
}

function select<Entry>(groups: readonly ReadonlySet<Entry>[], predicate: (acl: Entry) => boolean): Entry[] {
  const selected: Entry[] = [];
  for (const group of groups) for (const acl of group) if (predicate(acl)) selected.push(acl);
  return selected;
}

function appliesTo({ patternType, resourceName }: Acl, name: string): boolean {
  return patternType === PREFIXED ? name.startsWith(resourceName) : resourceName === name || resourceName === WILDCARD;
}

function matches(filter: AclFilter, acl: Acl): boolean {
  const fieldMatches = (field: keyof Acl): boolean =>
    filter[field] === null || filter[field] === ANY || filter[field] === acl[field];
  if (
    !(
      fieldMatches('resourceType') &&
      fieldMatches('principal') &&
      fieldMatches('host') &&
      fieldMatches('operation') &&
      fieldMatches('permissionType')
    )
  )
    return false;
  if (filter.patternType !== MATCH) return fieldMatches('patternType') && fieldMatches('resourceName');
  return filter.resourceName === null || appliesTo(acl, filter.resourceName);
}
