/** Compares what an interface has reported for an item with the model's prediction, and with the state that kafkajs has read. */
import type { Prediction, State } from './model.ts';

export type Outcome = 'done' | 'refused' | 'unknown';

export interface Result {
  readonly outcome: Outcome;
  readonly message: string;
  /** The kind of a rejection in the interface's own terms, if it has any: an error name or an HTTP status. */
  readonly errorKind?: string | undefined;
}

export interface Observation extends Result {
  readonly description: string;
  readonly predicted: Prediction;
  /** The interface's term for the predicted error. */
  readonly predictedErrorKind: string | undefined;
  readonly actual: State;
}

const textOf = (state: State): string => JSON.stringify(Object.entries(state).sort());

/** Under faults any item may fail, but its outcome must be true, and invalid input must change nothing. */
export function violationUnderFaults({ outcome, message, predicted, actual }: Observation): string | undefined {
  const { errorName, before, after } = predicted;
  if (/Call\(callName|Expiring \d|node assignment/.test(message)) return 'it names a timeout, and not its cause';
  if (outcome === 'done' && errorName !== undefined) return 'invalid input is accepted';
  if (outcome === 'done') return textOf(actual) === textOf(after) ? undefined : 'it is not done';
  if (message === '') return 'it gives no reason';
  if (outcome === 'refused') return textOf(actual) === textOf(before) ? undefined : 'it has changed';
  if (outcome !== 'unknown') return 'it has no outcome';
  if (!/ottla (?:topics|groups) describe /.test(message)) return 'it names no command that shows it';
  // Only some partitions of a topic may have been emptied.
  const isPartlyEmptied = (key: string): boolean => key === 'records' && before[key] !== after[key];
  const isOldOrNew = (key: string): boolean => isPartlyEmptied(key) || [before[key], after[key]].includes(actual[key]);
  return Object.keys({ ...before, ...actual }).every(isOldOrNew) ? undefined : 'it is neither old nor new';
}

/** On a healthy cluster, exactly one outcome and one kind of error are right. */
export function violationWhenHealthy(observation: Observation): string | undefined {
  const { outcome, errorKind, predicted, predictedErrorKind } = observation;
  const expected = predicted.errorName === undefined ? 'done' : 'refused';
  if (outcome !== expected) return `the outcome is ${outcome}, not ${expected}`;
  if (errorKind !== predictedErrorKind) return `the error is ${errorKind}, not ${predictedErrorKind}`;
  return violationUnderFaults(observation);
}
