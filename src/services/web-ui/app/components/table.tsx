import { useSignal } from '@preact/signals';
import type { ComponentChildren, JSX } from 'preact';
import { formatCount } from '../../../../common/base/text/counts.ts';

/** The name of a column and its CSS class. `wide` ones are hidden on narrow screens; `false` omits the column. */
type Column = string | readonly [name: string, className: 'number' | 'wide' | 'number wide'] | false;

export function TableHead({ columns }: { readonly columns: readonly Column[] }): JSX.Element {
  return (
    <thead>
      <tr>
        {columns.map((column) => {
          if (column === false) return null;
          const [name, className] = typeof column === 'string' ? [column] : column;
          return (
            <th key={name} class={className}>
              {name}
            </th>
          );
        })}
      </tr>
    </thead>
  );
}

/** A panel with a table. Its children follow the table. */
export function TablePanel<T>(props: {
  readonly columns: readonly Column[];
  readonly items: readonly T[];
  readonly row: (item: T) => JSX.Element;
  /** The number of rows that are shown at first, and the name of the items on the button for the others. Default: all. */
  readonly initialRows?: readonly [count: number, noun: string];
  readonly class?: string;
  readonly label?: string;
  /** A visible heading, which is also the label. */
  readonly title?: string;
  readonly children?: ComponentChildren;
}): JSX.Element {
  const { visibleItems, showAllButton } = useShowAll(props.items, ...(props.initialRows ?? [props.items.length, '']));
  return (
    <section class={props.class ?? 'panel'} aria-label={props.title ?? props.label}>
      {props.title !== undefined && <h2>{props.title}</h2>}
      <table class="table">
        <TableHead columns={props.columns} />
        <tbody>{visibleItems.map(props.row)}</tbody>
      </table>
      {showAllButton}
      {props.children}
    </section>
  );
}

/** The first items of a long list, and the button that shows all of them. */
export function useShowAll<T>(
  items: readonly T[],
  initialCount: number,
  noun: string,
): { readonly visibleItems: readonly T[]; readonly showAllButton: JSX.Element | null } {
  const isExpanded = useSignal(false);
  if (isExpanded.value || items.length <= initialCount) return { visibleItems: items, showAllButton: null };
  const showAll = (): void => {
    isExpanded.value = true;
  };
  const showAllButton = (
    <button type="button" class="quiet" onClick={showAll}>
      Show all {formatCount(items.length)} {noun}
    </button>
  );
  return { visibleItems: items.slice(0, initialCount), showAllButton };
}

export const REPLICA_COLUMNS = ['Leader', 'Followers', 'In sync'];

/** The cells of a partition below {@link REPLICA_COLUMNS}. */
export function ReplicaCells(props: {
  readonly leader: number;
  readonly replicas: readonly number[];
  readonly isr: readonly number[];
}): JSX.Element {
  const { leader, replicas, isr } = props;
  const followers = replicas.filter((id) => id !== leader);
  return (
    <>
      <td>{leader < 0 ? <span class="problem">none</span> : leader}</td>
      <td>
        {followers.length === 0 && <span class="faint">none</span>}
        {followers.map((id, index) => (
          <span key={id}>
            {index > 0 && ', '}
            {isr.includes(id) ? id : <span class="problem">{id} (out of sync)</span>}
          </span>
        ))}
      </td>
      <td class={isr.length < replicas.length ? 'problem' : undefined}>
        {isr.length}/{replicas.length}
      </td>
    </>
  );
}
