import { useSignal } from '@preact/signals';
import type { JSX } from 'preact';
import { useId, useLayoutEffect } from 'preact/hooks';
import { formatCount } from '../../../../common/base/text/counts.ts';

const MAX_OPTIONS = 100;

interface ComboboxProps {
  readonly label: string;
  /** The name of the empty value. */
  readonly emptyLabel: string;
  readonly value: string;
  readonly options: readonly string[];
  readonly onOpen: () => void;
  readonly onChange: (value: string) => void;
}

/** A text field that filters a long list of options. Text that matches none is taken as it is. */
export function Combobox({ label, emptyLabel, value, options, onOpen, onChange }: ComboboxProps): JSX.Element {
  const id = useId();
  const isOpen = useSignal(false);
  const typed = useSignal<string | undefined>(undefined);
  const active = useSignal(-1);
  const text = typed.value?.trim() ?? '';
  const others = isOpen.value
    ? options.filter((name) => name !== text && name.toLowerCase().includes(text.toLowerCase()))
    : [];
  const matches = text === '' || options.includes(text) ? [text, ...others] : others;
  const shown = matches.slice(0, MAX_OPTIONS);
  useLayoutEffect(() => {
    document.getElementById(`${id}-${active.value}`)?.scrollIntoView({ block: 'nearest' });
  }, [active.value]);

  const open = (): void => {
    if (!isOpen.value) onOpen();
    isOpen.value = true;
  };
  const close = (choice?: string): void => {
    isOpen.value = false;
    typed.value = undefined;
    active.value = -1;
    if (choice !== undefined && choice !== value) onChange(choice);
  };
  const onKeyDown = (event: KeyboardEvent): void => {
    if (event.key === 'ArrowDown' || event.key === 'ArrowUp') {
      open();
      active.value = Math.max(0, Math.min(shown.length - 1, active.value + (event.key === 'ArrowDown' ? 1 : -1)));
    } else if (event.key === 'Enter' || event.key === 'Tab') close(shown[active.value] ?? typed.value?.trim());
    else if (event.key === 'Escape' && isOpen.value) close();
    else return;
    if (event.key !== 'Tab') event.preventDefault();
  };
  return (
    <div class="control combobox">
      <label for={id}>{label}</label>
      <input
        id={id}
        role="combobox"
        aria-autocomplete="list"
        aria-expanded={isOpen.value}
        aria-controls={`${id}-options`}
        aria-activedescendant={shown[active.value] === undefined ? undefined : `${id}-${active.value}`}
        autocomplete="off"
        spellcheck={false}
        placeholder={emptyLabel}
        title={value}
        value={typed.value ?? value}
        onFocus={(event) => {
          event.currentTarget.select();
          open();
        }}
        onClick={open}
        onBlur={() => close(typed.value?.trim())}
        onKeyDown={onKeyDown}
        onInput={(event) => {
          open();
          typed.value = event.currentTarget.value;
          active.value = 0;
        }}
      />
      {isOpen.value && (
        <div class="popup">
          <div
            id={`${id}-options`}
            role="listbox"
            aria-label={`${label} options`}
            tabIndex={-1}
            onMouseDown={(event) => event.preventDefault()}
          >
            {shown.map((name, i) => (
              <button
                key={name}
                id={`${id}-${i}`}
                type="button"
                role="option"
                tabIndex={-1}
                aria-selected={i === active.value}
                onClick={() => close(name)}
              >
                {name || emptyLabel}
              </button>
            ))}
          </div>
          {matches.length > shown.length && (
            <p class="faint">{formatCount(matches.length - shown.length)} more. Type to filter.</p>
          )}
          {matches.length === 0 && (
            <p class="faint">{text.includes('*') ? 'Enter applies this pattern.' : 'No matches.'}</p>
          )}
        </div>
      )}
    </div>
  );
}
