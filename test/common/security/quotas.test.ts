/** Goal: quotas are measured, chosen and shared as in Apache Kafka, and their memory is bounded. */
import { describe, expect, test } from 'vitest';
import { ClientQuotas } from '../../../src/common/security/quotas/client-quotas.ts';
import { type QuotaEntity, type QuotaKey, QuotaTable } from '../../../src/common/security/quotas/quota-table.ts';
import { SampledRate, TokenBucket } from '../../../src/common/security/quotas/rates.ts';
import { RequestMeter } from '../../../src/common/security/quotas/request-meter.ts';
import { ManualClock } from '../../support/clock.ts';

const WINDOWS = { count: 11, sizeMs: 1000 };

describe('a rate', () => {
  test('allows a quiet client the amount of ten windows, and asks for the time that the excess takes', () => {
    const rate = new SampledRate(WINDOWS);
    rate.record(10_000, 1000, 0);
    expect(rate.throttleTimeMs(1000, 0)).toBe(0);
    rate.record(2500, 1000, 0);
    expect(rate.throttleTimeMs(1000, 0)).toBe(2500);
    expect(rate.throttleTimeMs(1000, 10_999)).toBe(1501);
    expect(rate.throttleTimeMs(1000, 11_000)).toBe(0);
  });

  test('holds a client that obeys its pauses to the limit', () => {
    const rate = new SampledRate(WINDOWS);
    let sent = 0;
    for (let nowMs = 0; nowMs < 600_000; nowMs += 1 + rate.throttleTimeMs(1000, nowMs)) {
      rate.record(100, 1000, nowMs);
      sent += 100;
    }
    expect(sent / 600).toBeGreaterThan(950);
    expect(sent / 600).toBeLessThan(1100);
  });
});

test('a token bucket starts full, can be overdrawn, and fills up to the amount of all windows', () => {
  const bucket = new TokenBucket(WINDOWS);
  bucket.record(30, 2, 0);
  expect([0, 3000, 4000].map((nowMs) => bucket.throttleTimeMs(2, nowMs))).toEqual([4000, 1000, 0]);
  bucket.record(23, 2, 1_000_000);
  expect(bucket.throttleTimeMs(2, 1_000_000)).toBe(500);
});

describe('the quota of a client', () => {
  const tableOf = (...entities: QuotaEntity[]): QuotaTable => {
    const table = new QuotaTable(() => new SampledRate(WINDOWS));
    table.replace(entities.map((entity) => ({ key: 'producer_byte_rate', entity, limit: 1 })));
    return table;
  };
  const PRECEDENCE: QuotaEntity[] = [
    { user: 'alice', clientId: 'app' },
    { user: 'alice', clientId: null },
    { user: 'alice' },
    { user: null, clientId: 'app' },
    { user: null, clientId: null },
    { user: null },
    { clientId: 'app' },
    { clientId: null },
  ];

  test('is the most specific one', () => {
    for (const [i, entity] of PRECEDENCE.entries()) {
      const table = tableOf({ user: 'bob' }, { clientId: 'other' }, ...PRECEDENCE.slice(i).reverse());
      expect(table.sensorFor('alice', 'app')?.quota.entity).toEqual(entity);
    }
    expect(tableOf({ user: 'bob' }, { clientId: 'other' }).sensorFor('alice', 'app')).toBeUndefined();
  });

  test('is never that of a client id when the client has none', () => {
    expect(tableOf(...PRECEDENCE).sensorFor('alice', '')?.quota.entity).toEqual({ user: 'alice' });
    expect(tableOf({ clientId: null }).sensorFor('alice', '')).toBeUndefined();
  });

  test.each([
    [{ user: null }, { sameUser: true, sameId: false }],
    [{ clientId: null }, { sameUser: false, sameId: true }],
    [
      { user: null, clientId: null },
      { sameUser: false, sameId: false },
    ],
  ])('of %j is shared like this: %j', (entity, shared) => {
    const table = tableOf(entity);
    const usage = (user: string, clientId: string) => table.sensorFor(user, clientId)?.usage;
    const own = usage('alice', 'app');
    expect(usage('alice', 'app')).toBe(own);
    expect({ sameUser: usage('alice', 'other') === own, sameId: usage('bob', 'app') === own }).toEqual(shared);
    expect(usage('alicea', 'pp')).not.toBe(own);
  });

  test('is remembered for a busy client, and forgotten for a quiet one, while others invent ids', () => {
    const table = tableOf({ clientId: null });
    const usage = (clientId: string) => table.sensorFor('alice', clientId)?.usage;
    const longId = 'x'.repeat(30_000);
    const [busy, quiet] = [usage(longId), usage('quiet')];
    for (let i = 0; i < 20_000; i++) usage(i % 1000 === 0 ? longId : `id-${i}`);
    expect(usage(longId)).toBe(busy);
    expect(usage(`${longId}y`)).not.toBe(busy);
    expect(usage('quiet')).not.toBe(quiet);
  });
});

describe('a request', () => {
  const setUp = (limits: Partial<Record<QuotaKey, number>>) => {
    const clock = new ManualClock();
    const quotas = new ClientQuotas(WINDOWS, WINDOWS);
    const entity = { user: 'alice' };
    quotas.replace(Object.entries(limits).flatMap(([key, limit]) => (quotas.isKey(key) ? { key, entity, limit } : [])));
    return { clock, begin: () => new RequestMeter(quotas, clock, 'alice', 'app', clock.monotonicMs()) };
  };

  test('pays for its work, but not for its wait, and pauses for one window at most', () => {
    const { clock, begin } = setUp({ request_percentage: 1 });
    const waiting = begin();
    clock.advance(100);
    waiting.pause();
    clock.advance(60_000);
    waiting.resume();
    clock.advance(5);
    expect(waiting.computeThrottle()?.timeMs).toBe(500);
    const slow = begin();
    clock.advance(900);
    expect(slow.computeThrottle()?.timeMs).toBe(1000);
  });

  test('gets the longest pause of its quotas', () => {
    const { clock, begin } = setUp({ request_percentage: 1, producer_byte_rate: 100 });
    const meter = begin();
    clock.advance(500);
    meter.recordProduce(1300);
    expect(meter.computeThrottle()).toMatchObject({ timeMs: 3000, quota: { key: 'producer_byte_rate' } });
  });

  test('does not pause for the time that its change took to be committed', () => {
    const { clock, begin } = setUp({ controller_mutation_rate: 1 });
    const meter = begin();
    meter.recordMutation(15, false);
    clock.advance(1500);
    expect(meter.computeThrottle()?.timeMs).toBe(2500);
  });
});
