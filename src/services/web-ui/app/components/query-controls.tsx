/** Controls whose state is a URL query parameter, so that links and the back button keep it. */
import type { JSX } from 'preact';
import { query, setQuery } from '../route.ts';
import { Search } from './basics.tsx';

/** The text that the list of a screen is filtered by, in lower case. */
export function filterText(): string {
  return (query.value.get('q') ?? '').toLowerCase();
}

export function Filter({ label }: { readonly label: string }): JSX.Element {
  return <Search label={label} value={query.value.get('q') ?? ''} onInput={(value) => setQuery('q', value)} />;
}

export function Switch({ name, label }: { readonly name: string; readonly label: string }): JSX.Element {
  return (
    <label class="check">
      <input
        type="checkbox"
        checked={query.value.has(name)}
        onChange={(event) => setQuery(name, event.currentTarget.checked ? '1' : '')}
      />
      {label}
    </label>
  );
}

/** A column header that sorts a list. The default order has the name ''. */
export function SortBy(props: { readonly name: string; readonly label: string; readonly class?: string }): JSX.Element {
  const isSelected = (query.value.get('sort') ?? '') === props.name;
  return (
    <span class={props.class}>
      <button type="button" class="plain" aria-pressed={isSelected} onClick={() => setQuery('sort', props.name)}>
        {props.label}
      </button>
    </span>
  );
}
