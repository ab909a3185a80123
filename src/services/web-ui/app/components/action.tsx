import type { JSX } from 'preact';
import { useId } from 'preact/hooks';

/** A toolbar button. A disabled one keeps the focus, so that its reason also appears for the keyboard and on touch screens. */
export function Action(props: {
  readonly label: string;
  /** The reason why the action cannot succeed; undefined when it can. */
  readonly disabledReason: string | undefined;
  readonly onClick: () => void;
  readonly class?: string | undefined;
  readonly title?: string;
  /** The name for screen readers, when the label is ambiguous. */
  readonly name?: string;
}): JSX.Element {
  const { disabledReason } = props;
  const id = useId();
  const state =
    disabledReason === undefined
      ? { title: props.title, onClick: props.onClick }
      : { 'aria-disabled': true, 'aria-describedby': id };
  return (
    <span class="action">
      <button type="button" class={props.class} aria-label={props.name} {...state}>
        {props.label}
      </button>
      {disabledReason !== undefined && (
        <span id={id} role="tooltip">
          {disabledReason}
        </span>
      )}
    </span>
  );
}
