import type { SimulatedCluster, SimulatedNode } from './simulated-cluster.ts';

/** The time between two checks of a condition that a scenario waits for. */
const LOOK_INTERVAL_MS = 20;
/** More events never happen at one moment, unless something schedules itself endlessly. */
const MAX_EVENTS_AT_ONCE = 10_000;

/** Lets all waiting promises and microtasks run, before the time moves on. */
export function turn(): Promise<void> {
  return new Promise((resolve) => setImmediate(resolve));
}

/** Like {@link turn}, without the cost of the event loop. Node runs a tick that a microtask has queued after the last microtask. */
function afterMicrotasks(): Promise<void> {
  return new Promise((resolve) => queueMicrotask(() => process.nextTick(resolve)));
}

/** Moves the clock of a cluster from event to event, and runs the checks of a scenario after each. */
export class Timeline {
  readonly #cluster: SimulatedCluster;
  readonly #check: (touched: readonly SimulatedNode[]) => void;
  readonly #describe: () => string;
  events = 0;
  #eventsAtOnce = 0;

  /** @param describe tells the state of the cluster, when a condition is not met in time */
  constructor(cluster: SimulatedCluster, check: (touched: readonly SimulatedNode[]) => void, describe: () => string) {
    this.#cluster = cluster;
    this.#check = check;
    this.#describe = describe;
  }

  async #step(untilMs: number): Promise<boolean> {
    const { clock, failures, nodes } = this.#cluster;
    const beforeMs = clock.monotonicMs();
    if (!clock.step(untilMs)) return false;
    await afterMicrotasks();
    this.events++;
    this.#eventsAtOnce = clock.monotonicMs() === beforeMs ? this.#eventsAtOnce + 1 : 0;
    if (this.#eventsAtOnce > MAX_EVENTS_AT_ONCE) throw new Error(`endless events at ${beforeMs} ms`);
    if (failures.length > 0) throw failures[0];
    // Only nodes on which something happened can have a new violation.
    const touched = nodes.filter((node) => node.clock.hasRun);
    for (const node of touched) node.clock.hasRun = false;
    this.#check(touched);
    return true;
  }

  async runFor(durationMs: number): Promise<void> {
    const { clock } = this.#cluster;
    const untilMs = clock.monotonicMs() + durationMs;
    // A process that the caller has just started opens its files before any event can kill it.
    await afterMicrotasks();
    while (await this.#step(untilMs));
    clock.runFor(Math.max(0, untilMs - clock.monotonicMs()));
    await turn();
  }

  async until(isDone: () => boolean, limitMs: number, failure: string): Promise<void> {
    const { clock } = this.#cluster;
    const untilMs = clock.monotonicMs() + limitMs;
    while (!isDone()) {
      if (clock.monotonicMs() >= untilMs) throw new Error(`${failure} within ${limitMs} ms: ${this.#describe()}`);
      await this.runFor(LOOK_INTERVAL_MS);
    }
  }
}
