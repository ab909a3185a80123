/**
 * Filters existing ACLs. An ACL must match one value of each kind of option: principal, host, resource and operation.
 */

import { formatList, nameText } from '../../../admin/inspect/format.ts';
import type { AclScope } from '../../../admin/operations/change-acls.ts';
import { type Acl, AclOperation, AclPattern, AclResource, aclName } from '../../../client/admin/security/acls.ts';
import { safeLine } from '../../../common/base/text/escape.ts';
import { QUOTES_HINT, splitList } from '../../../common/base/text/lists.ts';
import { hostWarning, principalWarning, resourceNameWarning } from '../../acls/acl-warnings.ts';
import type { CommandContext } from '../../framework/context.ts';
import { warn } from '../../framework/warnings.ts';
import type { AclOptions } from './options.ts';
import { hasOperations, operationsOn, optionsByPermission, principalOf, resourcesOf } from './selection.ts';

type Predicate = (acl: Acl) => boolean;

function principalsOf({ principal = [], allowPrincipal = [], denyPrincipal = [] }: AclOptions): string[] {
  return [...principal, ...allowPrincipal, ...denyPrincipal];
}

/**
 * The normalized principal, and the verbatim one, which another tool may have used. Kafka has no principal without a
 * colon.
 */
const principalVariants = (input: string): string[] => [principalOf(input), ...(input.includes(':') ? [input] : [])];

/** True when the options name a principal or a resource. An operation or a host alone may match every ACL. */
export function hasPrincipalOrResource(options: AclOptions): boolean {
  return resourcesOf(options).length + principalsOf(options).length > 0;
}

/** The part of the filter that is sent to the broker. DescribeAcls takes only one resource. Throws CommandError. */
export function scopeOf(options: AclOptions): AclScope {
  const principals = principalsOf(options).flatMap(principalVariants);
  const [only, second] = resourcesOf({ ...options, topic: options.topic?.flatMap(splitList) ?? [] });
  const patternType = options.resourcePatternType === 'MATCH' ? AclPattern.MATCH : AclPattern.ANY;
  return {
    principals: principals.length > 0 ? principals : undefined,
    resource:
      only && !second ? { resourceType: AclResource[only.type], resourceName: only.name, patternType } : undefined,
  };
}

function resourceFilter(options: AclOptions): Predicate {
  const { resourcePatternType: pattern = 'ANY' } = options;
  const resources = resourcesOf(options);
  const keys = new Set(resources.map(({ type, name, isPrefix }) => `${AclResource[type]} ${isPrefix} ${name}`));
  return ({ resourceType, resourceName, patternType }) => {
    if (pattern !== 'ANY' && pattern !== 'MATCH' && patternType !== AclPattern[pattern]) return false;
    if (resources.length === 0) return true;
    const isPrefixed = patternType === AclPattern.PREFIXED;
    if (pattern !== 'MATCH')
      return [false, isPrefixed].some((isPrefix) => keys.has(`${resourceType} ${isPrefix} ${resourceName}`));
    const appliesTo = (name: string): boolean =>
      isPrefixed ? name.startsWith(resourceName) : [name, '*'].includes(resourceName);
    return resources.some(({ type, name }) => AclResource[type] === resourceType && appliesTo(name));
  };
}

/** The permission type, `allow` or `deny`, that has a host although all principals have the other type. */
function permissionWithOnlyHost(options: AclOptions): string | undefined {
  if (options.principal !== undefined || principalsOf(options).length === 0) return undefined;
  return optionsByPermission(options).find(({ principals, hosts }) => hosts !== undefined && principals.length === 0)
    ?.permissionName;
}

/**
 * `--allow-host` selects only ALLOW ACLs, and `--deny-host` only DENY ACLs. Principals for both permission types make
 * two filters, as they make two sets of ACLs in `create`.
 */
