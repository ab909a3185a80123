import { useSignal } from '@preact/signals';
import type { ComponentChildren, JSX } from 'preact';
import { useLayoutEffect, useRef } from 'preact/hooks';
import { useKeys } from '../keys.ts';

export interface ListProps<T> {
  /** The name for screen readers. */
  readonly label: string;
  readonly items: readonly T[];
  readonly keyOf: (item: T) => string;
  /** The URL that a row links to. */
  readonly hrefOf: (item: T) => string;
  /** The cells of a row. */
  readonly row: (item: T) => ComponentChildren;
  /** The names of the columns. */
  readonly head?: ComponentChildren;
  /** The widths of the columns, for `grid-template-columns`. */
  readonly columns: string;
  readonly empty?: ComponentChildren;
  /** The key of the item that is open beside the list. */
  readonly current?: string | undefined;
  /** Reports whether the list is scrolled away from the top. New items must then not move it. */
  readonly onScrolledChange?: (isScrolled: boolean) => void;
  readonly onEnd?: () => void;
}

/** The height of a row until --row of app.css is read. */
const ROW_PX = 34;
/** Rows above and below the visible ones, so that fast scrolling shows no gaps. */
const OVERSCAN_ROWS = 12;

/**
 * A virtualized list of links: only the visible rows are rendered. The keys j and k move the selection, and Enter opens
 * the selected row.
 */
export function List<T>({
  label,
  items,
  keyOf,
  hrefOf,
  row,
  head,
  columns,
  empty,
  current,
  onScrolledChange,
  onEnd,
}: ListProps<T>): JSX.Element {
  const container = useRef<HTMLDivElement>(null);
  const first = useSignal(0);
  const visible = useSignal(Math.ceil(screen.height / ROW_PX));
  const rowPx = useSignal(ROW_PX);
  const selected = useSignal<string | undefined>(undefined);

  useLayoutEffect(() => {
    selected.value = current;
  }, [current]);

  const measure = (): void => {
    const element = container.current;
    if (element === null) return;
    rowPx.value = Number.parseInt(getComputedStyle(element).getPropertyValue('--row'), 10) || ROW_PX;
    first.value = Math.max(0, Math.floor(element.scrollTop / rowPx.value) - OVERSCAN_ROWS);
    visible.value = Math.ceil((element.scrollTop + element.clientHeight) / rowPx.value) + OVERSCAN_ROWS - first.value;
    onScrolledChange?.(element.scrollTop > rowPx.value);
    if (element.scrollTop + element.clientHeight > element.scrollHeight - 10 * rowPx.value) onEnd?.();
  };
  useLayoutEffect(() => {
    // The observer also reports the initial size. Measuring here would force a layout before the data is requested.
    const observer = new ResizeObserver(measure);
    if (container.current !== null) observer.observe(container.current);
    return () => observer.disconnect();
  }, []);

  const move = (delta: number): void => {
    const index = items.findIndex((item) => keyOf(item) === selected.value);
    const next = Math.min(items.length - 1, Math.max(0, index < 0 ? 0 : index + delta));
    const item = items[next];
    const element = container.current;
    if (item === undefined || element === null) return;
    selected.value = keyOf(item);
    const top = next * rowPx.value;
    if (top < element.scrollTop) element.scrollTop = top;
    else if (top + rowPx.value > element.scrollTop + element.clientHeight) {
      element.scrollTop = top + rowPx.value - element.clientHeight;
    }
    measure();
    requestAnimationFrame(() => element.querySelector<HTMLElement>('[aria-current]')?.focus({ preventScroll: true }));
  };
  useKeys([
    { keys: 'j', description: 'Next row', run: () => move(1) },
    { keys: 'k', description: 'Previous row', run: () => move(-1) },
  ]);

  const from = Math.min(first.value, Math.max(0, items.length - visible.value));
  const visibleItems = items.slice(from, from + visible.value);
  return (
    <div class="list" style={{ '--columns': columns }}>
      {head !== undefined && <div class="list-head">{head}</div>}
      <div class="list-rows" ref={container} onScroll={measure}>
        {items.length === 0 ? (
          empty
        ) : (
          <div style={{ height: `${items.length * rowPx.value}px` }}>
            <ul aria-label={label} style={{ transform: `translateY(${from * rowPx.value}px)` }}>
              {visibleItems.map((item) => {
                const key = keyOf(item);
                const isSelected = key === selected.value;
                return (
                  <li key={key}>
                    <a
                      class="list-row"
                      href={hrefOf(item)}
                      aria-current={isSelected ? 'true' : undefined}
                      onFocus={() => {
                        selected.value = key;
                      }}
                    >
                      {row(item)}
                    </a>
                  </li>
                );
              })}
            </ul>
          </div>
        )}
      </div>
    </div>
  );
}
