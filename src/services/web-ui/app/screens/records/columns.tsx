/** Field columns: their heads and cells, and the buttons that add and remove them. */
import { type ComponentChildren, createContext, type JSX } from 'preact';
import { useContext } from 'preact/hooks';
import type { FieldCell, FieldColumn } from '../../../api.ts';
import { MAX_COLUMN_NAME_LENGTH, MAX_COLUMNS } from '../../../records/list-options.ts';
import { TruncatedName } from '../../components/name.tsx';
import { HighlightedJson } from '../../components/payload.tsx';
import { changeView } from './change-view.ts';

export const ShownColumns = createContext<readonly FieldColumn[]>([]);

function setColumn(name: string, state: 'added' | 'hidden' | 'removed'): void {
  const update = (names: readonly string[], isMember: boolean): string[] =>
    names.filter((other) => other !== name).concat(isMember ? name : []);
  changeView((view) => ({
    ...view,
    columns: update(view.columns, state === 'added'),
    hiddenColumns: update(view.hiddenColumns, state === 'hidden'),
  }));
}

const removeColumn = ({ name, isSearched }: FieldColumn): void => setColumn(name, isSearched ? 'hidden' : 'removed');

export const columnLabel = ({ name }: FieldColumn): string => name.replace(/^value\.(?!key[.[])/, '');

/** Adds or removes the column of a field of the open record. */
export function ColumnToggle({
  name,
  children,
}: {
  readonly name: string;
  readonly children?: ComponentChildren;
}): JSX.Element {
  const columns = useContext(ShownColumns);
  const shown = columns.find((column) => column.name === name);
  const disabledReason =
    name.length > MAX_COLUMN_NAME_LENGTH
      ? 'This name is too long for a column.'
      : shown === undefined && columns.length >= MAX_COLUMNS
        ? `A list has at most ${MAX_COLUMNS} field columns.`
        : undefined;
  return (
    <button
      type="button"
      class="column-toggle json-name"
      title={disabledReason ?? `${shown ? 'Remove' : 'Add'} column ${name}`}
      aria-label={children === undefined ? `Column ${name}` : undefined}
      aria-pressed={shown !== undefined}
      aria-disabled={disabledReason === undefined ? undefined : true}
      onClick={() => (shown ? removeColumn(shown) : disabledReason === undefined && setColumn(name, 'added'))}
    >
      {children}
    </button>
  );
}

export function ColumnHead({
  column,
  isNumeric,
}: {
  readonly column: FieldColumn;
  readonly isNumeric: boolean;
}): JSX.Element {
  return (
    <span class={isNumeric ? 'field-head number' : 'field-head'} title={column.name}>
      <TruncatedName text={columnLabel(column)} />
      <button
        type="button"
        aria-label={`Remove column ${column.name}`}
        onClick={({ currentTarget }) => {
          const buttons = [...document.querySelectorAll<HTMLElement>('.field-head button')];
          const index = buttons.indexOf(currentTarget);
          (buttons[index + 1] ?? buttons[index - 1])?.focus();
          removeColumn(column);
        }}
      >
        <svg viewBox="0 0 8 8" aria-hidden="true">
          <path d="M1 1l6 6M7 1L1 7" />
        </svg>
      </button>
    </span>
  );
}

export function Cell({
  cell,
  isNumeric,
}: {
  readonly cell: FieldCell | null | undefined;
  readonly isNumeric: boolean;
}): JSX.Element {
  return (
    <span
      class={`record-field is-${cell?.kind ?? 'missing'}${isNumeric ? ' number' : ''}`}
      title={cell?.text ?? 'Not in this record'}
    >
      <code>{cell?.kind === 'json' ? <HighlightedJson text={cell.text} /> : cell?.text}</code>
    </span>
  );
}
