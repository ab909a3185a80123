/** Sizes the columns of a list with field columns by their content. The value gets the rest. */
import { formatCount } from '../../../../../common/base/text/counts.ts';
import type { RecordSummary } from '../../../api.ts';

const CHARACTER_PX = 8;
const LABEL_CHARACTER_PX = 7;
const REMOVE_BUTTON_PX = 26;
const BADGE_CHARACTERS = 10;
/** In a narrow list, text shrinks to this width. Then the list scrolls sideways. */
const SHRUNK_PX = 104;
const MAX_PX = 300;
const GAP_PX = 12;

export interface ColumnLayout {
  /** For each field column, whether it is aligned as numbers. */
  readonly areNumeric: readonly boolean[];
  /** The variables of `.with-fields` in app.css. */
  readonly style: Readonly<Record<string, string>>;
}

export function layoutColumns(records: readonly RecordSummary[], labels: readonly string[]): ColumnLayout {
  if (labels.length === 0) return { areNumeric: [], style: {} };
  const maxOf = (measure: (record: RecordSummary) => number): number =>
    records.reduce((max, record) => Math.max(max, measure(record)), 0);
  const trackOf = (px: number, mayShrink: boolean) => ({
    min: Math.min(px, mayShrink ? SHRUNK_PX : MAX_PX),
    max: Math.min(px, MAX_PX),
  });
  const areNumeric = labels.map((_, i) => {
    const cells = records.flatMap((record) => record.cells?.[i] ?? []).filter(({ text }) => text !== 'null');
    return cells.length > 0 && cells.every(({ kind }) => kind === 'number');
  });
  const tracks = labels.map((label, i) => {
    const cellPx =
      maxOf(({ cells }) => widthOf(cells?.[i]?.text ?? '')) * CHARACTER_PX + (areNumeric[i] ? REMOVE_BUTTON_PX : 0);
    return trackOf(Math.max(cellPx, widthOf(label) * LABEL_CHARACTER_PX + REMOVE_BUTTON_PX), !areNumeric[i]);
  });
  const keyLength = maxOf(({ key, keyFormat }) =>
    key === null
      ? 0
      : Math.max('Key'.length, widthOf(key)) + (keyFormat === 'text' || keyFormat === 'json' ? 0 : BADGE_CHARACTERS),
  );
  if (keyLength > 0) tracks.unshift(trackOf(keyLength * CHARACTER_PX, true));
  return {
    areNumeric,
    style: {
      '--offset-width': `max(40px, ${formatCount(maxOf(({ offset }) => offset)).length * (CHARACTER_PX + 1)}px)`,
      '--field-columns': tracks.map(({ min, max }) => `minmax(${min}px, ${max}px)`).join(' '),
      '--fields-width': `${tracks.reduce((sum, { min }) => sum + min + GAP_PX, 0)}px`,
    },
  };
}

/** East Asian characters take the room of two. */
const widthOf = (text: string): number => text.length + (text.match(/[\u2e80-\ud7ff]/g)?.length ?? 0);
