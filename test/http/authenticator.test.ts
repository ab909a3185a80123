/** Goal: HTTP logins cost the broker little, however many requests or guesses arrive, and guessing is slow. */
import { expect, test } from 'vitest';
import { systemRandom } from '../../src/common/base/random.ts';
import {
  type AuthPeer,
  credentialsOf,
  FAILURE_DELAY_MS,
  HttpAuthenticator,
  REAUTH_INTERVAL_MS,
} from '../../src/http/authenticator.ts';
import { ManualClock } from '../support/clock.ts';

const ALICE = { type: 'User', name: 'alice' };
const from = (remoteAddress: string, name = 'CLIENTS'): AuthPeer => ({ listener: { name }, remoteAddress });
const guess = (password: string) => ({ user: 'alice', password });
/** Lets all promises continue that can. */
const settle = () => new Promise(setImmediate);

function setUp() {
  const clock = new ManualClock();
  const state = { password: 'secret', checks: 0 };
  const logins = new HttpAuthenticator({
    clock,
    random: systemRandom,
    check: async ({ listener }, credentials) => {
      state.checks++;
      const isRight = 'password' in credentials && credentials.password === state.password;
      return isRight && listener.name === 'CLIENTS' ? ALICE : undefined;
    },
  });
  return { clock, state, logins };
}

test('a good password is checked once for many requests, and again after some seconds', async () => {
  const { clock, state, logins } = setUp();
  const ask = () => logins.authenticate(from('10.0.0.1'), guess('secret'));
  expect(await Promise.all(Array.from({ length: 100 }, ask))).toEqual(Array(100).fill(ALICE));
  state.password = 'changed';
  expect(await ask()).toEqual(ALICE);
  expect(state.checks).toBe(1);
  clock.advance(REAUTH_INTERVAL_MS);
  expect(await ask()).toBeUndefined();
});

test('a password of one listener is not remembered for another one', async () => {
  const { clock, logins } = setUp();
  await logins.authenticate(from('10.0.0.1'), guess('secret'));
  const other = logins.authenticate(from('10.0.0.1', 'ADMINS'), guess('secret'));
  await settle();
  clock.advance(FAILURE_DELAY_MS);
  expect(await other).toBeUndefined();
});

test('an address gets one guess after another, and other addresses do not wait for it', async () => {
  const { clock, state, logins } = setUp();
  let answered = 0;
  for (let i = 0; i < 10; i++) void logins.authenticate(from('10.0.0.66'), guess(`${i}`)).then(() => answered++);
  await settle();
  expect([state.checks, answered]).toEqual([1, 0]);
  expect(await logins.authenticate(from('10.0.0.1'), guess('secret'))).toEqual(ALICE);
  clock.advance(FAILURE_DELAY_MS);
  await settle();
  expect([state.checks, answered]).toEqual([3, 1]);
});

test('only so many guesses from many addresses may wait', async () => {
  const { state, logins } = setUp();
  let rejected = 0;
  for (let i = 0; i < 1000; i++) logins.authenticate(from(`fe80::${i}`), guess(`${i}`)).catch(() => rejected++);
  await settle();
  expect({ rejected, checks: state.checks }).toEqual({ rejected: 744, checks: 256 });
});

test('a flood of guesses does not learn which password is remembered, and does not end a session', async () => {
  const { logins } = setUp();
  const tab = from('127.0.0.1');
  await logins.authenticate(tab, guess('secret'));
  for (let i = 0; i < 16; i++) void logins.authenticate(from('127.0.0.1'), guess(`${i}`));
  await expect(logins.authenticate(from('127.0.0.1'), guess('wrong'))).rejects.toMatchObject({ status: 429 });
  await expect(logins.authenticate(from('127.0.0.1'), guess('secret'))).rejects.toMatchObject({ status: 429 });
  expect(await logins.authenticate(tab, guess('secret'))).toEqual(ALICE);
});

test.each([
  [`Basic ${Buffer.from('jörg:a:b').toString('base64')}`, { user: 'jörg', password: 'a:b' }],
  ['bearer abc.def.', { token: 'abc.def.' }],
  [`Basic ${Buffer.from('no colon').toString('base64')}`, undefined],
  ['Digest abc', undefined],
  ['', undefined],
])('the header "%s" gives the credentials %j', (header, credentials) => {
  expect(credentialsOf(header)).toEqual(credentials);
});
