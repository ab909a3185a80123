/** The pickers, and the search box that searches within them. */
import { useSignal } from '@preact/signals';
import type { JSX } from 'preact';
import { useEffect, useLayoutEffect, useRef } from 'preact/hooks';
import { isInternalTopic } from '../../../../../common/base/internal-topics.ts';
import type { TopicChoices } from '../../../api.ts';
import { moveTermsToPickers, replaceTimes, type StartKind, startKindOf } from '../../../records/control-terms.ts';
import { Search } from '../../components/basics.tsx';
import { Combobox } from '../../components/combobox.tsx';
import { bindInput } from '../../components/hooks.ts';
import { useFetch } from '../../server.ts';
import { inLocalZone, withLocalZone } from '../../times.ts';
import { changeView } from './change-view.ts';
import { SearchHelp } from './search-help.tsx';
import { type RecordView, withTopic } from './view.ts';

const SEARCH_DEBOUNCE_MS = 250;
const STARTS: Readonly<Record<StartKind, { readonly label: string; readonly initialValue: string }>> = {
  newest: { label: 'Newest', initialValue: '' },
  oldest: { label: 'Oldest', initialValue: 'oldest' },
  offset: { label: 'Offset', initialValue: '0' },
  time: { label: 'Time', initialValue: '1h' },
};

function change(pickers: Partial<RecordView>): void {
  changeView((view) => ({ ...moveTermsToPickers(view), ...pickers }));
}

export function RecordControls({ view }: { readonly view: RecordView }): JSX.Element {
  const { topic, partition } = view;
  const start = moveTermsToPickers(view).start || 'newest';
  const kind = startKindOf(start);
  const reloadCount = useSignal(0);
  const reload = (): void => void reloadCount.value++;
  const counts = new Map(
    useFetch<TopicChoices>(`/_/records/topics?${reloadCount.value}`, { keepPrevious: true }).value,
  );
  const names = [...counts.keys()];
  const userTopics = names.filter((name) => !isInternalTopic(name));
  const count = counts.get(topic) ?? userTopics.reduce((max, name) => Math.max(max, counts.get(name) ?? 0), 0);
  const partitions = new Set(['', ...Array.from({ length: count }, (_, i) => String(i)), partition]);
  return (
    <>
      <Combobox
        label="Topic"
        emptyLabel="All topics"
        value={topic}
        options={[...userTopics, ...names.filter(isInternalTopic)]}
        onOpen={reload}
        onChange={(name) => changeView((old) => withTopic(old, name))}
      />
      <div class="control">
        <label for="records-partition">Partition</label>
        <select
          id="records-partition"
          value={partition}
          onFocus={reload}
          onChange={(event) => change({ partition: event.currentTarget.value })}
        >
          {[...partitions].map((value) => (
            <option key={value} value={value}>
              {value || 'All'}
            </option>
          ))}
        </select>
      </div>
      <div class="control">
        <label for="records-start">Start</label>
        <select
          id="records-start"
          value={kind}
          onChange={(event) => change({ start: STARTS[event.currentTarget.value as StartKind].initialValue })}
        >
          {Object.entries(STARTS).map(([value, { label }]) => (
            <option key={value} value={value}>
              {label}
            </option>
          ))}
        </select>
        {(kind === 'offset' || kind === 'time') && <StartField kind={kind} value={inLocalZone(start)} />}
      </div>
    </>
  );
}

function StartField({ kind, value }: { readonly kind: 'offset' | 'time'; readonly value: string }): JSX.Element {
  const typed = useSignal(value);
  useLayoutEffect(() => {
    typed.value = value;
  }, [value]);
  const isOffset = kind === 'offset';
  const hint = isOffset ? 'An offset is a number from 0.' : '10m or 2026-12-24 18:30';
  return (
    <input
      class={`start-${kind}`}
      aria-label={`Start ${kind}`}
      inputMode={isOffset ? 'numeric' : 'text'}
      placeholder={isOffset ? '0' : hint}
      title={hint}
      spellcheck={false}
      value={typed.value}
      onInput={bindInput(typed)}
      onChange={({ currentTarget: field }) => {
        const text = field.value.trim() || STARTS[kind].initialValue;
        // The list shows offsets with commas. A time needs `@` before bare digits, which would be an offset.
        const start = isOffset ? text.replaceAll(',', '') : withLocalZone(text).replace(/^-?\d+$/, '@$&');
        field.setCustomValidity(isOffset && !/^\d+$/.test(start) ? hint : '');
        if (field.reportValidity()) change({ start });
      }}
    />
  );
}

export function SearchBar({
  text,
  problem,
}: {
  readonly text: string;
  readonly problem: string | undefined;
}): JSX.Element {
  const typed = useSignal(text);
  const timer = useRef(0);
  const searched = useRef(text);
  const isUnsent = useRef(false);
  // The text also changes through the controls, links and the back button. This field's own search must not overwrite
  // newer keystrokes.
  useLayoutEffect(() => {
    if (text !== searched.current) typed.value = text;
    searched.current = text;
  }, [text]);
  useEffect(() => () => clearTimeout(timer.current), []);
  const search = (): void => {
    clearTimeout(timer.current);
    if (!isUnsent.current) return;
    isUnsent.current = false;
    const query = typed.value.trim() === '' ? '' : replaceTimes(typed.value, withLocalZone);
    searched.current = query;
    changeView((view) => ({ ...view, query, hiddenColumns: query === '' ? [] : view.hiddenColumns }), true);
  };
  // The help must not cover the results of what is being typed.
  const wantsHelp = useSignal(false);
  const showsHelp = wantsHelp.value && problem === undefined;
  return (
    <form
      class="tools record-search"
      onSubmit={(event) => {
        event.preventDefault();
        wantsHelp.value = false;
        search();
        changeView((view) => {
          const moved = moveTermsToPickers(view);
          typed.value = searched.current = moved.query;
          return moved;
        }, true);
      }}
      onFocusIn={() => {
        wantsHelp.value = true;
      }}
      onFocusOut={({ currentTarget }) => {
        wantsHelp.value = false;
        if (currentTarget.isConnected) search();
      }}
    >
      <Search
        label="Search records, e.g. tea or value.total > 10"
        value={typed.value}
        error={problem}
        onInput={(input) => {
          typed.value = input;
          isUnsent.current = true;
          wantsHelp.value = input === '';
          clearTimeout(timer.current);
          timer.current = window.setTimeout(search, SEARCH_DEBOUNCE_MS);
        }}
      />
      {showsHelp && (
        <div class="popup" role="note" aria-label="Search syntax">
          <SearchHelp />
        </div>
      )}
    </form>
  );
}
