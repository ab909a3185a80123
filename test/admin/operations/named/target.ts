/** The server on which the models of ACLs, users, configs and subjects run. */
import type { Admin, KafkaConfig } from 'kafkajs';
import { onTestFinished } from 'vitest';
import type { Random } from '../../../../src/common/base/random.ts';
import { createKafka } from '../../../support/kafkajs.ts';
import { ottla } from '../../../support/ottla.ts';

export interface Target {
  /** A plaintext listener of broker 1, whose anonymous user may do everything. */
  readonly address: string;
  /** A listener with SCRAM-SHA-512. */
  readonly scram: { readonly address: string; readonly ssl?: KafkaConfig['ssl'] };
}

/** Generates a state and commands, and compares each report and the whole state afterwards with its prediction. */
export type Model = (target: Target, random: Random) => Promise<void>;

/** Options of `expect.poll`. Kafka confirms the changes of a setup before its broker knows them. */
export const SOON = { timeout: 60_000, interval: 10 } as const;

export function adminOf({ address }: Target): Admin {
  const admin = createKafka(address).admin();
  onTestFinished(() => admin.disconnect());
  return admin;
}

export async function runJson({ address }: Target, words: readonly string[], stdin?: string) {
  const { code, stdout, stderr } = await ottla([...words, '--json', '-X', 'default.api.timeout.ms=120000'], {
    address,
    stdin,
  });
  return { code, json: JSON.parse(stdout), stderr, line: `ottla ${words.join(' ')}\n${stderr}` };
}

export function shuffled<T>(random: Random, items: readonly T[]): T[] {
  const rest = [...items];
  return items.flatMap(() => rest.splice(random.int(rest.length), 1));
}
