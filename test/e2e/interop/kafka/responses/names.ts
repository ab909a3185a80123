import { createHash } from 'node:crypto';
import { expect } from 'vitest';

/** A part of names. The recording needs fixed ones, but the Apache Kafka of OTTLA_KAFKA may have seen an earlier run. */
export const RUN = 'OTTLA_KAFKA' in process.env ? Date.now() : 1;

/** A name that only the running test has. */
export function nameOfTest(prefix: string): string {
  const digest = createHash('sha256').update(`${RUN} ${expect.getState().currentTestName}`).digest('hex');
  return `${prefix}-${digest.slice(0, 12)}`;
}
