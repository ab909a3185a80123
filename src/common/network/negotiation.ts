import { attempt } from '../base/errors.ts';
import { KafkaError } from '../base/kafka-error.ts';
import { ErrorCode } from '../protocol/error-codes.ts';
import { decodeFully, readResponseHeader } from '../protocol/header.ts';
import {
  type ApiVersionsResponse,
  apiVersionsRequest,
  apiVersionsResponse,
} from '../protocol/messages/18-api-versions.ts';
import { Reader } from '../protocol/reader.ts';
import { type Connection, invalidResponseError } from './connection.ts';
import { disconnectError, errorOf } from './errors.ts';
import { NO_VERSIONS, NodeVersions } from './node-versions.ts';

/** The software name and version that every connection sends (KIP-511). */
export const SOFTWARE = { clientSoftwareName: 'ottla', clientSoftwareVersion: '0.9.0' };

export function softwareFields({ softwareName }: { readonly softwareName?: string | undefined }): typeof SOFTWARE {
  return { ...SOFTWARE, clientSoftwareName: softwareName ?? SOFTWARE.clientSoftwareName };
}

/** The version of ApiVersions from which a broker checks the expected cluster and node (KIP-1242). */
export const FIRST_VERSION_WITH_NODE_ID = 5;

/**
 * Requests the API versions of a node and stores them in the connection. It starts with the newest ApiVersions version
 * and falls back to an older one that the node supports, as Kafka's clients do (KIP-511). `done` gets an error when the
 * node does not respond correctly.
 * @param clusterId with it, a broker that is not this node of this cluster rejects the connection (KIP-1242)
 */
export function negotiateVersions(
  connection: Connection,
  timeoutMs: number,
  done: (error: KafkaError | undefined) => void,
  clusterId?: string,
  version = apiVersionsRequest.versions.max,
): void {
  const body = {
    ...softwareFields(connection),
    ...(clusterId !== undefined && { clusterId, nodeId: connection.node.id }),
  };
  connection.requestRaw(apiVersionsRequest, version, body, timeoutMs, (failure, frame) => {
    if (frame === undefined) return done(failure);
    let response: ApiVersionsResponse;
    try {
      response = readVersions(frame, version);
    } catch (error) {
      if (!(error instanceof KafkaError)) throw error;
      return done(invalidResponseError(connection.node, error.message, error));
    }
    if (response.errorCode === ErrorCode.UNSUPPORTED_VERSION && version > 0) {
      const supported = response.apiKeys.find((api) => api.apiKey === apiVersionsRequest.apiKey);
      return negotiateVersions(
        connection,
        timeoutMs,
        done,
        clusterId,
        Math.max(0, Math.min(supported?.maxVersion ?? 0, version - 1)),
      );
    }
    const error = errorOf(response.errorCode);
    if (response.errorCode === ErrorCode.REBOOTSTRAP_REQUIRED) {
      const { id, host, port } = connection.node;
      return done(disconnectError(`${host}:${port} leads to another broker than node ${id}`, error, 'other-broker'));
    }
    if (error !== undefined) {
      const text = `Received error ${error.errorName} from node ${connection.node.id} when making an ApiVersionsRequest. Disconnecting.`;
      return done(disconnectError(text, error));
    }
    connection.versions = new NodeVersions(response, version);
    return done(undefined);
  });
}

/**
 * Reads the response as leniently as Kafka's client does. A node that does not know the version responds in version 0, and some
 * get that wrong: Azure Event Hubs has added surplus bytes, and others end the response after the error code.
 */
function readVersions(frame: Buffer, version: number): ApiVersionsResponse {
  const body = (): Reader => {
    const reader = new Reader(frame);
    readResponseHeader(apiVersionsResponse, version, reader);
    return reader;
  };
  const tryDecode = (asVersion: number) => attempt(() => decodeFully(apiVersionsResponse, asVersion, body()));
  const errorCode = body().int16();
  if (errorCode === ErrorCode.UNSUPPORTED_VERSION) return tryDecode(0) ?? { ...NO_VERSIONS.response, errorCode };
  return tryDecode(version) ?? tryDecode(0) ?? apiVersionsResponse.decode(body(), version);
}
