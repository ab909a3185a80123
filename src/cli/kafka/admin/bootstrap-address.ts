import { normalizeAddresses, parseHostPort } from '../../../client/connections/bootstrap.ts';
import { reportInvalidSettings } from '../../../common/network/errors.ts';

/**
 * Checks a list of addresses like some of Kafka's tools do before they connect. Returns Kafka's error text with its line end, or
 * undefined when the list is valid.
 */
export function bootstrapAddressProblem(addresses: string): string | undefined {
  if (addresses.trim() === '') return 'Error while validating the bootstrap address\n';
  // Java's String.split drops empty strings at the end.
  if (
    normalizeAddresses(addresses)
      .replace(/(?<!,),+$/, '')
      .split(',')
      .every((address) => parseHostPort(address) !== undefined)
  )
    return undefined;
  reportInvalidSettings(['bootstrap.servers']);
  return 'Please provide valid host:port like host1:9091,host2:9092\n';
}
