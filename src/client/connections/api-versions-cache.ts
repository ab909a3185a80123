/**
 * Caches which version of ApiVersions the brokers accept, so that an old or strict cluster costs extra round trips only
 * once.
 */
import { PeerError } from '../../common/network/errors.ts';
import { hostPortText } from '../../common/network/tunnels.ts';
import { apiVersionsRequest } from '../../common/protocol/messages/18-api-versions.ts';
import type { NodeAddress } from '../environment.ts';

/** The oldest version that has the client's software name (KIP-511) and the broker's features. */
export const FIRST_VERSION_WITH_FEATURES = 3;

export class ApiVersionsCache {
  /** The version for an address that has not responded yet: the last one that any broker accepted. */
  #defaultVersion = apiVersionsRequest.versions.max;
  readonly #versionByAddress = new Map<string, number>();

  initialVersionFor(address: NodeAddress): number {
    return this.#versionByAddress.get(hostPortText(address)) ?? this.#defaultVersion;
  }

  /** False when the address has responded before. A failure is then not caused by the version. */
  isUnknown(address: NodeAddress): boolean {
    return !this.#versionByAddress.has(hostPortText(address));
  }

  record(address: NodeAddress, version: number): void {
    this.#defaultVersion = version;
    this.#versionByAddress.set(hostPortText(address), version);
  }
}

/**
 * The version to try on a new connection after a failure; undefined when no other one can help. Azure Event Hubs has
 * reset connections for version 4. Some brokers accept only version 0 before SASL, because Kafka's
 * SaslClientAuthenticator sends no other.
 */
export function fallbackVersion(version: number, error: unknown, usesSasl: boolean): number | undefined {
  if (version === 0 || !(error instanceof PeerError)) return undefined;
  if (error.reason === 'speaks-http' || error.reason === 'speaks-tls') return undefined;
  if (error.kind === 'silent') return usesSasl ? 0 : undefined;
  return version > FIRST_VERSION_WITH_FEATURES ? FIRST_VERSION_WITH_FEATURES : 0;
}
