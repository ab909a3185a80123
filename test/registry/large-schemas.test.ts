/**
 * Goal: schemas of 1 MB are stored, normalized, compared and read again. A comparison has a budget of steps, so a quadratic one
 * fails here. With OTTLA_FIGURES=1 the longest stall of the event loop is checked, too.
 */
import { afterAll, beforeAll, expect, test } from 'vitest';
import { systemClock } from '../../src/base/clock.ts';
import { defaultEnvironment } from '../../src/client/environment.ts';
import { SchemasTopic } from '../../src/registry/store/schemas-topic.ts';
import { startBroker } from '../../src/testing/start-broker.ts';
import { CHECKS_FIGURES, expectFigureBelow } from '../support/figures.ts';
import { ask, registryAt } from './harness.ts';
import { LARGE_SCHEMAS } from './large-schemas.ts';

let broker: Awaited<ReturnType<typeof startBroker>>;
beforeAll(async () => {
  broker = await startBroker();
});
afterAll(() => broker.close());

/** Watches the event loop. A stall counts with its processor time where that is less, so that other programs change it little. */
function watchStalls(): { longestMs: number; stop(): void } {
  let [startMs, startUsage] = [performance.now(), process.cpuUsage()];
  const timer = setInterval(() => {
    const { user, system } = process.cpuUsage(startUsage);
    watch.longestMs = Math.max(watch.longestMs, Math.min(performance.now() - startMs, (user + system) / 1000));
    [startMs, startUsage] = [performance.now(), process.cpuUsage()];
  }, 1);
  const watch = { longestMs: 0, stop: () => clearInterval(timer) };
  return watch;
}

test.each(LARGE_SCHEMAS)('%s with %s', { timeout: 120_000 }, async (schemaType, shape, make) => {
  const registry = registryAt(broker.bootstrapServers);
  const subject = `:.${schemaType}:${shape.replaceAll(' ', '-')}`;
  const bodies = [0, 1].map((variant) => ({ schemaType, schema: make(variant) }));
  const stalls = watchStalls();
  try {
    for (const [i, query] of ['', '?normalize=true&format=serialized'].entries()) {
      const { status, body } = await ask(registry, `POST /subjects/${subject}/versions${query}`, bodies[i]);
      expect([status, (body as { message?: string }).message?.slice(0, 400)]).toEqual([200, undefined]);
    }
    expect(await ask(registry, `GET /subjects/${subject}/versions`)).toMatchObject({ body: [1, 2] });
    if (CHECKS_FIGURES) process.stdout.write(`${schemaType} with ${shape}: ${Math.round(stalls.longestMs)} ms\n`);
    expectFigureBelow('the longest stall in ms', stalls.longestMs, 1000);
  } finally {
    stalls.stop();
    registry.close();
  }
});

test('the topic is read in turns, also when one response has many large schemas', async () => {
  const other = await startBroker();
  const registry = registryAt(other.bootstrapServers);
  let pauses = 0;
  const schedule: typeof systemClock.schedule = (delayMs, run) => {
    if (delayMs === 1) pauses++;
    return systemClock.schedule(delayMs, run);
  };
  const clock = { nowMs: () => systemClock.nowMs(), monotonicMs: () => systemClock.monotonicMs(), schedule };
  const properties = new Map([['bootstrap.servers', other.bootstrapServers]]);
  const topic = new SchemasTopic({ properties, environment: { ...defaultEnvironment, clock } });
  try {
    for (let i = 0; i < 8; i++) {
      const schema = JSON.stringify({ title: String(i).repeat(1_100_000) });
      await ask(registry, `POST /subjects/s${i}/versions`, { schemaType: 'JSON', schema });
    }
    await topic.catchUp();
    expect(topic.state.schemas(false)).toHaveLength(8);
    expect(pauses).toBeGreaterThanOrEqual(8);
  } finally {
    topic.close();
    registry.close();
    await other.close();
  }
});
