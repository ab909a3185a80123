/** Runs brokers without their diagnostics. test/README.md says which tests run in these modes. */
import { KafkaError } from '../../src/common/base/kafka-error.ts';
import { simulationHooks } from '../../src/common/base/simulation-hooks.ts';
import type { ProblemListener } from '../../src/server/broker/listeners/client-problems.ts';

/** What each event does instead of reaching the recorders. */
export const LISTENER_MODES = {
  // If it escaped, it would be an error response that no test expects.
  'throwing-listener': (): void => {
    throw new KafkaError('UNKNOWN_SERVER_ERROR', 'the listener of this test throws');
  },
  'no-listener': (): void => {},
};

/** Applies to the brokers and coordinators that are created until the result is disposed. */
export function replaceListeners(eventHandler: (() => void) | undefined): Disposable {
  const before = simulationHooks.eventHandler;
  simulationHooks.eventHandler = eventHandler;
  return { [Symbol.dispose]: () => Object.assign(simulationHooks, { eventHandler: before }) };
}

/** False in both modes. Only assertions about what the diagnostics record or log may depend on it. */
export function hasDiagnostics(): boolean {
  return simulationHooks.eventHandler === undefined;
}

export const NO_LISTENER: ProblemListener = { onClientProblem() {}, onRemovedFeature() {} };
