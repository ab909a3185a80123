/** Goal: in every version of every API of clients, a spoiled answer decodes, and has the error at the chosen part and at no other. */
import { expect, test } from 'vitest';
import { ErrorCode } from '../../../../src/common/protocol/error-codes.ts';
import { metadataRequest, metadataResponse } from '../../../../src/common/protocol/messages/03-metadata.ts';
import {
  apiHasResource,
  INTER_NODE_APIS,
  RESOURCE_FIELDS_BY_API,
  type ResourceFields,
} from '../../../../src/common/protocol/request-resources.ts';
import type { Fields } from '../../../../src/common/protocol/schema.ts';
import { includesVersion } from '../../../../src/common/protocol/versions.ts';
import type { FaultRule } from '../../../../src/index.ts';
import { ALL_HANDLERS } from '../../../../src/server/broker/handlers/all-handlers.ts';
import { sharedBroker } from './harness.ts';

/** No handler answers with it for these requests. */
const error = 'SNAPSHOT_NOT_FOUND';
const shared = sharedBroker({});
const HANDLERS = ALL_HANDLERS.filter(
  ({ name, listeners }) => listeners.includes('broker') && !INTER_NODE_APIS.has(name),
);
const topicIds = new Map<string, string>();
const ANY_ACL = { resourceTypeFilter: 1, patternTypeFilter: 1, operation: 1, permissionType: 1 };
const COMMON = { acks: 1, groupId: 'g', memberId: 'm', timeoutMs: 60_000, ...ANY_ACL };

type Body = Record<string, unknown>;

function known(fields: Fields, version: number, values: Body): Body {
  const has = (name: string) => fields[name] !== undefined && includesVersion(fields[name].versions, version);
  return Object.fromEntries(Object.entries(values).filter(([name]) => has(name)));
}

/** Fills nested lists with the groups and topics `hit` and `spared`, and the partitions 0 and 1. */
function filled(fields: Fields, version: number, [first, ...inner]: readonly (readonly [string, string])[]): Body {
  if (first === undefined) return {};
  const [kind, list] = first;
  const own = fields[list]?.element?.fields;
  // Metadata and DeleteTopics take a name or an id, but not both.
  const prefersNames = 'allowAutoTopicCreation' in fields || 'topicNames' in fields;
  const elements = (kind === 'partitions' ? [0, 1] : ['hit', 'spared']).map((it) => {
    if (own === undefined) return it;
    const topic = { name: it, topic: it, topicName: it, resourceName: it, topicId: topicIds.get(`${it}`) };
    const names = {
      groups: { groupId: it },
      topics: {
        ...topic,
        resourceType: 2,
        ...(prefersNames && { topicId: undefined }),
      },
      partitions: { partitionIndex: it, partition: it, index: it },
    }[kind];
    return { ...known(own, version, names ?? {}), ...filled(own, version, inner) };
  });
  return known(fields, version, { [list]: elements });
}

/** The places of the error in a response, such as `hit/1`. */
function placesOf(value: unknown, place: readonly unknown[] = []): string[] {
  if (Array.isArray(value)) return value.flatMap((element) => placesOf(element, place));
  if (typeof value !== 'object' || value === null || Buffer.isBuffer(value)) return [];
  const it = value as Body;
  const byId = [...topicIds].find(([, id]) => id === it['topicId'])?.[0];
  const name =
    it['groupId'] ||
    it['transactionalId'] ||
    it['key'] ||
    it['name'] ||
    it['topic'] ||
    it['topicName'] ||
    it['resourceName'] ||
    byId;
  const here = [...place, name ?? it['partitionIndex'] ?? it['index'] ?? it['partition'] ?? it['partitionId'] ?? []];
  const isHere = (it['errorCode'] ?? it['partitionErrorCode']) === ErrorCode[error];
  return [...(isHere ? [here.flat().join('/')] : []), ...Object.values(it).flatMap((inner) => placesOf(inner, here))];
}

/** The rules that aim at a part, with the places at which their error must be. */
function aimsAt(api: string, { groups, topics, partitions }: ResourceFields): [FaultRule, string[]][] {
  const group = groups === undefined ? {} : { group: 'hit' };
  const at = (...places: string[]) => places.map((place) => (groups === undefined ? place : `hit/${place}`));
  const hasTopicErrors = partitions === undefined || api === 'Metadata' || api === 'DescribeTopicPartitions';
  const aims: [FaultRule, string[]][] = groups === undefined ? [] : [[group, ['hit']]];
  if (topics !== undefined) aims.push([{ ...group, topic: 'hit' }, hasTopicErrors ? at('hit') : at('hit/0', 'hit/1')]);
  if (partitions !== undefined) aims.push([{ ...group, topic: 'hit', partition: 1 }, at('hit/1')]);
  return aims;
}

