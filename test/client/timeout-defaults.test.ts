/** Goal: whichever times a user sets, ottla's own times give way, and the client accepts the result. */
import { expect, test } from 'vitest';
import { ClientConfig } from '../../src/client/client-config.ts';
import { producerConfig, producerDefinitions } from '../../src/client/producer/config.ts';
import { withClientDefaults } from '../../src/client/timeout-defaults.ts';

const OWN = Object.entries({
  'request.timeout.ms': '8000',
  'default.api.timeout.ms': '10000',
  'delivery.timeout.ms': '9000',
  'max.block.ms': '5000',
  'linger.ms': '20',
  'fetch.max.wait.ms': '500',
  'session.timeout.ms': '10000',
  'heartbeat.interval.ms': '1000',
});

test.each(OWN.map(([name]) => name))('any %s of the user counts', (name) => {
  for (const ms of [10, 400, 3000, 8001, 10_001, 30_000, 600_000]) {
    const settings = withClientDefaults(OWN, [[name, String(ms)]]);
    const msOf = (time: string): number => Number(settings.get(time));
    expect(msOf(name)).toBe(ms);
    expect(() => producerConfig(new ClientConfig('producer', settings, producerDefinitions).values)).not.toThrow();
    expect(msOf('heartbeat.interval.ms')).toBeLessThan(msOf('session.timeout.ms'));
    expect(msOf('fetch.max.wait.ms')).toBeLessThan(msOf('request.timeout.ms'));
  }
});

test("a producer's times do not shorten the requests of other clients", () => {
  const settings = withClientDefaults([['request.timeout.ms', '8000']], [['delivery.timeout.ms', '100']]);
  expect(settings.get('request.timeout.ms')).toBe('8000');
});

test('a malformed time stays for the client to reject, and changes no other one', () => {
  const given = [['request.timeout.ms', 'soon']] as const;
  expect(withClientDefaults(OWN, given)).toEqual(new Map([...OWN, ...given, ['ottla.throttled.timeout.ms', '60000']]));
});
