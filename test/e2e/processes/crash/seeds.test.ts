/**
 * Goal: a seed is never half there in silence. A broker dies at a random change of its disk during a reseed, a restore or a seed over HTTP,
 * or its disk gets full. After the next start, with or without --seed, it has either the whole seeds or all that it had before the call.
 * OTTLA_CRASH_SEED and OTTLA_CRASH_ROUNDS choose other runs.
 */
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { createPartitions } from '../../../../src/client/admin/topics/topic-changes.ts';
import { seededRandom } from '../../../../src/common/base/random.ts';
import { committed, directoryWith, seedFile, withAdmin } from '../../../services/test-api/seeds/harness.ts';
import { type ServedBroker, serve } from '../../../support/processes.ts';
import { seedOf } from '../../../support/seeds.ts';

const SEED = seedOf(1, 'OTTLA_CRASH_SEED');
const ROUNDS = Number(process.env['OTTLA_CRASH_ROUNDS'] ?? 7);
const FAULTY_DISK = join(import.meta.dirname, '../../crash/faulty-disk.cjs');
/** The records need several batches. */
const VALUES = Array.from({ length: 300 }, (_, i) => `${i}`.padEnd(100, '.'));
const SMALL_BATCHES = { 'max.message.bytes': '20000' };
const seedWithTopic = (topic: string) => ({
  schemas: [{ subject: `${topic}-value`, schema: '"string"' }],
  topics: [
    { name: topic, configs: SMALL_BATCHES, records: VALUES },
    { name: `${topic}-small`, records: ['s'] },
  ],
  groups: [{ id: topic, offsets: { [topic]: 7 } }],
});
const WHOLE = { values: VALUES, small: ['s'], read: 7, hasSchema: true };

async function call(broker: ServedBroker, path: string, body?: object): Promise<Record<string, unknown> | undefined> {
  const post = body && { method: 'POST', body: JSON.stringify(body) };
  const response = await fetch(`http://${broker.bootstrap}/ottla/v1${path}`, post);
  return response.ok ? ((await response.json()) as Record<string, unknown>) : undefined;
}

async function contentOf(broker: ServedBroker, topic: string) {
  const recordsOf = async (name: string) =>
    ((await call(broker, `/topics/${name}/records`))?.['records'] ?? []) as { value: string; offset: number }[];
  const [records, small] = [await recordsOf(topic), await recordsOf(`${topic}-small`)];
  const offset = (await committed(broker.ready, topic))[`${topic}-0`];
  return {
    values: records.map(({ value }) => value),
    small: small.map(({ value }) => value),
    read: offset === undefined ? undefined : offset - (records[0]?.offset ?? 0),
    hasSchema: (await fetch(`http://${broker.bootstrap}/subjects/${topic}-value/versions`)).ok,
  };
}

test(`a seed is whole or untouched after a crash, seed ${SEED}`, { timeout: 60_000 + ROUNDS * 20_000 }, async () => {
  const random = seededRandom(SEED);
  const dataDir = directoryWith();
  const file = seedFile(JSON.stringify(seedWithTopic('orders')));
  const start = async (round: number): Promise<ServedBroker> => {
    const kind = round % 7 === 6 ? { kind: 'error', code: 'ENOSPC', changes: 1e6, forMs: 1e6 } : { kind: 'kill' };
    // The first full disk keeps a new log from opening.
    const isAtOpening = round === 6;
    const match = kind.kind === 'kill' ? undefined : isAtOpening ? 'orders-0/0{20}\\.log$' : 'orders-0.*\\.log';
    const later = random.int(match === undefined ? 24 : 2);
    const at = isAtOpening ? 1 : 1 + later;
    const fault = { ...kind, from: 'work', at, match, moment: ['before', 'half-way through', 'after'][random.int(3)] };
    const env = {
      NODE_OPTIONS: `--require ${JSON.stringify(FAULTY_DISK)}`,
      OTTLA_FAULTY_DISK: JSON.stringify({ directory: dataDir, fault, speed: 1 }),
    };
    const seed = round === 0 || random.int(2) === 0 ? ['--seed', file] : [];
    const broker = await serve(['--allow-control', '--override', 'offsets.topic.num.partitions=1', ...seed], {
      dataDir,
      env,
    });
    onTestFinished(() => broker.stop('SIGKILL').then(() => {}));
    return broker;
  };
  let broker = await start(0);
  const { state } = (await call(broker, '/states', {})) ?? {};
  let finishedCount = 0;
  for (let round = 1; round <= ROUNDS; round++) {
    const [path, body, topic] = [
      ['/seed', seedWithTopic(`later${round}`), `later${round}`],
      ['/clear', { reseed: true, schemas: random.int(2) === 0 }, 'orders'],
      [`/states/${state}/restore`, {}, 'orders'],
      [`/states/${state}/restore`, { keepRecords: true }, 'orders'],
    ][(round - 1 + SEED) % 4] as [string, object, string];
    if ('keepRecords' in body || random.int(3) === 0) {
      const more = new Map([['orders', { totalCount: 2 }]]);
      await withAdmin(broker.ready, (client) => createPartitions(client, more));
    }
    await call(broker, '/topics/orders/records', { records: [{ value: `extra ${round}`, partition: 0 }] });
    const before = await contentOf(broker, topic);
    process.kill(broker.ready.pid, 'SIGUSR2');
    const isDone = (await call(broker, path, body).catch(() => undefined)) !== undefined;
    await broker.stop('SIGKILL');
    const isNoted = existsSync(join(dataDir, 'ottla-state-pending.json'));
    const place = `round ${round}, ${path} ${JSON.stringify(body).slice(0, 40)}: ${broker.process.stderr}`;
    broker = await start(round);
    const after = await contentOf(broker, topic);
    // A seed notes itself before it enters the memory, so it may be absent after a note.
    const mayBeUntouched = !isDone && (!isNoted || path === '/seed');
    expect(mayBeUntouched ? [WHOLE, before] : [WHOLE], place).toContainEqual(after);
    expect(broker.process.stderr.includes('was interrupted, and is finished now'), place).toBe(isNoted);
    finishedCount += Number(isNoted);
  }
  expect(finishedCount).toBeGreaterThan(0);
});
