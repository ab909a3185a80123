/** The histories whose definite answers must stay definite, even where the manual allows `unknown`. */

/** The seeds below this are the ones that run when none are chosen. */
export const DEFAULT_SEED_COUNT = 24;

/** These seeds have found bugs. Most have a twin: a program of another group with the same client id. */
export const REGRESSION_SEEDS = [
  30, 46, 53, 167, 182, 191, 194, 236, 284, 398, 502, 560, 593, 611, 719, 857, 770135, 777007, 777010, 5000108, 5000123,
  5000125, 5000137, 5000158, 5000170, 8000254, 8000384, 8000678, 9000012, 190726259, 305588988, 313755031, 418230002,
  695706401, 820100003, 937165416,
];

/** In these histories, the records that a consumer passes after a reconnect are unknown, as the manual allows. */
const UNKNOWN_AFTER_RECONNECT = [53, 560, 770135, 8000254, 9000012, 305588988, 418230002, 937165416];

export function isPinned(seed: number): boolean {
  return seed < DEFAULT_SEED_COUNT || (REGRESSION_SEEDS.includes(seed) && !UNKNOWN_AFTER_RECONNECT.includes(seed));
}
