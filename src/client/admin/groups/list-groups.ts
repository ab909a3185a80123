import { asError } from '../../../common/base/errors.ts';
import { KafkaError } from '../../../common/base/kafka-error.ts';
import { throwIfError, withReason } from '../../../common/network/errors.ts';
import { listGroupsRequest, listGroupsResponse } from '../../../common/protocol/messages/16-list-groups.ts';
import type { KafkaClient } from '../../client.ts';
import type { CallOptions } from '../../types.ts';
import { queryAllBrokers } from '../all-brokers.ts';
import { knownCoordinators } from '../snapshot.ts';

const FIRST_VERSION_WITH_TYPES_FILTER = 5;

export interface GroupListing {
  readonly groupId: string;
  readonly protocolType: string;
  /** Kafka's name of the state, for example `Stable`; '' when the broker did not report it. */
  readonly groupState: string;
  /** `classic`, `consumer`, `share`, `streams`; '' when the broker did not report it. */
  readonly groupType: string;
}

export interface ListedGroups {
  readonly groups: readonly GroupListing[];
  /** The errors of brokers whose request failed. */
  readonly errors: readonly Error[];
}

interface ListGroupsOptions extends CallOptions {
  readonly states?: readonly string[];
  readonly types?: readonly string[];
  readonly protocolTypes?: readonly string[];
  /** The call name in timeout messages; default: `listGroups`. */
  readonly callName?: string;
}

/** The groups of all brokers. The filters are Kafka's names of states and types. */
export async function listGroups(client: KafkaClient, options: ListGroupsOptions = {}): Promise<ListedGroups> {
  const nowMs = client.environment.clock.nowMs();
  await client
    .assignNode('any', nowMs + (options.timeoutMs ?? client.config.defaultApiTimeoutMs), 'findAllBrokers')
    .catch((error: unknown) => {
      const isTimeout = error instanceof KafkaError && error.errorName === 'REQUEST_TIMED_OUT';
      throw isTimeout ? withReason(error, 'no-broker-to-list') : error;
    });
  const results = await queryAllBrokers(client, (brokerId) => listOnBroker(client, brokerId, options).catch(asError));
  const groups = new Map<string, GroupListing>();
  const errors: Error[] = [];
  for (const result of results.values()) {
    if (result instanceof Error) errors.push(result);
    else for (const group of result) groups.set(group.groupId, group);
  }
  return { groups: [...groups.values()], errors };
}

async function listOnBroker(
  client: KafkaClient,
  brokerId: number,
  options: ListGroupsOptions,
): Promise<GroupListing[]> {
  const { states = [], types = [], protocolTypes = [] } = options;
  const response = await client.request({
    name: options.callName ?? 'listGroups',
    node: brokerId,
    timeoutMs: options.timeoutMs,
    request: listGroupsRequest,
    response: listGroupsResponse,
    body: (_timeoutMs, version) => ({
      ...(states.length > 0 ? { statesFilter: states } : {}),
      ...(types.length > 0 ? { typesFilter: typesFor(version, types) } : {}),
    }),
    check: ({ errorCode }) => throwIfError(errorCode),
  });
  for (const { groupId } of response.groups) knownCoordinators(client)?.set(groupId, brokerId);
  return response.groups
    .filter((group) => protocolTypes.length === 0 || protocolTypes.includes(group.protocolType))
    .map(({ groupId, protocolType, groupState, groupType }) => ({ groupId, protocolType, groupState, groupType }));
}

// A broker without KIP-848 has only classic groups, so a request for those needs no filter.
function typesFor(version: number, types: readonly string[]): readonly string[] {
  const hasOnlyClassic = version < FIRST_VERSION_WITH_TYPES_FILTER;
  return hasOnlyClassic && types.some((type) => type.toLowerCase() === 'classic') ? [] : types;
}