function accessFilter(options: AclOptions): Predicate {
  const hasHost = (options.allowHost ?? options.denyHost) !== undefined;
  const isForEveryone = principalsOf(options).length === 0;
  const filters = optionsByPermission(options).flatMap(({ permissionType, principals, hosts }): Predicate[] => {
    const lacksHost = hasHost && hosts === undefined;
    if (lacksHost && (isForEveryone || permissionWithOnlyHost(options) !== undefined)) return [];
    const names = new Set([...principals, ...(lacksHost ? [] : (options.principal ?? []))].flatMap(principalVariants));
    return [
      (acl) =>
        acl.permissionType === permissionType &&
        (isForEveryone || names.has(acl.principal)) &&
        hosts?.includes(acl.host) !== false,
    ];
  });
  return (acl) => filters.some((matches) => matches(acl));
}

function operationFilter(options: AclOptions): Predicate {
  return (acl) =>
    !hasOperations(options) ||
    operationsOn(aclName(AclResource, acl.resourceType), options).some(
      (name) => name === 'ANY' || AclOperation[name] === acl.operation,
    );
}

/** Warnings about filter values that matched no ACL and look like typos. */
function unmatchedWarnings(options: AclOptions, matches: readonly Acl[]): (string | undefined)[] {
  const found = new Set(matches.flatMap(({ resourceName, principal, host }) => [resourceName, principal, host]));
  const isUnmatched = (value: string): boolean => !found.has(value);
  const hostOnlyPermission = permissionWithOnlyHost(options);
  return [
    hostOnlyPermission &&
      `--${hostOnlyPermission}-host matches nothing without --${hostOnlyPermission}-principal or --principal.`,
    ...principalsOf(options).map(principalOf).filter(isUnmatched).map(principalWarning),
    ...optionsByPermission(options).flatMap(({ hosts = [] }) => hosts.filter(isUnmatched).map(hostWarning)),
    ...resourcesOf(options)
      .filter(({ name }) => isUnmatched(name))
      .map(({ type, name }) => resourceNameWarning({ resourceType: AclResource[type], resourceName: name })),
  ];
}

/**
 * In `create`, a plain name means a LITERAL pattern, so a user may not expect it to match a PREFIXED ACL in `delete`.
 */
function prefixWarning(options: AclOptions, matches: readonly Acl[]): string | undefined {
  const resources = resourcesOf(options);
  if (options.resourcePatternType !== undefined || resources.length === 0) return undefined;
  const requestedPrefixes = new Set(
    resources.flatMap(({ type, name, isPrefix }) => (isPrefix ? `${AclResource[type]} ${name}` : [])),
  );
  const prefixes = matches.flatMap(({ resourceType, resourceName, patternType }) =>
    patternType === AclPattern.PREFIXED && !requestedPrefixes.has(`${resourceType} ${resourceName}`)
      ? `${resourceName}*`
      : [],
  );
  if (prefixes.length === 0) return undefined;
  return `the filter also matches prefixed ACLs, on ${formatList([...new Set(prefixes)], nameText)}. To match only the exact name, add --resource-pattern-type literal.`;
}

/** The ACLs that match the options. Warns about what a user would not expect. */
export function selectAcls(existing: readonly Acl[], rawOptions: AclOptions, io: CommandContext): Acl[] {
  const topic = (rawOptions.topic ?? []).flatMap((input) => {
    const items = splitList(input);
    if (items.length === 1 || !existing.some(resourceFilter({ topic: [input] }))) return items;
    warn(io, `${nameText(input)} is taken as one topic, because an ACL has that name. ${QUOTES_HINT}`);
    return input;
  });
  const options = { ...rawOptions, topic };
  const matches = existing
    .filter(resourceFilter(options))
    .filter(accessFilter(options))
    .filter(operationFilter(options));
  for (const warning of [...unmatchedWarnings(options, matches), io.writes && prefixWarning(options, matches)])
    if (warning) warn(io, safeLine(warning));
  return matches;
}
