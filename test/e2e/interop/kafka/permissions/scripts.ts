/** Permissions over several requests: sessions, subscriptions, topics that a broker creates for a user, and envelopes. */

import { test } from 'vitest';
import { encodeRequest, readResponseHeader } from '../../../../../src/common/protocol/header.ts';
import type { FetchResponse } from '../../../../../src/common/protocol/messages/01-fetch.ts';
import type { InitProducerIdResponse } from '../../../../../src/common/protocol/messages/22-init-producer-id.ts';
import type { EnvelopeResponse } from '../../../../../src/common/protocol/messages/58-envelope.ts';
import { Reader } from '../../../../../src/common/protocol/reader.ts';
import { encodePrincipal } from '../../../../../src/server/broker/peers/forwarder.ts';
import { batchOf } from '../../../../support/batches.ts';
import type { Body, RawRequest } from '../../../../support/side-by-side.ts';
import { wordCount } from '../../../../support/streams.ts';
import { ADMIN, allow, apiOf, deny, expectSame, type Script, type Side, type Sides } from './harness.ts';
import { ALICE, commitBody, heartbeatBody, joinUntil, partitionsOf, produceBody } from './resources.ts';

const SIZE_BYTES = 4;
const BOB = 'bob';

/** An envelope with a request that a user has sent from an address. */
export function envelopeOf(side: Side, user: string, request: RawRequest, address = [127, 0, 0, 1]): Body {
  const [apiKey, version] = request;
  const frame = Buffer.concat(encodeRequest(apiOf(apiKey).request, version, 1, 'raw', side.bodyOf(request)));
  return {
    requestData: frame.subarray(SIZE_BYTES),
    requestPrincipal: encodePrincipal({ type: 'User', name: user }),
    clientHostAddress: Buffer.from(address),
  };
}

/** The response in the envelope of a broker, or the envelope's response when it is empty. */
export async function askInEnvelope(
  side: Side,
  user: string,
  request: RawRequest,
  address?: number[],
): Promise<unknown> {
  const [apiKey, version] = request;
  const body = envelopeOf(side, user, request, address);
  const envelope = await side.ask<EnvelopeResponse>('may-CLUSTER_ACTION', [58, 0, body], 'controller');
  if (!envelope.responseData?.length) return envelope;
  const reader = new Reader(Buffer.from(envelope.responseData));
  readResponseHeader(apiOf(apiKey).response, version, reader);
  return apiOf(apiKey).response.decode(reader, version);
}

async function createFilledTopics(side: Side, names: string[]): Promise<void> {
  await side.createTopics(names);
  await side.askUntil(ADMIN, [2, 7, { replicaId: -1, topics: partitionsOf(names, { timestamp: -1 }) }]);
  await side.askUntil(ADMIN, [0, 12, produceBody(names, batchOf(['a', 'b']))]);
}

const metadataOf = (names: string[], allowAutoTopicCreation = false): RawRequest => [
  3,
  12,
  { topics: names.map((name) => ({ name })), allowAutoTopicCreation },
];

const envelopes: Script = async (side, note) => {
  const topics = ['CREATE-wrapped', 'NONE-wrapped'].map((name) => ({ name, numPartitions: 1, replicationFactor: 1 }));
  const requests: RawRequest[] = [
    [19, 4, { topics, validateOnly: true, timeoutMs: 60_000 }],
    [46, 0, { topics: null }],
    [67, 0, { brokerId: 99 }],
    // Brokers do not forward these.
    [63, 1, { brokerId: 99 }],
    [32, 4, { resources: [] }],
    [58, 0, envelopeOf(side, ADMIN, [46, 0, { topics: null }])],
  ];
  for (const user of [ADMIN, ALICE, 'ANONYMOUS']) {
    for (const request of requests)
      note(`API ${request[0]} of ${user}`, await askInEnvelope(side, user, request), { unordered: ['topics'] });
  }
  for (const requestPrincipal of [null, Buffer.alloc(0), Buffer.from('admin')]) {
    const body = { ...envelopeOf(side, ADMIN, [46, 0, { topics: null }]), requestPrincipal };
    note(`the principal ${requestPrincipal}`, await side.ask(ADMIN, [58, 0, body], 'controller'));
  }
};

