import { KafkaError } from '../base/kafka-error.ts';
import { ApiKey } from '../protocol/api-keys.ts';
import type { ApiVersionsResponse } from '../protocol/messages/18-api-versions.ts';
import type { MessageSchema } from '../protocol/schema.ts';
import { namedError, withReason } from './errors.ts';

/** The versions of an API that a node accepts. */
export interface ApiVersionRange {
  readonly minVersion: number;
  readonly maxVersion: number;
}

/** The limits that a caller sets for the version of a request. */
export interface VersionBounds {
  readonly minVersion?: number | undefined;
  readonly maxVersion?: number | undefined;
}

/** Kafka's constant for an API: `DescribeAcls` -> `DESCRIBE_ACLS`. */
export function apiConstantName(name: string): string {
  return name.replace(/(?<=[a-z])(?=[A-Z])/g, '_').toUpperCase();
}

/** The response of a node to ApiVersions. */
export class NodeVersions {
  /** The version ranges by API key, in the order of the response. */
  readonly apiVersions: ReadonlyMap<number, ApiVersionRange>;
  readonly response: ApiVersionsResponse;
  /** The version of the ApiVersions request that the node accepted. */
  readonly requestVersion: number;

  constructor(response: ApiVersionsResponse, requestVersion = 0) {
    this.requestVersion = requestVersion;
    this.response = response;
    this.apiVersions = new Map(response.apiKeys.map((api) => [api.apiKey, api]));
  }

  supports(apiKey: number): boolean {
    return this.apiVersions.has(apiKey);
  }

  /**
   * Chooses the newest version that both sides and the caller's bounds allow. Throws KafkaError UNSUPPORTED_VERSION
   * with Kafka's text when there is none.
   */
  choose(schema: MessageSchema, bounds: VersionBounds = {}): number {
    const name = apiConstantName(schema.name);
    const range = this.apiVersions.get(schema.apiKey);
    if (range === undefined) {
      const error = namedError('UNSUPPORTED_VERSION', `The node does not support ${name}`);
      const isController = this.supports(ApiKey.Vote) && !this.supports(ApiKey.Metadata);
      throw isController ? withReason(error, 'controller-listener') : error;
    }
    const oldest = Math.max(schema.versions.min, bounds.minVersion ?? 0);
    const latest = Math.min(schema.versions.max, bounds.maxVersion ?? schema.versions.max);
    const version = Math.min(latest, range.maxVersion);
    if (version >= Math.max(oldest, range.minVersion)) return version;
    throw new KafkaError(
      'UNSUPPORTED_VERSION',
      `The node does not support ${name} with version in range [${oldest},${latest}]. ` +
        `The supported range is [${range.minVersion},${range.maxVersion}].`,
    );
  }
}

/** The versions of a node before its ApiVersions response. */
export const NO_VERSIONS = new NodeVersions({
  errorCode: 0,
  apiKeys: [],
  throttleTimeMs: 0,
  supportedFeatures: [],
  finalizedFeaturesEpoch: -1,
  finalizedFeatures: [],
  zkMigrationReady: false,
});
