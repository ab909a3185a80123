/** The recorded responses of the pinned Apache Kafka, which stand in for it outside the full run and the soak. */
import { readFileSync, writeFileSync } from 'node:fs';
import { brotliCompressSync, brotliDecompressSync, constants } from 'node:zlib';
import { afterAll, beforeEach, expect } from 'vitest';
import { IS_FULL_RUN } from './full-run.ts';
import { hasFreshSeeds } from './seeds.ts';

const IS_RECORDING = process.env['OTTLA_RECORD'] === '1';

/** True when the tests need Apache Kafka itself. */
export const IS_KAFKA_LIVE = IS_RECORDING || IS_FULL_RUN || hasFreshSeeds() || 'OTTLA_KAFKA' in process.env;

/** Returns what `ask` gets from Apache Kafka, or what it got at the same point of this test when that was recorded. */
export type KafkaRecording = <T>(ask: () => Promise<T>) => Promise<T>;

const encode = (_: string, value: unknown): unknown => (typeof value === 'bigint' ? { bigint: `${value}` } : value);
const decode = (_: string, value: { bigint?: string } | null): unknown =>
  value?.bigint === undefined ? value : BigInt(value.bigint);

/** Call it in the suite. With OTTLA_RECORD=1 it writes the file anew, so all tests of the suite must run then. */
export function kafkaRecording(file: URL): KafkaRecording {
  const byTest: Record<string, unknown[]> = IS_KAFKA_LIVE
    ? {}
    : JSON.parse(brotliDecompressSync(readFileSync(file)).toString(), decode);
  let results: unknown[] = [];
  beforeEach(() => {
    const { currentTestName = '' } = expect.getState();
    results = byTest[currentTestName] ??= [];
  });
  afterAll(() => {
    const params = { [constants.BROTLI_PARAM_QUALITY]: 9 };
    if (IS_RECORDING) writeFileSync(file, brotliCompressSync(JSON.stringify(byTest, encode), { params }));
  });
  return async <T>(ask: () => Promise<T>): Promise<T> => {
    if (IS_KAFKA_LIVE) {
      const result = await ask();
      results.push(result);
      return result;
    }
    if (results.length === 0) throw new Error("Kafka's responses are not recorded; run this file with OTTLA_RECORD=1");
    return results.shift() as T;
  };
}