const automaticTopics: Script = async (side, note) => {
  await side.createAcls([allow('may-CREATE', 'DESCRIBE', 'TOPIC', 'auto-')]);
  const rejected = ['CREATE-auto', 'DESCRIBE-auto', 'WRITE-auto', 'UNSEEN-auto', 'NONE-auto'];
  for (const [user, name] of [
    [ALICE, 'ALL-auto'],
    ['may-CREATE', 'auto-topic'],
  ] as const) {
    note(`${user} asks`, await side.ask(user, metadataOf(rejected, true)), { unordered: ['topics'] });
    note(`${user} asks for a new topic`, await side.ask(user, metadataOf([name], true)));
    await side.askUntil(user, metadataOf([name]));
  }
  note('the refused topics', await side.ask(ADMIN, metadataOf(rejected)), { unordered: ['topics'] });
};

const producers: Script = async (side, note) => {
  const own = { own: ['producerId'], unordered: ['responses'] };
  await createFilledTopics(side, ['WRITE-output']);
  const idempotent = await side.ask<InitProducerIdResponse>(ALICE, [22, 5, { transactionalId: null }]);
  const batch = batchOf(['once'], { producerId: idempotent.producerId, producerEpoch: 0, baseSequence: 0 });
  for (const user of ['may-IDEMPOTENT_WRITE', ALICE])
    note(
      `idempotent, from ${user}`,
      await side.ask(user, [0, 12, produceBody(['WRITE-output', 'READ-topic'], batch)]),
      own,
    );

  const transactionalId = 'WRITE-whole';
  const init: RawRequest = [22, 5, { transactionalId, transactionTimeoutMs: 900_000 }];
  const { producerId, producerEpoch } = note('init', await side.ask<InitProducerIdResponse>(ALICE, init), own);
  const producer = { transactionalId, producerId, producerEpoch };
  const records = batchOf(['x'], { producerId, producerEpoch, baseSequence: 0, isTransactional: true });
  // The broker adds the partitions in its own name, so alice needs no permission on the cluster or on __consumer_offsets.
  note(
    'write',
    await side.ask(ALICE, [0, 12, produceBody(['WRITE-output', 'READ-topic'], records, transactionalId)]),
    own,
  );
  const offsets = { ...commitBody('READ-whole', ['READ-topic', 'WRITE-output'], 1), ...producer };
  note('offsets', await side.ask(ALICE, [28, 5, offsets]));
  for (const user of [ALICE, ADMIN]) {
    const described = await side.ask(user, [65, 0, { transactionalIds: [transactionalId] }]);
    note(`${user} describes`, described, { own: ['producerId', 'transactionStartTimeMs'], unordered: ['topics'] });
  }
  note('commit', await side.ask(ALICE, [26, 5, { ...producer, committed: true }]), own);
  const committed: RawRequest = [9, 7, { groupId: 'READ-whole', topics: null, requireStable: true }];
  note('committed', await side.askUntil(ALICE, committed, (text) => text.includes('"committedOffset":1')));
};

const fetchSessions: Script = async (side, note) => {
  const names = ['session-kept', 'session-lost'];
  const acls = names.map((name) => allow(BOB, 'READ', 'TOPIC', name));
  await createFilledTopics(side, names);
  for (const version of [12, 17]) {
    await side.createAcls(acls);
    const topics = partitionsOf(names, { fetchOffset: 0, partitionMaxBytes: 10_000 });
    const { sessionId } = await side.ask<FetchResponse>(BOB, [1, version, { sessionEpoch: 0, topics }]);
    let sessionEpoch = 1;
    const fetch = async (what: string, user: string) => {
      const response = await side.ask(user, [1, version, { sessionId, sessionEpoch: sessionEpoch++ }]);
      note(`v${version} ${what}`, response, { own: ['sessionId'], unordered: ['responses'] });
    };
    await fetch('with both ACLs', BOB);
    await side.deleteAcls(acls.slice(1));
    await fetch('with one ACL', BOB);
    await fetch('again with one ACL', BOB);
    await fetch('in the session of another user', 'nobody');
    await side.createAcls(acls);
    await fetch('with both ACLs again', BOB);
  }
};

