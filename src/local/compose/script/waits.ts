import type { Gaps } from './gaps.ts';

const MAX_IDLE_ROUNDS = 10;

/** Notices that a script waits for something that will not happen here. */
export class Waits {
  readonly #gaps: Gaps;
  readonly #calls = new Set<string>();
  /** All counts start again at each new call of a tool. */
  readonly #loops = new Map<string, { pauses: number; idleRounds: number }>();
  #sleeps = 0;
  #earlierHits = 0;
  #hasLeftLoop = false;

  constructor(gaps: Gaps) {
    this.#gaps = gaps;
  }

  /** True after retries of something that ottla cannot provide. The script must not give up because of them. */
  get isInVain(): boolean {
    return this.#sleeps > 1 && this.#gaps.hits - this.#earlierHits > 1;
  }

  /** True when a check may have failed only because ottla lacks a program, a file or a service. */
  get hasMetGap(): boolean {
    return this.#gaps.hits > this.#earlierHits && !this.#gaps.lastName.startsWith('$');
  }

  onSleep(): void {
    this.#sleeps++;
  }

  onTool(words: readonly string[]): void {
    const key = JSON.stringify(words);
    if (this.#calls.has(key)) return;
    this.#calls.add(key);
    if (this.#hasLeftLoop) this.#gaps.add('the end of a wait loop', 'assumed');
    this.#loops.clear();
    this.#sleeps = 0;
    this.#earlierHits = this.#gaps.hits;
  }

  /** False for a loop that only sleeps, or asks for what is missing. */
  mayRepeat(id: string): boolean {
    const pauses = this.#sleeps + this.#gaps.hits;
    const before = this.#loops.get(id);
    const idleRounds = before === undefined || before.pauses === pauses ? 0 : before.idleRounds + 1;
    this.#loops.set(id, { pauses, idleRounds });
    if (idleRounds < MAX_IDLE_ROUNDS) return true;
    this.#loops.delete(id);
    this.#hasLeftLoop = true;
    return false;
  }
}
