/** Finds the parts of new ACLs that Kafka accepts, but that do not do what a person expects. */
import { isIP } from 'node:net';
import { addressBytes, addressText, parseAddressRange } from '../../../base/java/host-address.ts';
import { AclResource } from '../../../client/admin/security/acls.ts';
import type { ResourceEntries } from './requested-acls.ts';

const OPTIONS: ReadonlyMap<number, string> = new Map([
  [AclResource.TOPIC, '--topic'],
  [AclResource.GROUP, '--group'],
  [AclResource.TRANSACTIONAL_ID, '--transactional-id'],
]);

function nameSlip({ resourceType, resourceName }: ResourceEntries['resource']): string | undefined {
  const option = OPTIONS.get(resourceType);
  const prefix = /^([^*]+)\*/.exec(resourceName ?? '')?.[1];
  if (option === undefined || prefix === undefined) return undefined;
  return `the * in ${resourceName} is no wildcard; did you mean ${option} ${prefix} --resource-pattern-type prefixed?`;
}

function hostSlip(host: string): string | undefined {
  if (host === '*' || parseAddressRange(host) !== undefined) return undefined;
  const address = isIP(host) === 0 ? undefined : addressText(addressBytes(host));
  if (address === host) return undefined;
  const meant = host === 'localhost' ? '127.0.0.1' : address;
  const question = meant === undefined ? '' : `; did you mean ${meant}?`;
  return `the host ${host} never matches, because hosts are IP addresses as Java prints them${question}`;
}

function principalSlip(principal: string): string | undefined {
  const [, type, name] = /^(user):(.*)$/is.exec(principal) ?? [];
  if (type === undefined || type === 'User') return undefined;
  return `${principal} never matches, because the type is written User; did you mean User:${name}?`;
}

/** One sentence for each name, user or host that is probably a mistake. */
export function slipsIn(requested: readonly ResourceEntries[]): string[] {
  const slips = requested.flatMap(({ resource, entries }) => [
    nameSlip(resource),
    ...entries.flatMap(({ principal, host }) => [principalSlip(principal), hostSlip(host)]),
  ]);
  return [...new Set(slips)].filter((slip) => slip !== undefined);
}
