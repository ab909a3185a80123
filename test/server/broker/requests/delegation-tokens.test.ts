/** Goal: only a user who has proved a name gets a token, also through a broker that forwards the request to another node. */

import { expect, test } from 'vitest';
import { ErrorCode } from '../../../../src/common/protocol/error-codes.ts';
import {
  createDelegationTokenRequest,
  createDelegationTokenResponse,
} from '../../../../src/common/protocol/messages/38-create-delegation-token.ts';
import {
  expireDelegationTokenRequest,
  expireDelegationTokenResponse,
} from '../../../../src/common/protocol/messages/40-expire-delegation-token.ts';
import { mayManageTokens } from '../../../../src/common/security/delegation-tokens.ts';
import { ANONYMOUS } from '../../../../src/common/security/principal.ts';
import type { KafkaConnection } from '../../../support/raw-client.ts';
import { connectAs, SECURED_CONFIGS } from '../../../support/secured-broker.ts';
import { clusters } from '../cluster-harness.ts';

const { startAll, connect } = clusters();
const ALICE = { type: 'User', name: 'alice' };

test.each([
  [true, ALICE, 'SASL_PLAINTEXT'],
  [true, ALICE, 'SSL'],
  [true, ALICE, undefined],
  [false, ANONYMOUS, 'SSL'],
  [false, ANONYMOUS, 'PLAINTEXT'],
  [false, { ...ALICE, isTokenAuthenticated: true }, 'SASL_SSL'],
  [false, { ...ALICE, isTokenAuthenticated: true }, undefined],
])('allowed is %s for %j on %s', (isAllowed, principal, securityProtocol) => {
  expect(mayManageTokens(principal, securityProtocol)).toBe(isAllowed);
});

test('a broker forwards the requests of a user, and rejects those from a plaintext listener itself', async () => {
  const calm = { ...SECURED_CONFIGS, 'broker.session.timeout.ms': '30000' };
  const nodes = await startAll([
    { id: 1, roles: 'controller', properties: calm },
    { id: 2, roles: 'broker', properties: { ...calm, listeners: 'PLAINTEXT://localhost:0,LOGIN://localhost:0' } },
  ]);
  const [controller, broker] = [nodes.get(1), nodes.get(2)];
  if (controller === undefined || broker === undefined) throw new Error('a node is missing');
  const create = (connection: KafkaConnection, version = 3) =>
    connection.send(createDelegationTokenRequest, createDelegationTokenResponse, version, { maxLifetimeMs: -1 });
  for (const node of [broker, controller]) {
    expect((await create(await connect(node), 1)).errorCode).toBe(ErrorCode.DELEGATION_TOKEN_REQUEST_NOT_ALLOWED);
  }
  const alice = await connectAs(`localhost:${broker.port('LOGIN')}`, 'alice');
  const token = await create(alice);
  expect(token).toMatchObject({ errorCode: 0, principalName: 'alice', tokenRequesterPrincipalName: 'alice' });
  expect(await create(alice, 2)).toMatchObject({ errorCode: 0, principalName: 'alice' });
  const body = { hmac: token.hmac, expiryTimePeriodMs: -1 };
  const expire = () => alice.send(expireDelegationTokenRequest, expireDelegationTokenResponse, 2, body);
  expect([(await expire()).errorCode, (await expire()).errorCode]).toEqual([0, ErrorCode.DELEGATION_TOKEN_NOT_FOUND]);
  alice.close();
});
