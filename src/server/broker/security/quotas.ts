import { isIP } from 'node:net';
import { addressBytes, formatIpAddress } from '../../../common/base/java/host-address.ts';
import type { ClientQuotas } from '../../../common/security/quotas/client-quotas.ts';
import type { EntityName, Quota } from '../../../common/security/quotas/quota-table.ts';
import type { PickNodeContext } from '../config/node-context.ts';

/** Keeps the quotas of a node equal to those in the committed metadata. */
export function addQuotaPublisher(
  quotas: ClientQuotas,
  { loader, addressOfHost }: PickNodeContext<'loader' | 'addressOfHost'>,
): void {
  /** The addresses of the host names in quotas; undefined while a name has none. */
  let addresses = new Map<string, string | undefined>();
  let isLookingUp = false;

  // Looks up one name at a time, because a lookup takes one of the threads that also sync the disk.
  const lookUp = (name: string): void => {
    if (isLookingUp) return;
    isLookingUp = true;
    addressOfHost(name, (address) => {
      isLookingUp = false;
      addresses.set(name, address);
      update();
    });
  };

  const update = (): void => {
    const usedAddresses = new Map<string, string | undefined>();
    const unknownNames: string[] = [];
    const addressOf = (name: string): string | undefined => {
      const literal = name.replace(/^\[(.*)\]$/, '$1');
      if (isIP(literal) !== 0) return literal;
      if (addresses.has(name)) usedAddresses.set(name, addresses.get(name));
      else unknownNames.push(name);
      return addresses.get(name);
    };
    const all: Quota[] = [];
    for (const stored of loader.image.security.clientQuotas()) {
      const nameOf = (type: string): EntityName => stored.entity.find((part) => part.entityType === type)?.entityName;
      const entity = { user: nameOf('user'), clientId: nameOf('client-id'), ip: nameOf('ip') };
      const found = typeof entity.ip === 'string' ? addressOf(entity.ip) : undefined;
      const address = found && formatIpAddress(addressBytes(found));
      for (const [key, limit] of stored.quotas) if (quotas.isKey(key)) all.push({ key, entity, address, limit });
    }
    addresses = usedAddresses;
    quotas.replace(all);
    if (unknownNames[0] !== undefined) lookUp(unknownNames[0]);
  };

  loader.addPublisher((_, changes) => {
    if (changes.parts.has('clientQuotas')) update();
  });
}
