/** State hooks that many screens share. */
import { type Signal, useSignal } from '@preact/signals';
import { messageOf } from '../../../../common/base/errors.ts';

/** Tracks which of a component's dialogs is open. `opener` creates the handler for a button or a shortcut. */
export function useDialog<Name extends string>() {
  const name = useSignal<Name | undefined>(undefined);
  const opener = (next: Name | undefined) => (): void => {
    name.value = next;
  };
  return { name: name.value, opener, close: opener(undefined) };
}

/** Runs a server action. `errorMessage` is kept until the next action starts. */
export function useAction() {
  const errorMessage = useSignal('');
  const isBusy = useSignal(false);
  const run = async (action: () => Promise<unknown>): Promise<void> => {
    isBusy.value = true;
    errorMessage.value = '';
    try {
      await action();
    } catch (error) {
      errorMessage.value = messageOf(error);
    }
    isBusy.value = false;
  };
  return { run, errorMessage: errorMessage.value, isBusy: isBusy.value };
}

/** An input handler that stores the field's value in a signal. */
export function bindInput(signal: Signal<string>) {
  return ({ currentTarget }: { readonly currentTarget: { readonly value: string } }): void => {
    signal.value = currentTarget.value;
  };
}
