import { useSignal } from '@preact/signals';
import type { ComponentChildren, JSX } from 'preact';
import { count } from '../../../base/text/counts.ts';

/** The name of a column and its CSS class. `wide` ones are hidden on narrow screens; `false` omits the column. */
type Column = string | readonly [name: string, look: 'number' | 'wide' | 'number wide'] | false;

export function TableHead({ columns }: { readonly columns: readonly Column[] }): JSX.Element {
  return (
    <thead>
      <tr>
        {columns.map((column) => {
          if (column === false) return null;
          const [name, look] = typeof column === 'string' ? [column] : column;
          return (
            <th key={name} class={look}>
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
  readonly first?: readonly [count: number, noun: string];
  readonly class?: string;
  readonly label?: string;
  /** A visible heading, which is also the label. */
  readonly title?: string;
  readonly children?: ComponentChildren;
}): JSX.Element {
  const { shown, more } = useFirst(props.items, ...(props.first ?? [props.items.length, '']));
  return (
    <section class={props.class ?? 'panel'} aria-label={props.title ?? props.label}>
      {props.title !== undefined && <h2>{props.title}</h2>}
      <table class="table">
        <TableHead columns={props.columns} />
        <tbody>{shown.map(props.row)}</tbody>
      </table>
      {more}
      {props.children}
    </section>
  );
}

/** The first items of a long list, and the button that shows all of them. */
export function useFirst<T>(
  items: readonly T[],
  first: number,
  noun: string,
): { readonly shown: readonly T[]; readonly more: JSX.Element | null } {
  const isWhole = useSignal(false);
  if (isWhole.value || items.length <= first) return { shown: items, more: null };
  const showAll = (): void => {
    isWhole.value = true;
  };
  const more = (
    <button type="button" class="quiet" onClick={showAll}>
      Show all {count(items.length)} {noun}
    </button>
  );
  return { shown: items.slice(0, first), more };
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
        {followers.map((id, at) => (
          <span key={id}>
            {at > 0 && ', '}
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
