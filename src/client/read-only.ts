/**
 * Enforces read-only profiles (a profile is a named set of client settings): connections check each request here before
 * they send it. The APIs are on an allowlist, so a new API is rejected until it is added.
 */

import type { RequestGate } from '../common/network/connection.ts';
import { ClientError } from '../common/network/errors.ts';
import type { ApiKey } from '../common/protocol/api-keys.ts';
import type { ClientConfig } from './client-config.ts';
import type { ClientEnvironment } from './environment.ts';
import { FIRST_VERSION_WITH_AUTO_TOPIC_CREATION } from './metadata.ts';

/** A client with this setting sends no request that changes something. The value is the name of the read-only profile. */
export const READ_ONLY_SETTING = 'ottla.read.only';

/**
 * The APIs that change nothing. All others are rejected, even with `validateOnly`, because that relies on the broker.
 * Metadata and Fetch depend on their fields. FindCoordinator can create an internal topic, which `lookups.ts` prevents.
 */
export const READ_ONLY_APIS: ReadonlySet<string> = new Set<keyof typeof ApiKey>([
  'ApiVersions',
  'SaslHandshake',
  'SaslAuthenticate',
  'Metadata',
  'Fetch',
  'ListOffsets',
  'OffsetForLeaderEpoch',
  'FindCoordinator',
  'OffsetFetch',
  'ListGroups',
  'DescribeGroups',
  'ConsumerGroupDescribe',
  'ShareGroupDescribe',
  'StreamsGroupDescribe',
  'DescribeShareGroupOffsets',
  'DescribeTopicPartitions',
  'DescribeCluster',
  'DescribeQuorum',
  'DescribeLogDirs',
  'DescribeConfigs',
  'ListConfigResources',
  'ListPartitionReassignments',
  'DescribeProducers',
  'ListTransactions',
  'DescribeTransactions',
  'DescribeAcls',
  'DescribeClientQuotas',
  'DescribeUserScramCredentials',
  'DescribeDelegationToken',
]);

/** The fields that turn a read into a change. */
interface Body {
  readonly topics?: readonly unknown[] | null;
  readonly allowAutoTopicCreation?: boolean;
  readonly replicaId?: number;
  readonly replicaState?: { readonly replicaId?: number };
}

/**
 * Describes the change that a request would make, to follow "ottla does not" in a message; undefined when it only
 * reads.
 */
export function describeMutation(apiName: string, version: number, body: Body): string | undefined {
  if (apiName === 'Metadata') {
    // Older versions have no field for it, and always create.
    const creates = version < FIRST_VERSION_WITH_AUTO_TOPIC_CREATION || body.allowAutoTopicCreation !== false;
    return creates && body.topics?.length ? 'send a Metadata request that may create a topic' : undefined;
  }
  // The fetch of a follower moves the high watermark and the ISR.
  if (apiName === 'Fetch' && Math.max(body.replicaId ?? -1, body.replicaState?.replicaId ?? -1) >= 0)
    return 'fetch as a replica';
  return READ_ONLY_APIS.has(apiName) ? undefined : sendRequestText(apiName);
}

export function sendRequestText(apiName: string): string {
  return `send the request ${apiName}`;
}

/** The name of the client's read-only profile; undefined when the client may change things. */
export function readOnlyProfile({ values }: ClientConfig): string | undefined {
  return parseReadOnlySetting(values.isSet(READ_ONLY_SETTING) ? values.string(READ_ONLY_SETTING) : undefined);
}

/** Reads the value of the setting. Only `false` allows changes, so that a mistyped value does not. */
export function parseReadOnlySetting(value: string | undefined): string | undefined {
  return value?.trim().toLowerCase() === 'false' ? undefined : value?.trim();
}

type Listener = Pick<ClientEnvironment, 'onReadOnlyViolation'>;

/** @param change the text after "ottla does not" in the message */
export function readOnlyError(profile: string, change: string, { onReadOnlyViolation }: Listener = {}): ClientError {
  const text = `the profile ${JSON.stringify(profile)} is read-only, so ottla does not ${change}`;
  const exception = 'org.apache.kafka.common.errors.PolicyViolationException';
  const error = new ClientError(exception, 'POLICY_VIOLATION', text, false, { reason: 'read-only' });
  onReadOnlyViolation?.(error);
  return error;
}

/** Operations that are bound to be rejected call this first, so that they neither wait nor prompt the user. */
export function throwIfReadOnly(properties: ReadonlyMap<string, string>, change: string, listener?: Listener): void {
  const profile = parseReadOnlySetting(properties.get(READ_ONLY_SETTING));
  if (profile !== undefined) throw readOnlyError(profile, change, listener);
}

export function readOnlyGate(profile: string, listener?: Listener): RequestGate {
  return (apiName, version, body) => {
    const change = describeMutation(apiName, version, body);
    return change === undefined ? undefined : readOnlyError(profile, change, listener);
  };
}
