/** The state that many screens keep in the same way. */
import { type Signal, useSignal } from '@preact/signals';
import { messageOf } from '../../../base/errors.ts';

/** The open one of a component's dialogs. `opener` makes the handler for a button or a key. */
export function useDialog<Name extends string>() {
  const name = useSignal<Name | undefined>(undefined);
  const opener = (next: Name | undefined) => (): void => {
    name.value = next;
  };
  return { name: name.value, opener, close: opener(undefined) };
}

/** Runs an action that asks the server. `problem` is the text of its error, until the next action starts. */
export function useAction() {
  const problem = useSignal('');
  const isBusy = useSignal(false);
  const run = async (action: () => Promise<unknown>): Promise<void> => {
    isBusy.value = true;
    problem.value = '';
    try {
      await action();
    } catch (error) {
      problem.value = messageOf(error);
    }
    isBusy.value = false;
  };
  return { run, problem: problem.value, isBusy: isBusy.value };
}

/** Keeps the value of a field in a signal. */
export function into(signal: Signal<string>) {
  return ({ currentTarget }: { readonly currentTarget: { readonly value: string } }): void => {
    signal.value = currentTarget.value;
  };
}
