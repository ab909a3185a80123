/** Warns about ACLs that Kafka accepts, but that probably do not do what the user expects. */
import { isIP } from 'node:net';
import { AclResource } from '../../client/admin/security/acls.ts';
import { addressBytes, formatIpAddress, parseAddressRange } from '../../common/base/java/host-address.ts';
import { QUOTES_HINT } from '../../common/base/text/lists.ts';
import type { ResourceEntries } from './resource-entries.ts';

const OPTIONS: ReadonlyMap<number, string> = new Map([
  [AclResource.TOPIC, '--topic'],
  [AclResource.GROUP, '--group'],
  [AclResource.TRANSACTIONAL_ID, '--transactional-id'],
]);

export function resourceNameWarning({
  resourceType,
  resourceName,
}: Pick<ResourceEntries['resource'], 'resourceType' | 'resourceName'>): string | undefined {
  const option = OPTIONS.get(resourceType);
  if (option === undefined || resourceName === null || resourceName === '*') return undefined;
  const isTopic = resourceType === AclResource.TOPIC;
  if (/[ ,]/.test(resourceName))
    return `"${resourceName}" is one name${isTopic ? ', which never matches a topic' : ''}; for several, repeat ${option}`;
  const prefix = /^([^*]+)\*/.exec(resourceName)?.[1];
  if (prefix !== undefined)
    return `the * in ${resourceName} is no wildcard; did you mean ${option} ${prefix} --resource-pattern-type prefixed?`;
  if (isTopic && !/^[\w.-]{1,249}$/.test(resourceName))
    return `the topic ${resourceName} never matches, because a topic name has up to 249 ASCII letters, digits, ".", "_" and "-"`;
  return resourceName.includes('*') ? `the * in ${resourceName} is no wildcard` : undefined;
}

export function hostWarning(host: string): string | undefined {
  if (host === '*' || parseAddressRange(host) !== undefined) return undefined;
  if (/\S[ ,]+\S/.test(host)) return `the host "${host}" never matches; for several hosts, repeat the option`;
  const address = isIP(host) === 0 ? undefined : formatIpAddress(addressBytes(host));
  if (address === host) return undefined;
  const suggestedHost = host === 'localhost' ? '127.0.0.1' : address;
  const suggestion = suggestedHost === undefined ? '' : `; did you mean ${suggestedHost}?`;
  return `the host ${host} never matches, because hosts are IP addresses as Java prints them${suggestion}`;
}

/** The distinguished name of a certificate has commas, and may have spaces inside its values (RFC 2253). */
export function principalWarning(principal: string): string | undefined {
  const [, type = '', name = ''] = /^([^:]*):(.*)$/s.exec(principal) ?? [];
  if (type !== 'User' && /^user$/i.test(type))
    return `${principal} never matches, because the type is written User; did you mean User:${name}?`;
  if (name !== name.trim())
    return `the blanks in "${principal}" are part of the name; did you mean ${type}:${name.trim()}?`;
  const isDistinguished = /^[\w.]+=/.test(name);
  if ((isDistinguished ? /[ ,]User:/i : /[ ,]/).test(name))
    return `"${principal}" is one principal; for several, repeat the option`;
  if (isDistinguished && / [A-Za-z]+=/.test(name))
    return `"${principal}" never matches a certificate, whose name has commas without blanks between its parts. ${QUOTES_HINT}`;
  return name !== '*' && !isDistinguished && name.includes('*')
    ? `the * in ${principal} is no wildcard; only User:* matches every user`
    : undefined;
}

/** One warning for each suspicious resource name, principal or host. */
export function aclWarnings(requested: readonly ResourceEntries[]): string[] {
  const warnings = requested.flatMap(({ resource, entries }) => [
    resourceNameWarning(resource),
    ...entries.flatMap(({ principal, host }) => [principalWarning(principal), hostWarning(host)]),
  ]);
  return [...new Set(warnings)].filter((warning) => warning !== undefined);
}
