import { useSignal } from '@preact/signals';
import type { ComponentChildren, JSX } from 'preact';
import { useLayoutEffect, useRef } from 'preact/hooks';
import { focusAfterRender, useKeys } from '../keys.ts';

/** One end of a list that holds only a part of its items. */
export interface ListEnd {
  /** The name of the button that moves towards it. */
  readonly label: string;
  readonly hasMore: boolean;
  /** Called when the visible rows come close to it. */
  readonly onApproach: () => void;
  /** Called when the user asks for items beyond it. */
  readonly load: () => void;
}

/** A scroll position: the first visible item, and the part of its height that is scrolled out of view. */
export interface ListAnchor {
  readonly key: string;
  readonly fraction: number;
}

interface Paging {
  readonly caption: string;
  readonly top: ListEnd;
  readonly bottom: ListEnd;
  /** True when the visible rows stay in place as items come and go above them. */
  readonly keepsPosition: boolean;
  /** The list scrolls to each new target once. */
  readonly target: ListAnchor | undefined;
  readonly onScroll: (anchor: ListAnchor) => void;
}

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
  readonly paging?: Paging | undefined;
}

/** The height of a row until --row of app.css is read. */
const ROW_PX = 34;
/** Rows above and below the visible ones, so that fast scrolling shows no gaps. */
const OVERSCAN_ROWS = 12;
const APPROACH_ROWS = 15;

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
  paging,
}: ListProps<T>): JSX.Element {
  const container = useRef<HTMLDivElement>(null);
  const headRow = useRef<HTMLDivElement>(null);
  const reachedTarget = useRef<ListAnchor | undefined>(undefined);
  const first = useSignal(0);
  const visible = useSignal(Math.ceil(screen.height / ROW_PX));
  const rowPx = useSignal(ROW_PX);
  const drawnRowPx = rowPx.value;
  const selected = useSignal<string | undefined>(undefined);
  const isAtTop = useSignal(true);
  const isAtBottom = useSignal(true);
  const previous = useRef({ items, scrollTop: 0 });
  /** The rows of a page turn that waits for its items; negative towards the top. */
  const pendingTurn = useRef(0);

  useLayoutEffect(() => {
    selected.value = current;
  }, [current]);

  const scrollToTarget = (element: HTMLElement): void => {
    const target = paging?.target;
    if (target === undefined || target === reachedTarget.current) return;
    const rows = items.findIndex((item) => keyOf(item) === target.key) + target.fraction;
    onScrolledChange?.(rows > 1);
    // The rows must be drawn first, with their real height.
    if (element.clientHeight === 0 || rowPx.value !== drawnRowPx) return;
    reachedTarget.current = target;
    element.scrollTop = Math.round(rows * rowPx.value);
    previous.current.scrollTop = element.scrollTop;
  };
  const measure = (): void => {
    const element = container.current;
    if (element === null) return;
    rowPx.value = Number.parseInt(getComputedStyle(element).getPropertyValue('--row'), 10) || ROW_PX;
    scrollToTarget(element);
    if (headRow.current !== null) headRow.current.scrollLeft = element.scrollLeft;
    first.value = Math.max(0, Math.floor(element.scrollTop / rowPx.value) - OVERSCAN_ROWS);
    visible.value = Math.ceil((element.scrollTop + element.clientHeight) / rowPx.value) + OVERSCAN_ROWS - first.value;
    const { scrollTop, clientHeight, scrollHeight } = element;
    // A narrow window hides the list behind an open item.
    if (clientHeight === 0 || rowPx.value !== drawnRowPx) return;
    const topItem = items[Math.floor(scrollTop / rowPx.value)];
    if (topItem !== undefined) paging?.onScroll({ key: keyOf(topItem), fraction: (scrollTop / rowPx.value) % 1 });
    const belowPx = scrollHeight - scrollTop - clientHeight;
    const isMovingUp = scrollTop < previous.current.scrollTop;
    previous.current.scrollTop = scrollTop;
    isAtTop.value = scrollTop < 1;
    isAtBottom.value = belowPx < 1;
    if (isMovingUp && scrollTop < APPROACH_ROWS * rowPx.value) paging?.top.onApproach();
    else if (belowPx < APPROACH_ROWS * rowPx.value) paging?.bottom.onApproach();
    onScrolledChange?.(scrollTop > rowPx.value);
  };
  const scrollByRows = (rows: number, mayWait: boolean): void => {
    const element = container.current;
    if (element === null) return;
    const target = (Math.round(element.scrollTop / rowPx.value) + rows) * rowPx.value;
    const end = rows < 0 ? paging?.top : paging?.bottom;
    const isBeyond = target < 0 || target > element.scrollHeight - element.clientHeight;
    const mustWait = mayWait && isBeyond && end?.hasMore === true;
    pendingTurn.current = mustWait ? rows : 0;
    if (mustWait) end.load();
    else element.scrollTop = target;
  };
  /** Scrolls by the rows that are fully visible. In a tall window, those may be fewer than fit. */
  const turnPage = (sign: -1 | 1): void => {
    const fitting = Math.max(1, Math.floor((container.current?.clientHeight ?? 0) / rowPx.value));
    if (items.length > 0) scrollByRows(sign * Math.min(fitting, items.length), true);
    else paging?.[sign < 0 ? 'top' : 'bottom'].load();
  };
  const shift = paging?.keepsPosition ? shiftOf(previous.current.items, items, keyOf) : 0;
  useLayoutEffect(() => {
    const element = container.current;
    const before = previous.current.items;
    if (element === null || paging === undefined || before === items) return;
    if (shift !== 0) element.scrollTop += shift * rowPx.value;
    previous.current = { items, scrollTop: element.scrollTop };
    const hasChanged = before[0] !== items[0] || before.at(-1) !== items.at(-1);
    const isLast = !(pendingTurn.current < 0 ? paging.top : paging.bottom).hasMore;
    if (pendingTurn.current !== 0 && (hasChanged || isLast)) scrollByRows(pendingTurn.current, false);
    measure();
  }, [items]);
  const latestMeasure = useRef(measure);
  latestMeasure.current = measure;
  useLayoutEffect(() => {
    // The observer also reports the initial size. Measuring here would force a layout before the data is requested.
    const observer = new ResizeObserver(() => latestMeasure.current());
    if (container.current !== null) observer.observe(container.current);
    return () => observer.disconnect();
  }, [drawnRowPx]);

  const move = (delta: number): void => {
    const index = items.findIndex((item) => keyOf(item) === selected.value);
    const topIndex = Math.round(previous.current.scrollTop / rowPx.value);
    const next = Math.min(items.length - 1, Math.max(0, index < 0 ? topIndex : index + delta));
    if (index === 0 && delta < 0) paging?.top.onApproach();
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
    focusAfterRender(() => element.querySelector('[aria-current]'), { preventScroll: true });
  };
  useKeys([
    { keys: 'j', description: 'Next row', run: () => move(1) },
    { keys: 'k', description: 'Previous row', run: () => move(-1) },
    ...(paging === undefined || current !== undefined
      ? []
      : [
          { keys: 'PageDown', description: 'Next page', run: () => turnPage(1) },
          { keys: 'PageUp', description: 'Previous page', run: () => turnPage(-1) },
        ]),
  ]);

  const revealColumn = ({ target }: Event): void => {
    if (target instanceof Element) target.scrollIntoView({ block: 'nearest', inline: 'nearest' });
    container.current?.scrollTo({ left: headRow.current?.scrollLeft ?? 0 });
  };

  // The same rows stay mounted, so that one of them keeps the focus.
  const from = Math.min(Math.max(0, first.value + shift), Math.max(0, items.length - visible.value));
  const visibleItems = items.slice(from, from + visible.value);
  return (
    <div class="list" style={{ '--columns': columns }}>
      {head !== undefined && (
        <div class="list-head" ref={headRow} onFocusIn={revealColumn}>
          {head}
        </div>
      )}
      <div
        class="list-rows"
        ref={container}
        onScroll={measure}
        onWheel={paging && (({ deltaY }) => deltaY < 0 && isAtTop.value && paging.top.onApproach())}
      >
        {items.length === 0 ? (
          empty
        ) : (
          <div class="list-body" style={{ height: `${items.length * rowPx.value}px` }}>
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
      {paging !== undefined && (items.length > 0 || paging.top.hasMore || paging.bottom.hasMore) && (
        <div class="tools list-foot">
          <span class="faint space">{paging.caption}</span>
          <button type="button" disabled={isAtTop.value && !paging.top.hasMore} onClick={() => turnPage(-1)}>
            <span aria-hidden="true">↑</span> {paging.top.label}
          </button>
          <button type="button" disabled={isAtBottom.value && !paging.bottom.hasMore} onClick={() => turnPage(1)}>
            <span aria-hidden="true">↓</span> {paging.bottom.label}
          </button>
        </div>
      )}
    </div>
  );
}

/** The number of items that were added at the top; negative when some were removed. */
function shiftOf<T>(before: readonly T[], after: readonly T[], keyOf: (item: T) => string): number {
  const indexOfFirst = ([first]: readonly T[], items: readonly T[]): number => {
    const key = first && keyOf(first);
    return items.findIndex((item) => keyOf(item) === key);
  };
  const added = indexOfFirst(before, after);
  return added >= 0 ? added : -Math.max(0, indexOfFirst(after, before));
}
