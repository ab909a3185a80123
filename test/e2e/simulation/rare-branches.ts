/** The branches that the source names with `rareBranch`. Unlike a pinned seed, a name stays valid when the simulation changes. */
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';

/** The rarest branch is reached by about one seed in thirty. With fewer seeds than this, it could be missed by chance. */
export const MIN_SEEDS = 400;

/** Must be called in the root of the repository. */
export function rareBranchNames(): string[] {
  const files = readdirSync('src/server', { recursive: true, encoding: 'utf8' }).filter((path) => path.endsWith('.ts'));
  return files.flatMap((path) =>
    [...readFileSync(join('src/server', path), 'utf8').matchAll(/\brareBranch\('(.+)'\)/g)].map(
      ([, name = '']) => name,
    ),
  );
}

export function describeBranches(counts: Readonly<Record<string, number>>): string {
  const rows = rareBranchNames().map((name) => ({ name, count: counts[name] ?? 0 }));
  return rows
    .sort((a, b) => b.count - a.count)
    .map(({ name, count }) => `${String(count).padStart(8)}  ${name}`)
    .join('\n');
}

/** Adds up the output of several runs with `--json`. */
export class BranchTally {
  readonly #reached = new Set<string>();
  #seedCount = 0;

  add(output: string): void {
    const { seeds = 0, branches = {} } = JSON.parse(/^\{"seeds".*\}$/m.exec(output)?.[0] ?? '{}');
    this.#seedCount += seeds;
    for (const name of Object.keys(branches)) this.#reached.add(name);
  }

  failures(): string[] {
    const missed = this.#seedCount < MIN_SEEDS ? [] : rareBranchNames().filter((name) => !this.#reached.has(name));
    return missed.map((name) => `FAILED: none of ${this.#seedCount} simulation seeds has reached the branch "${name}"`);
  }
}