test.each(HANDLERS.map((handler) => [handler.name, handler] as const))(
  '%s has the injected error only at the chosen part, in every version',
  async (api, { request, response, versions }) => {
    const { broker } = shared;
    const connection = await shared.connect();
    if (apiHasResource(api, 'topics')) {
      for (const name of ['hit', 'spared']) await broker.createTopic({ name, partitions: 2 });
      const { topics } = await connection.send(metadataRequest, metadataResponse, 12, { topics: null });
      for (const { name, topicId } of topics) topicIds.set(name ?? '', topicId);
    }
    expect(apiHasResource(api, 'groups') || !('groupId' in request.fields)).toBe(true);
    const parts = RESOURCE_FIELDS_BY_API.get(api);
    // The later versions of AddPartitionsToTxn are for brokers.
    for (let version = versions.min; version <= (api === 'AddPartitionsToTxn' ? 3 : versions.max); version++) {
      const lists = (parts?.request ?? []).map((it) => filled(request.fields, version, Object.entries(it)));
      const common = known(request.fields, version, COMMON);
      const body = Object.assign(common, ...lists);
      const answered = parts?.response.find(
        (it) => Object.keys(filled(response.fields, version, Object.entries(it))).length > 0,
      );
      // The sessions of share groups have a test of their own.
      const aims = answered === undefined || api === 'ShareAcknowledge' ? [] : aimsAt(api, answered);
      for (const [aim, places] of [[{}, undefined] as const, ...aims]) {
        for (const when of ['before', 'after'] as const) {
          if (api === 'DeleteTopics') await broker.createTopic({ name: 'hit', partitions: 2 });
          const fault = await broker.fault({ api, ...aim, error, when });
          const found = placesOf(await connection.send(request, response, version, body));
          await fault.remove();
          const context = JSON.stringify({ version, aim, when });
          expect(await fault.hits(), context).toBe(1);
          if (places !== undefined) expect([...new Set(found)].sort(), context).toEqual(places);
        }
      }
    }
  },
);

const TRANSACTION_FIELDS = ['transactionalId', 'v3AndBelowTransactionalId', 'transactionalIds', 'keyType'];
const OF_TRANSACTIONS = HANDLERS.filter(({ request }) => TRANSACTION_FIELDS.some((name) => name in request.fields));

test.each(OF_TRANSACTIONS.map((handler) => [handler.name, handler] as const))(
  'a rule for a transactional id chooses %s',
  async (api, { request, response, versions }) => {
    const { broker } = shared;
    const connection = await shared.connect();
    for (const name of ['hit', 'spared']) await broker.createTopic({ name, partitions: 2 });
    const { topics } = await connection.send(metadataRequest, metadataResponse, 12, { topics: null });
    for (const { name, topicId } of topics) topicIds.set(name ?? '', topicId);
    const [lists = {}] = RESOURCE_FIELDS_BY_API.get(api)?.request ?? [];
    const aim = lists.partitions === undefined ? {} : { topic: 'hit', partition: 1 };
    const fault = await broker.fault({ api, transactionalId: 'hit', ...aim, error });
    const first = { Produce: 3, FindCoordinator: 1 }[api] ?? versions.min;
    const last = api === 'AddPartitionsToTxn' ? 3 : versions.max;
    for (let version = first; version <= last; version++) {
      const placesFor = async (id: string): Promise<string[]> => {
        const ids = [id, 'spared'];
        const named = { transactionalId: id, v3AndBelowTransactionalId: id, key: id };
        const body = {
          ...filled(request.fields, version, Object.entries(lists)),
          ...known(request.fields, version, {
            ...COMMON,
            ...named,
            keyType: 1,
            transactionalIds: ids,
            coordinatorKeys: ids,
          }),
        };
        return placesOf(await connection.send(request, response, version, body));
      };
      const hasList = api === 'DescribeTransactions' || (api === 'FindCoordinator' && version >= 4);
      expect(await placesFor('hit'), `v${version}`).toEqual(['topic' in aim ? 'hit/1' : hasList ? 'hit' : '']);
      expect(await placesFor('other'), `v${version}`).toEqual([]);
    }
    expect(await fault.hits()).toBe(last - first + 1);
    expect(await broker.requests({ transactionalId: 'hit' })).toHaveLength(last - first + 1);
  },
);
