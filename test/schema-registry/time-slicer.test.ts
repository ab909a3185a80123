/** Goal: the work on a large schema holds up no other client. The tests count turns of the event loop, and assert no time. */
import { expect, test } from 'vitest';
import { defaultEnvironment } from '../../src/client/environment.ts';
import { type Clock, systemClock } from '../../src/common/base/clock.ts';
import { SteppedTaskScheduler } from '../../src/schema-registry/time-slicer.ts';
import { startBroker } from '../../src/testing/start-broker.ts';
import { SimulatedClock } from '../e2e/simulation/simulated-clock.ts';
import { turn } from '../e2e/simulation/timeline.ts';
import { until } from '../support/wait.ts';
import { ask, avroRecord, registryAt } from './harness.ts';

test('no two long steps share a turn, and requests take turns', async () => {
  const clock = new SimulatedClock();
  const steps = new SteppedTaskScheduler(clock);
  const events: string[] = [];
  function* work(name: string) {
    for (let i = 0; i < 2; i++) {
      if (i > 0) yield;
      events.push(name);
      clock.freeze(300);
    }
  }
  const all = Promise.all(['a', 'b', 'c'].map((name) => steps.runAll(work(name))));
  do {
    await turn();
    events.push('|');
  } while (clock.step());
  await all;
  expect(events.join('')).toMatch(/^(?:[abc]\|\|+){6}$/);
  expect(new Set(events.filter((event) => event !== '|').slice(0, 4))).toEqual(new Set(['a', 'b', 'c']));
});

test('another client registers and reads while a large schema is registered', async () => {
  const broker = await startBroker();
  // With this clock every step seems long, so the large schema needs a turn for each of its references.
  let isSlow = true;
  let aheadMs = 0;
  const clock: Clock = {
    nowMs: () => systemClock.nowMs(),
    monotonicMs: () => {
      if (isSlow) aheadMs += 6;
      return systemClock.monotonicMs() + aheadMs;
    },
    schedule: (delayMs, run) => systemClock.schedule(delayMs, run),
  };
  const registry = registryAt(broker.bootstrapServers, { clientEnvironment: { ...defaultEnvironment, clock } });
  try {
    await ask(registry, 'PUT /config', { compatibility: 'FULL' });
    const schema = JSON.stringify({ items: Array.from({ length: 50_000 }, () => ({ $ref: '#' })) });
    const startMs = aheadMs;
    const large = ask(registry, 'POST /subjects/large/versions', { schemaType: 'JSON', schema });
    await until('the large schema is being read', () => aheadMs > startMs + 500);
    expect(await ask(registry, 'POST /subjects/small/versions', { schema: avroRecord('R') })).toMatchObject({
      body: { id: 1 },
    });
    expect(await ask(registry, 'GET /subjects')).toMatchObject({ body: ['small'] });
    isSlow = false;
    expect(await large).toMatchObject({ body: { id: 2 } });
  } finally {
    registry.close();
    await broker.close();
  }
});
