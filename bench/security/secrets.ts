/** Measures whether the time of a rejected PLAIN login tells how much of it was right. All mechanisms compare in the same way. */
import { plainMechanism } from '../../src/common/security/sasl/plain.ts';
import { median, type Row } from '../support.ts';

const ROUNDS = 200;
const CHECKS_PER_ROUND = 200;
const PASSWORD = 'p'.repeat(32);
const GUESSES = [
  { what: 'wrong from the first character', user: 'alice', password: 'x'.repeat(32) },
  { what: 'wrong only in the last of 32', user: 'alice', password: `${PASSWORD.slice(1)}x` },
  { what: 'of an unknown user', user: 'carol', password: PASSWORD },
];

export async function comparisonOfSecrets(runs: number): Promise<Row[]> {
  const plain = plainMechanism(new Map([['alice', PASSWORD]]));
  // Strings from the network are flat. A joined one would take longer to read.
  const guesses = GUESSES.map((guess) => ({ ...guess, password: Buffer.from(guess.password).toString() }));
  const timesNs = guesses.map((): number[] => []);
  // The guesses take turns, so that other work on the machine affects all of them.
  for (let round = 0; round < runs * ROUNDS; round++) {
    for (const [i, guess] of guesses.entries()) {
      const startedMs = performance.now();
      for (let n = 0; n < CHECKS_PER_ROUND; n++) plain.check(guess, () => {});
      timesNs[i]?.push(((performance.now() - startedMs) * 1e6) / CHECKS_PER_ROUND);
    }
  }
  return guesses.map(({ what }, i) => ({
    name: `rejecting a password ${what}`,
    unit: 'ns',
    ottla: median(timesNs[i] ?? []),
  }));
}
