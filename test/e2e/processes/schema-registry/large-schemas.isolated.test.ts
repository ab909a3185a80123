/**
 * Goal: schemas of 1 MB are stored, normalized, compared and read again. A comparison has a budget of steps, so a quadratic one
 * fails here. The rest of the work is split into steps, and `time-slicer.test.ts` shows that other clients are served between them.
 */
import { afterAll, beforeAll, expect, test, vi } from 'vitest';
import { defaultEnvironment } from '../../../../src/client/environment.ts';
import { type Clock, systemClock } from '../../../../src/common/base/clock.ts';
import { SchemasTopic } from '../../../../src/schema-registry/store/schemas-topic.ts';
import { startBroker } from '../../../../src/testing/start-broker.ts';
import { ask, registryAt } from '../../../schema-registry/harness.ts';
import { LARGE_SCHEMAS } from '../../../schema-registry/large-schemas.ts';

let broker: Awaited<ReturnType<typeof startBroker>>;
beforeAll(async () => {
  broker = await startBroker();
});
afterAll(() => broker.close());

const counted = vi.hoisted(() => ({ steps: 0 }));
vi.mock(import('../../../../src/schema-registry/time-slicer.ts'), async (original) => {
  const module = await original();
  class CountedSteps extends module.SteppedTaskScheduler {
    constructor(clock: Clock) {
      super(clock);
      const { run } = this;
      const countAndRun: typeof run = (work) => {
        counted.steps++;
        return run(work);
      };
      Object.assign(this, { run: countAndRun });
    }
  }
  return { ...module, SteppedTaskScheduler: CountedSteps };
});

/**
 * The steps of the two registrations. With fewer, two passes over a whole schema share a step, and other clients wait for both.
 * Each reference of a JSON Schema has its own step, and so has each Protobuf message that is serialized.
 */
const MIN_STEPS: Readonly<Record<string, number>> = {
  AVRO: 21,
  JSON: 25,
  'JSON references': 20_000,
  PROTOBUF: 37,
  'PROTOBUF messages': 20_000,
};

test.each(LARGE_SCHEMAS)(
  '%s with %s is registered in many short steps',
  { timeout: 120_000 },
  async (schemaType, shape, make) => {
    const registry = registryAt(broker.bootstrapServers);
    const subject = `:.${schemaType}:${shape.replaceAll(' ', '-')}`;
    const bodies = [0, 1].map((variant) => ({ schemaType, schema: make(variant) }));
    counted.steps = 0;
    try {
      for (const [i, query] of ['', '?normalize=true&format=serialized'].entries()) {
        const { status, body } = await ask(registry, `POST /subjects/${subject}/versions${query}`, bodies[i]);
        expect([status, (body as { message?: string }).message?.slice(0, 400)]).toEqual([200, undefined]);
      }
      expect(await ask(registry, `GET /subjects/${subject}/versions`)).toMatchObject({ body: [1, 2] });
      expect(counted.steps).toBeGreaterThanOrEqual(
        MIN_STEPS[`${schemaType} ${shape}`] ?? MIN_STEPS[schemaType] ?? Number.NaN,
      );
    } finally {
      registry.close();
    }
  },
);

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
