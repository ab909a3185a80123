import type { Logger } from './logger.ts';
import { simulationHooks } from './simulation-hooks.ts';

type EventHandler = (...values: never[]) => void;

/** Returns a listener whose functions never throw, so that it cannot affect its caller. Logs the first failure of each. */
export function isolateListener<T extends Record<keyof T, EventHandler>>(logger: Logger, listener: T): T {
  const isolate = ([name, handler]: [string, EventHandler]) => {
    const handle: EventHandler = simulationHooks.eventHandler ?? handler;
    let hasFailed = false;
    const isolated: EventHandler = (...values) => {
      try {
        handle(...values);
      } catch (error) {
        if (!hasFailed) logger.error(`the diagnostics are incomplete, because ${name} failed`, error);
        hasFailed = true;
      }
    };
    return [name, isolated];
  };
  return Object.fromEntries(Object.entries<EventHandler>(listener).map(isolate));
}
