/** Implements `--seed` of the commands that start brokers: loads the initial data from a seed file. */
import { type Message, safeMessage } from '../../common/base/text/hint.ts';
import type { SeedSource } from '../../services/test-api/seeds/source.ts';
import { hasPendingMarker } from '../../services/test-api/seeds/store/pending.ts';
import type { TestCluster } from '../../services/test-api/test-cluster.ts';
import type { LifecycleContext } from '../context.ts';

export interface StartSeed {
  readonly seed: SeedSource | undefined;
  /** The time at which the start began. */
  readonly startedMs: number;
  readonly stopped?: Promise<void>;
}

/**
 * Resumes an interrupted seed, reseed or restore. Then writes the seed, unless an earlier start has. Ctrl-C and
 * `stopped` abort it; the next start resumes. Throws KafkaError.
 */
export async function writeStartSeed(
  target: TestCluster,
  { seed, startedMs, stopped }: StartSeed,
  { report, onInterrupt }: LifecycleContext,
): Promise<void> {
  const { TestApiSession } = await import('../../services/test-api/session.ts');
  const session = new TestApiSession(target);
  const reportAll = (messages: readonly Message[]): void => {
    for (const message of messages) report(safeMessage(message));
  };
  const unhook = onInterrupt(session.end);
  void stopped?.then(session.end);
  try {
    if (hasPendingMarker(target.directory?.()))
      reportAll(await (await import('../../services/test-api/seeds/resume.ts')).resumeAtStartup(session, startedMs));
    if (seed !== undefined)
      reportAll(await (await import('../../services/test-api/seeds/seed.ts')).seedAtStartup(session, seed));
  } finally {
    unhook();
  }
}
