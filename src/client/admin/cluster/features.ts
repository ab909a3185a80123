import { errorOf, namedError, throwIfError } from '../../../common/network/errors.ts';
import { softwareFields } from '../../../common/network/negotiation.ts';
import { apiVersionsRequest, apiVersionsResponse } from '../../../common/protocol/messages/18-api-versions.ts';
import { updateFeaturesRequest, updateFeaturesResponse } from '../../../common/protocol/messages/57-update-features.ts';
import type { KafkaClient } from '../../client.ts';
import type { CallOptions, Results } from '../../types.ts';
import { sendToController } from '../controller-call.ts';

const FIRST_VERSION_WITH_UPGRADE_TYPE = 1;

interface VersionRange {
  readonly min: number;
  readonly max: number;
}

export interface FeatureMetadata {
  readonly finalizedFeatures: ReadonlyMap<string, VersionRange>;
  /** undefined when the node did not report it. */
  readonly finalizedFeaturesEpoch: number | undefined;
  readonly supportedFeatures: ReadonlyMap<string, VersionRange>;
}

/** The features that the cluster has finalised, and those that the node `nodeId` (default: any) supports (KIP-584). */
export async function describeFeatures(
  client: KafkaClient,
  options: CallOptions & { readonly nodeId?: number | undefined } = {},
): Promise<FeatureMetadata> {
  const response = await client.request({
    name: 'describeFeatures',
    node: options.nodeId ?? 'any',
    timeoutMs: options.timeoutMs,
    servedByControllers: true,
    request: apiVersionsRequest,
    response: apiVersionsResponse,
    body: () => softwareFields(client.environment),
  });
  throwIfError(response.errorCode);
  const finalized = response.finalizedFeatures.map(
    ({ name, minVersionLevel, maxVersionLevel }) => [name, { min: minVersionLevel, max: maxVersionLevel }] as const,
  );
  const supported = response.supportedFeatures.map(
    ({ name, minVersion, maxVersion }) => [name, { min: minVersion, max: maxVersion }] as const,
  );
  return {
    finalizedFeatures: new Map(finalized),
    finalizedFeaturesEpoch: response.finalizedFeaturesEpoch < 0 ? undefined : response.finalizedFeaturesEpoch,
    supportedFeatures: new Map(supported),
  };
}

export const FeatureUpgradeType = { UPGRADE: 1, SAFE_DOWNGRADE: 2, UNSAFE_DOWNGRADE: 3 } as const;

export interface FeatureUpdate {
  readonly maxVersionLevel: number;
  readonly upgradeType: number;
}

/** Changes feature levels; results by feature. Since version 2 either all updates succeed or all fail. */
export async function updateFeatures(
  client: KafkaClient,
  updates: ReadonlyMap<string, FeatureUpdate>,
  options: CallOptions & { readonly validateOnly?: boolean } = {},
): Promise<Results<string, undefined>> {
  const response = await sendToController(client, {
    name: 'updateFeatures',
    timeoutMs: options.timeoutMs,
    servedByControllers: true,
    request: updateFeaturesRequest,
    response: updateFeaturesResponse,
    body: (timeoutMs, version) => ({
      timeoutMs,
      featureUpdates: [...updates].map(([feature, { maxVersionLevel, upgradeType }]) => ({
        feature,
        maxVersionLevel,
        ...(version >= FIRST_VERSION_WITH_UPGRADE_TYPE
          ? { upgradeType }
          : { allowDowngrade: upgradeType !== FeatureUpgradeType.UPGRADE }),
      })),
      ...(options.validateOnly === true ? { validateOnly: true } : {}),
    }),
    errorCodes: (reply) => [reply.errorCode],
  });
  const error = errorOf(response.errorCode, response.errorMessage);
  const results: Results<string, undefined> = new Map([...updates.keys()].map((feature) => [feature, error]));
  if (error !== undefined || response.results.length === 0) return results;
  for (const feature of updates.keys()) {
    const result = response.results.find((result) => result.feature === feature);
    const text = `The controller response did not contain a result for feature ${feature}`;
    results.set(
      feature,
      result === undefined ? namedError('UNKNOWN_SERVER_ERROR', text) : errorOf(result.errorCode, result.errorMessage),
    );
  }
  return results;
}
