import type { Gaps } from './gaps.ts';

export const ABANDONED_WAIT = 'what it waits for';
const MAX_IDLE_ROUNDS = 10;
/** A loop that counts and lacks nothing may be skipping the topics that exist. */
const MAX_COUNTED_ROUNDS = 200;

/** Notices that a script waits for something that will not happen here. */
export class Waits {
  readonly #gaps: Gaps;
  readonly #calls = new Set<string>();
  /** All counts start again at each new call of a tool that creates. */
  readonly #loops = new Map<string, { pauses: number; uses: number; values: string; idleRounds: number }>();
  #sleeps = 0;
  #idleCalls = 0;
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

  /** True when the script may have waited for the work of another service. */
  get hasRetried(): boolean {
    return this.#sleeps > 2;
  }

  onSleep(): void {
    this.#sleeps++;
  }

  onTool(words: readonly string[]): void {
    const key = JSON.stringify(words);
    if (this.#calls.has(key) || !/^kafka-(?:topics|configs|acls)$/.test(words[0] ?? '')) {
      this.#idleCalls++;
      return;
    }
    this.#calls.add(key);
    if (this.#hasLeftLoop) this.#gaps.add(ABANDONED_WAIT, 'assumed');
    this.#loops.clear();
    this.#sleeps = 0;
    this.#earlierHits = this.#gaps.hits;
  }

  /** False for a loop that only sleeps, polls, or asks for what is missing. `values` are those in its condition. */
  mayRepeat(id: string, values: string): boolean {
    const pauses = this.#sleeps + this.#idleCalls + this.#gaps.hits;
    const before = this.#loops.get(id);
    const idleRounds = before === undefined || before.pauses === pauses ? 0 : before.idleRounds + 1;
    const uses = this.#gaps.uses.length;
    const isCounting = before?.values !== values && before?.uses === uses;
    this.#loops.set(id, { pauses, uses, values, idleRounds });
    if (idleRounds < (isCounting ? MAX_COUNTED_ROUNDS : MAX_IDLE_ROUNDS)) return true;
    this.#loops.delete(id);
    this.#hasLeftLoop = true;
    return false;
  }
}
