/**
 * Goal: after many crashes during compaction, segment rolls and snapshots, the data directory is still valid for Apache
 * Kafka: it recovers every acknowledged record, and kafka-dump-log finds no error.
 */

import { readdirSync } from 'node:fs';
import { join } from 'node:path';
import { afterEach, beforeAll, describe, expect, test } from 'vitest';
import { IS_FULL_RUN } from '../../../support/full-run.ts';
import {
  apacheKafka,
  BackgroundProcess,
  createTempDir,
  freePort,
  isMissing,
  removeTempDir,
  run,
} from '../../../support/processes.ts';
import { connectTo } from '../../../support/raw-client.ts';
import { seedOf } from '../../../support/seeds.ts';
import { until } from '../../../support/wait.ts';
import { checkWorld } from '../../crash/check.ts';
import { runCrashes } from '../../crash/run.ts';

const DEATHS = IS_FULL_RUN ? 25 : 12;

describe.skipIf(isMissing(apacheKafka, 'java'))('after many crashes', () => {
  const directory = createTempDir();
  let kafka: BackgroundProcess | undefined;
  let isDone = false;
  beforeAll(() => run(apacheKafka, ['install'], { timeoutMs: 110_000 }));
  afterEach(async () => {
    await kafka?.stop('SIGKILL');
    // A failed test keeps the directory for inspection.
    if (isDone) removeTempDir(directory);
  });

  test('Apache Kafka recovers everything that ottla acknowledged', async () => {
    const goesOn = ({ kills, checks }: { kills: number; checks: number }) => kills < DEATHS || checks < DEATHS / 2;
    const { failed, world } = await runCrashes({ seed: seedOf(2), directory, faults: ['kill'], goesOn });
    expect(failed, directory).toBeUndefined();

    const port = await freePort();
    kafka = new BackgroundProcess(apacheKafka, ['broker', directory, String(port)], { env: { HEAP: '-Xmx384m' } });
    // Kafka logs to stderr.
    await until('Apache Kafka has started', () => kafka?.stderr.includes('Kafka Server started'), 150_000);
    const connection = await connectTo(`127.0.0.1:${port}`);
    expect(await checkWorld(connection, world)).toEqual([]);
    connection.close();
    await kafka.stop('SIGTERM', 60_000);

    const data = join(directory, 'data');
    const logs = readdirSync(data, { recursive: true, encoding: 'utf8' }).filter((name) => name.endsWith('.log'));
    const files = logs.map((name) => join(data, name)).join(',');
    const dumped = await run(apacheKafka, ['kafka-dump-log', '--deep-iteration', '--files', files], {
      timeoutMs: 110_000,
    });
    expect(dumped.stdout).toMatch(/isvalid: true/);
    expect(dumped.stdout).not.toMatch(/isvalid: false/);
    expect(dumped.stderr).not.toMatch(/Exception/);
    isDone = true;
  }, 420_000);
});