const shareSessions: Script = async (side, note) => {
  const groupId = 'session-share';
  const name = 'session-queue';
  const [onTopic, onGroup] = [allow(BOB, 'READ', 'TOPIC', name), allow(BOB, 'READ', 'GROUP', groupId)];
  await createFilledTopics(side, [name]);
  await side.askUntil(ADMIN, [91, 0, { groupId, topics: partitionsOf([name], { startOffset: 0 }) }]);
  await side.createAcls([onTopic, onGroup]);
  await joinUntil(side, BOB, [76, 1, heartbeatBody(groupId, [name])]);
  const accepting = (offset: number) =>
    partitionsOf([name], {
      acknowledgementBatches: [{ firstOffset: offset, lastOffset: offset, acknowledgeTypes: [1] }],
    });
  const send = async (what: string, apiKey: number, shareSessionEpoch: number, topics: Body[], maxWaitMs = 0) => {
    const limits = { maxWaitMs, minBytes: 1, maxBytes: 10_000, maxRecords: 10, batchSize: 10 };
    note(what, await side.ask(BOB, [apiKey, 2, { groupId, memberId: 'member', shareSessionEpoch, topics, ...limits }]));
  };
  await send('fetch', 78, 0, partitionsOf([name]), 20_000);
  await side.deleteAcls([onTopic]);
  await side.askUntil(ADMIN, [0, 12, produceBody([name], batchOf(['new']))]);
  await send('fetch without READ on the topic', 78, 1, []);
  await send('fetch and accept without it', 78, 2, accepting(0));
  await send('accept without it', 79, 3, accepting(1));
  note('heartbeat without it', await side.ask(BOB, [76, 1, heartbeatBody(groupId, [name], 'second')]));
  await side.createAcls([onTopic]);
  await side.deleteAcls([onGroup]);
  await send('fetch without READ on the group', 78, 4, []);
  await send('close without it', 79, -1, []);
  await side.createAcls([onGroup]);
  await send('accept with both ACLs', 79, 4, accepting(0));
  await send('fetch with both ACLs', 78, 5, [], 20_000);
};

const regularExpressions: Script = async (side, note) => {
  const subscribe = (groupId: string, subscribedTopicRegex: string): RawRequest => [
    68,
    1,
    { ...heartbeatBody(groupId, []), subscribedTopicRegex },
  ];
  const own = { unordered: ['topicPartitions'], own: ['memberEpoch', 'groupEpoch', 'assignmentEpoch'] };
  note(
    'alice gets the topics that she may describe',
    await joinUntil(side, ALICE, subscribe('READ-regex', '.*-topic')),
    own,
  );
  await side.createAcls([
    allow(BOB, 'READ', 'GROUP', 'regex'),
    allow(BOB, 'DESCRIBE', 'TOPIC', '*'),
    deny(BOB, 'ALL', 'TOPIC', 'NONE-'),
  ]);
  note('a denial hides a topic', await joinUntil(side, BOB, subscribe('regex', '(NONE|READ)-topic')), own);
  await side.deleteAcls([{ principal: `User:${BOB}` }]);
};

const internalTopicsOfStreams: Script = async (side, note) => {
  const start = (applicationId: string, groupId: string): RawRequest => [
    88,
    1,
    { ...heartbeatBody(groupId, []), topology: wordCount(applicationId, 'READ-topic') },
  ];
  const topicsOf = (id: string) => [`${id}-counts-repartition`, `${id}-counts-changelog`];
  note('without CREATE', await side.ask(ALICE, start('DESCRIBE-app', 'READ-app')));
  await side.createAcls([allow(ALICE, 'CREATE', 'TOPIC', 'DESCRIBE-half-counts-changelog')]);
  note('with CREATE on one of two', await side.ask(ALICE, start('DESCRIBE-half', 'READ-half')));
  note('with CREATE', await side.ask(ALICE, start('ALL-app', 'READ-other-app')));
  await side.askUntil(ALICE, metadataOf(topicsOf('ALL-app')));
  const rejected = metadataOf([...topicsOf('DESCRIBE-app'), ...topicsOf('DESCRIBE-half')]);
  note('the refused topics', await side.ask(ADMIN, rejected), { unordered: ['topics'] });

  await side.createAcls([deny(ALICE, 'DESCRIBE', 'TOPIC', 'ALL-app-counts-changelog')]);
  note('an internal topic is hidden', await side.ask(ALICE, [89, 1, { groupIds: ['READ-other-app'] }]));
};

export function scripts(sides: Sides): void {
  test.each<[string, Script]>([
    ['a request in an envelope has the permissions of its own user', envelopes],
    ['Metadata creates a topic only for a user who may create it', automaticTopics],
    ['idempotent and transactional producers need no permission on the cluster', producers],
    ['a fetch session loses a topic with its ACL', fetchSessions],
    ['a share session loses a topic or its group with the ACL', shareSessions],
    ['a regular expression matches only topics that the member may describe', regularExpressions],
    ['the internal topics of a streams group need CREATE', internalTopicsOfStreams],
  ])('%s', (_, script) => expectSame(sides, script));
}
