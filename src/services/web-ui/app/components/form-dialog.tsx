import { useSignal } from '@preact/signals';
import type { ComponentChildren, JSX } from 'preact';
import { Dialog } from './basics.tsx';
import { bindInput, useAction } from './hooks.ts';

/** A form in a dialog. It closes when the submit succeeds, and stays open with the error when it fails. */
export function FormDialog(props: {
  readonly title: string;
  /** The text of the button. */
  readonly action: string;
  readonly isDangerous?: boolean;

  /** A string that the user must type to confirm the action. */
  readonly confirmation?: string | undefined;
  /** False while the fields are not complete. The button then does nothing. */
  readonly isComplete?: boolean;
  readonly onSubmit: (fields: FormData) => Promise<void>;
  readonly onClose: () => void;
  readonly children?: ComponentChildren;
}): JSX.Element {
  const { confirmation, isComplete = true } = props;
  const { run, errorMessage, isBusy } = useAction();
  const typed = useSignal('');
  const submit = (event: SubmitEvent): Promise<void> => {
    event.preventDefault();
    return run(() => props.onSubmit(new FormData(event.target as HTMLFormElement)).then(props.onClose));
  };
  const isReady = isComplete && (confirmation === undefined || typed.value === confirmation);
  return (
    <Dialog title={props.title} onClose={props.onClose}>
      <form class="form" onSubmit={submit}>
        {props.children}
        {confirmation !== undefined && (
          <label>
            Type {confirmation} to confirm
            <input value={typed.value} autocomplete="off" spellcheck={false} onInput={bindInput(typed)} />
          </label>
        )}
        {errorMessage !== '' && (
          <p class="problem" role="alert">
            {errorMessage}
          </p>
        )}
        <footer>
          <button type="submit" class={props.isDangerous === true ? 'danger' : 'main'} disabled={!isReady || isBusy}>
            {props.action}
          </button>
        </footer>
      </form>
    </Dialog>
  );
}
