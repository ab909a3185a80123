/** Goal: ottla answers the requests about delegation tokens as Apache Kafka 4.4 does, for every user and kind of listener. */

import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { AclOperation, AclPattern, AclPermission, AclResource } from '../../../../src/common/protocol/acls.ts';
import type { CreateDelegationTokenResponse } from '../../../../src/common/protocol/messages/38-create-delegation-token.ts';
import type { DescribeDelegationTokenResponse } from '../../../../src/common/protocol/messages/41-describe-delegation-token.ts';
import { apis } from '../../../../src/common/protocol/messages/all.ts';
import { tokenHmac } from '../../../../src/common/security/delegation-tokens.ts';
import { KafkaNode } from '../../../support/kafka-node.ts';
import { apacheKafka, createTempDir, freePort, isMissing, removeTempDir } from '../../../support/processes.ts';
import { connectAs, SECURED_CONFIGS, SecuredBroker } from '../../../support/secured-broker.ts';
import {
  expectSameRecording,
  type RawRequest,
  type ResponseRecorder,
  sendRawRequest,
} from '../../../support/side-by-side.ts';
import { until } from '../../../support/wait.ts';

const LISTENERS = ['PLAINTEXT', 'LOGIN', 'CONTROLLER'];
const HIDDEN = ['tokenId', ...['issue', 'expiry', 'max'].flatMap((time) => [`${time}Timestamp`, `${time}TimestampMs`])];
const user = (principalName: string, principalType = 'User') => ({ principalType, principalName });
const forOwner = (name: string) => ({ ownerPrincipalType: 'User', ownerPrincipalName: name });

/** The addresses of a node's listeners, in the order of LISTENERS and separated by commas. */
type Addresses = string;

async function answerAs<T>(addresses: Addresses, name: string, [apiKey, version, body]: RawRequest): Promise<T> {
  const api = apis.get(apiKey);
  if (api === undefined) throw new Error(`there is no API ${apiKey}`);
  const connection = await connectAs(addresses.split(',')[1] ?? '', name);
  return (await connection.send(api.request, api.response, version, body).finally(() => connection.close())) as T;
}

async function withoutLogin(addresses: Addresses, note: ResponseRecorder): Promise<void> {
  const [plaintext = '', , controller = ''] = addresses.split(',');
  const hmac = Buffer.alloc(64);
  const cases: RawRequest[] = [
    [38, 1, {}],
    [38, 3, forOwner('bob')],
    [39, 2, { hmac }],
    [40, 2, { hmac }],
    [41, 3, { owners: null }],
  ];
  for (const request of cases) {
    note(`API ${request[0]} on a broker`, await sendRawRequest(plaintext, request));
    note(`API ${request[0]} on a controller`, await sendRawRequest(controller, request));
  }
}

async function lifeOfTokens(addresses: Addresses, note: ResponseRecorder): Promise<void> {
  const send = async <T>(name: string, request: RawRequest) =>
    note(`${name}: ${request[0]} ${Object.keys(request[2])}`, await answerAs<T>(addresses, name, request));
  const describeAs = async (name: string, owners: unknown, version = 3) => {
    const response = await answerAs<DescribeDelegationTokenResponse>(addresses, name, [41, version, { owners }]);
    return { ...response, tokens: response.tokens.toSorted((a, b) => a.principalName.localeCompare(b.principalName)) };
  };
  // Kafka's nodes learn of a change after they have answered.
  const untilSeen = (name: string, count: number) =>
    until(`${name} sees ${count} tokens`, async () => (await describeAs(name, null)).tokens.length === count, 60_000);

  await send('alice', [38, 3, forOwner('dora')]);
  await send('alice', [38, 3, { renewers: [user('bob', 'Group')] }]);
  await send('alice', [38, 3, { ownerPrincipalType: null, ownerPrincipalName: 'x' }]);
  const own = await send<CreateDelegationTokenResponse>('alice', [
    38,
    2,
    { renewers: [user('bob')], maxLifetimeMs: 3_600_000 },
  ]);
  const doras = await send<CreateDelegationTokenResponse>('admin', [38, 3, { ...forOwner('dora'), maxLifetimeMs: -1 }]);
  for (const { issueTimestampMs, expiryTimestampMs, maxTimestampMs, hmac, tokenId } of [own, doras]) {
    note('lifetimes', [expiryTimestampMs - issueTimestampMs, maxTimestampMs - issueTimestampMs]);
    expect(Buffer.from(hmac)).toEqual(tokenHmac(SECURED_CONFIGS['delegation.token.secret.key'] ?? '', tokenId));
  }
  await untilSeen('admin', 2);
  for (const name of ['admin', 'alice', 'bob', 'carol']) {
    for (const owners of [null, [], [user('bob')], [user('admin'), user('nobody')]]) {
      note(`${name} describes ${JSON.stringify(owners)}`, await describeAs(name, owners, name === 'bob' ? 1 : 3));
    }
  }
  const acl = { resourceType: AclResource.USER, resourceName: 'User:dora', resourcePatternType: AclPattern.LITERAL };
  const entry = {
    principal: 'User:carol',
    host: '*',
    operation: AclOperation.ALL,
    permissionType: AclPermission.ALLOW,
  };
  await send('admin', [30, 3, { creations: [{ ...acl, ...entry }] }]);
  await untilSeen('carol', 1);
  await send('carol', [38, 3, forOwner('dora')]);
  for (const hmac of [Buffer.alloc(0), doras.hmac, own.hmac]) {
    for (const name of ['admin', 'bob']) {
      await send(name, [39, 2, { hmac, renewPeriodMs: -1 }]);
      await send(name, [40, 1, { hmac, expiryTimePeriodMs: 600_000 }]);
    }
  }
  await untilSeen('admin', 3);
  await send('alice', [40, 2, { hmac: own.hmac, expiryTimePeriodMs: -1 }]);
  await untilSeen('admin', 2);
}

describe.skipIf(isMissing(apacheKafka))('delegation tokens, side by side with Apache Kafka', () => {
  let ours: SecuredBroker | undefined;
  let kafka: KafkaNode | undefined;
  const pair = { ours: '', theirs: '' };
  const directory = createTempDir();

  beforeAll(async () => {
    const broker = await SecuredBroker.start();
    ours = broker;
    pair.ours = LISTENERS.map((name) => broker.address(name)).join(',');
    const addresses: string[] = [];
    for (const _ of LISTENERS) addresses.push(`localhost:${await freePort()}`);
    pair.theirs = addresses.join(',');
    const listeners = LISTENERS.map((name, i) => `${name}://${addresses[i]}`).join(',');
    const properties = {
      ...SECURED_CONFIGS,
      'process.roles': 'broker,controller',
      'node.id': '1',
      'controller.listener.names': 'CONTROLLER',
      'controller.quorum.bootstrap.servers': addresses[2] ?? '',
      listeners,
      'advertised.listeners': listeners,
    };
    kafka = await KafkaNode.start({
      directory,
      clusterId: 'AAAAAAAAAAAAAAAAAAABAA',
      properties,
      format: ['--standalone'],
    });
  }, 300_000);

  afterAll(async () => {
    await ours?.close();
    await kafka?.stop('SIGKILL');
    removeTempDir(directory);
  }, 60_000);

  test('an unauthenticated client gets the same responses', () => expectSameRecording(pair, withoutLogin));
  test(
    'users create, describe, renew and expire tokens',
    () => expectSameRecording(pair, lifeOfTokens, HIDDEN),
    300_000,
  );
});
