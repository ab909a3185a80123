/** Goal: the controller gives delegation tokens Kafka's lifetimes, lets only their users change them, and removes old ones. */

import { createHmac } from 'node:crypto';
import { expect, test } from 'vitest';
import { ErrorCode } from '../../../src/common/protocol/error-codes.ts';
import { ControllerHarness } from './harness.ts';

const CONFIG = {
  'delegation.token.secret.key': 'key',
  'delegation.token.expiry.time.ms': '1000',
  'delegation.token.max.lifetime.ms': '2500',
  'delegation.token.expiry.check.interval.ms': '5000',
};
const user = (name: string) => ({ type: 'User', name });

/** Makes a token of alice that bob may renew. Times are counted from now. */
function newToken(config: Record<string, string> = CONFIG, maxLifetimeMs = -1) {
  const harness = ControllerHarness.active(config);
  const startMs = harness.clock.nowMs();
  const renewers = [{ principalType: 'User', principalName: 'bob' }];
  const request = { ownerPrincipalType: 'User', ownerPrincipalName: 'alice', renewers, maxLifetimeMs };
  const created = harness.response('createToken', request, user('admin'));
  const hmac = Buffer.from(created.hmac ?? []);
  const outcome = ({ errorCode, expiryTimestampMs }: { errorCode: number; expiryTimestampMs: number }) =>
    errorCode === ErrorCode.NONE ? { expiresMs: expiryTimestampMs - startMs } : errorCode;
  return {
    harness,
    created,
    times: [created.expiryTimestampMs, created.maxTimestampMs].map((timeMs) => Number(timeMs) - startMs),
    renew: (name: string, renewPeriodMs = -1) =>
      outcome(harness.response('renewToken', { hmac, renewPeriodMs }, user(name))),
    expire: (name: string, expiryTimePeriodMs = -1) =>
      outcome(harness.response('expireToken', { hmac, expiryTimePeriodMs }, user(name))),
    stored: () => [...harness.loader.image.security.delegationTokens.values()],
  };
}

test('the HMAC is made from the id, and the log has neither it nor the key', () => {
  const { harness, created, stored } = newToken();
  const hmac = createHmac('sha512', 'key').update(String(created.tokenId)).digest();
  expect(created.hmac).toEqual(hmac);
  expect(stored()).toMatchObject([{ owner: 'User:alice', requester: 'User:admin', renewers: ['User:bob'] }]);
  expect(Buffer.concat(harness.log).includes(hmac)).toBe(false);
});

test.each([
  [-1, [1000, 2500]],
  [0, [1000, 2500]],
  [400, [400, 400]],
  [Number.POSITIVE_INFINITY, [1000, 2500]],
])('a request for a lifetime of %d ms gets the expiry and maximum times %j', (maxLifetimeMs, times) => {
  expect(newToken(CONFIG, maxLifetimeMs).times).toEqual(times);
});

test('a lifetime beyond the safe integers has no end', () => {
  const config = { ...CONFIG, 'delegation.token.max.lifetime.ms': String(Number.MAX_SAFE_INTEGER) };
  expect(newToken(config).stored()[0]?.maxTimestamp).toBe(Number.POSITIVE_INFINITY);
});

test('a renewal gives the configured time at most, and never more than the maximum lifetime', () => {
  const { harness, renew } = newToken();
  harness.clock.runFor(900);
  expect([renew('alice', 50), renew('alice', 9000)]).toEqual([{ expiresMs: 950 }, { expiresMs: 1900 }]);
  harness.clock.runFor(900);
  expect(renew('bob')).toEqual({ expiresMs: 2500 });
  harness.clock.runFor(701);
  expect(renew('bob')).toBe(ErrorCode.DELEGATION_TOKEN_EXPIRED);
});

test('only the owner and the renewers may change a token; its requester may not', () => {
  const { renew, expire, stored } = newToken();
  const mismatch = ErrorCode.DELEGATION_TOKEN_OWNER_MISMATCH;
  expect([renew('admin'), expire('admin'), renew('carol')]).toEqual([mismatch, mismatch, mismatch]);
  expect([expire('bob', 2000), expire('bob')]).toEqual([{ expiresMs: 2000 }, { expiresMs: 0 }]);
  expect([stored(), renew('alice')]).toEqual([[], ErrorCode.DELEGATION_TOKEN_NOT_FOUND]);
});

test('an expired token is removed at the next check, and a valid one stays', () => {
  const expired = newToken();
  expired.harness.clock.runFor(4999);
  expect([expired.stored().length, expired.expire('alice', 10)]).toEqual([1, ErrorCode.DELEGATION_TOKEN_EXPIRED]);
  expired.harness.clock.runFor(2);
  expect(expired.stored()).toEqual([]);
  const valid = newToken({ ...CONFIG, 'delegation.token.expiry.check.interval.ms': '100' });
  valid.harness.clock.runFor(999);
  expect(valid.stored().length).toBe(1);
});

test.each([{}, { 'delegation.token.secret.key': '' }])('with the configs %j there are no tokens', (config) => {
  const { created, renew, expire } = newToken(config);
  const disabled = ErrorCode.DELEGATION_TOKEN_AUTH_DISABLED;
  expect([created.errorCode, renew('alice'), expire('alice')]).toEqual([disabled, disabled, disabled]);
});
