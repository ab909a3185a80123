/** Goal: an old broker gets pipelined requests one by one and in their order, and no request waits behind a slow one. */
import { expect, test } from 'vitest';
import { NO_VERSIONS, NodeVersions } from '../../../src/common/network/node-versions.ts';
import { Pacer, stallsOnBufferedRequests } from '../../../src/common/network/pacer.ts';
import { ApiKey } from '../../../src/common/protocol/api-keys.ts';
import { ManualClock } from '../../support/clock.ts';

function paced(...names: string[]): { clock: ManualClock; pacer: Pacer; written: string[] } {
  const [clock, written] = [new ManualClock(), [] as string[]];
  const pacer = new Pacer(clock);
  for (const name of names) pacer.add(() => written.push(name));
  return { clock, pacer, written };
}

test('a request follows the last response, or a gap', () => {
  const { clock, pacer, written } = paced('a', 'b', 'c', 'd');
  expect(written).toEqual(['a']);
  pacer.onResponse();
  expect(written).toEqual(['a', 'b']);
  clock.advance(20);
  pacer.onResponse();
  expect(written).toEqual(['a', 'b', 'c']);
  pacer.onResponse();
  expect(written).toEqual(['a', 'b', 'c', 'd']);
});

test('flush writes the waiting requests, and close drops them', () => {
  const [flushed, closed] = [paced('a', 'b', 'c'), paced('a', 'b')];
  flushed.pacer.flush();
  closed.pacer.close();
  closed.clock.advance(1000);
  expect([flushed.written, closed.written]).toEqual([['a', 'b', 'c'], ['a']]);
});

test('only brokers before Kafka 3.5 need it', () => {
  const withFetch = (maxVersion: number): NodeVersions =>
    new NodeVersions({ ...NO_VERSIONS.response, apiKeys: [{ apiKey: ApiKey.Fetch, minVersion: 0, maxVersion }] });
  expect([withFetch(12), withFetch(15), NO_VERSIONS].map(stallsOnBufferedRequests)).toEqual([true, false, false]);
});
