import { signal } from '@preact/signals';
import { useLayoutEffect, useRef } from 'preact/hooks';

/** A keyboard shortcut: one key, or a sequence of two (`g t`). */
export interface KeyBinding {
  readonly keys: string;
  readonly description: string;
  readonly run: () => void;
}

/** The active shortcuts, most recently registered first. */
export const bindings = signal<readonly KeyBinding[]>([]);

/** The time between the two keys of `g t`. */
const SEQUENCE_TIMEOUT_MS = 1500;
let firstKey = '';
let firstKeyMs = 0;

/** Registers shortcuts while the component is mounted. The `?` help dialog lists them. */
export function useKeys(componentBindings: readonly KeyBinding[]): void {
  const latest = useRef(componentBindings);
  latest.current = componentBindings;
  useLayoutEffect(() => {
    const stable = componentBindings.map(({ keys, description }) => ({
      keys,
      description,
      run: () => latest.current.find((binding) => binding.keys === keys)?.run(),
    }));
    bindings.value = [...stable, ...bindings.value];
    return () => {
      bindings.value = bindings.value.filter((binding) => !stable.includes(binding));
    };
  }, [componentBindings.map(({ keys }) => keys).join()]);
}

/** Moves the focus among the elements of a selector. */
export function moveFocus(selector: string, delta: number): void {
  const elements = [...document.querySelectorAll<HTMLElement>(selector)];
  const index = document.activeElement instanceof HTMLElement ? elements.indexOf(document.activeElement) : -1;
  elements[index < 0 ? 0 : index + delta]?.focus();
}

/** Focuses an element that a change of state has just scheduled for rendering, before the next key can arrive. */
export function focusAfterRender(find: () => HTMLElement | null, options?: FocusOptions): void {
  // Preact renders in a microtask, which is already queued.
  queueMicrotask(() => find()?.focus(options));
}

function isTyping(target: EventTarget | null): boolean {
  return (
    target instanceof HTMLElement && (target.isContentEditable || /^(?:INPUT|TEXTAREA|SELECT)$/.test(target.tagName))
  );
}

export function listenToKeys(): void {
  addEventListener('keydown', (event) => {
    if (event.ctrlKey || event.metaKey || event.altKey || event.defaultPrevented) return;
    // Escape leaves a text field; all other keys belong to it.
    if (isTyping(event.target)) {
      if (event.key === 'Escape' && event.target instanceof HTMLElement) event.target.blur();
      return;
    }
    if (document.querySelector('dialog[open]') !== null) return;
    const pair = event.timeStamp - firstKeyMs < SEQUENCE_TIMEOUT_MS ? `${firstKey} ${event.key}` : event.key;
    const found =
      bindings.value.find(({ keys }) => keys === pair) ?? bindings.value.find(({ keys }) => keys === event.key);
    firstKey = event.key;
    firstKeyMs = event.timeStamp;
    if (found === undefined) return;
    firstKey = '';
    event.preventDefault();
    found.run();
  });
}
