import { useSignal } from '@preact/signals';
import type { ComponentChildren, JSX } from 'preact';
import { messageOf } from '../../../base/errors.ts';
import { Dialog } from './basics.tsx';

/**
 * A dialog with fields and a button that does something on the server. It closes when that is done; an error stays in the
 * dialog with the fields.
 */
export function FormDialog(props: {
  readonly title: string;
  /** The text of the button. */
  readonly action: string;
  readonly isDangerous?: boolean;
  /** A text that must be typed first, so that nobody does it by mistake. */
  readonly confirmation?: string | undefined;
  /** False while the fields are not complete. The button then does nothing. */
  readonly isComplete?: boolean;
  readonly onSubmit: (fields: FormData) => Promise<void>;
  readonly onClose: () => void;
  readonly children?: ComponentChildren;
}): JSX.Element {
  const { confirmation, isComplete = true } = props;
  const problem = useSignal('');
  const isBusy = useSignal(false);
  const typed = useSignal('');
  const submit = async (event: SubmitEvent): Promise<void> => {
    event.preventDefault();
    isBusy.value = true;
    problem.value = '';
    try {
      await props.onSubmit(new FormData(event.target as HTMLFormElement));
      props.onClose();
    } catch (error) {
      problem.value = messageOf(error);
      isBusy.value = false;
    }
  };
  const isReady = isComplete && (confirmation === undefined || typed.value === confirmation);
  return (
    <Dialog title={props.title} onClose={props.onClose}>
      <form class="form" onSubmit={submit}>
        {props.children}
        {confirmation !== undefined && (
          <label>
            Type {confirmation} to confirm
            <input
              value={typed.value}
              autocomplete="off"
              spellcheck={false}
              onInput={(event) => {
                typed.value = event.currentTarget.value;
              }}
            />
          </label>
        )}
        {problem.value !== '' && (
          <p class="problem" role="alert">
            {problem.value}
          </p>
        )}
        <footer>
          <button
            type="submit"
            class={props.isDangerous === true ? 'danger' : 'main'}
            disabled={!isReady || isBusy.value}
          >
            {props.action}
          </button>
        </footer>
      </form>
    </Dialog>
  );
}
