/** Shows keys, values and other JSON. Their content only ever becomes text nodes. */
import type { JSX } from 'preact';
import { useMemo } from 'preact/hooks';
import type { ContentFormat } from '../../api.ts';
import { highlightTokens } from './json-tokens.ts';

/** Plain text and plain JSON have no badge. */
const BADGES: Partial<Record<ContentFormat, string>> = {
  avro: 'Avro',
  protobuf: 'Protobuf',
  'json-schema': 'JSON Schema',
  binary: 'binary',
  null: 'tombstone',
};

export function FormatBadge({ format }: { readonly format: ContentFormat }): JSX.Element | null {
  const label = BADGES[format];
  return label === undefined ? null : <span class={`badge format ${format}`}>{label}</span>;
}

export function HighlightedJson({ text }: { readonly text: string }): JSX.Element {
  // The live tail re-renders its rows with each new record. Preact skips memoized elements.
  return useMemo(
    () => (
      <>
        {highlightTokens(text).map(({ text: token, kind }, at) =>
          kind === undefined ? (
            token
          ) : (
            <span key={at} class={`json-${kind}`}>
              {token}
            </span>
          ),
        )}
      </>
    ),
    [text],
  );
}

/** A key or a value with the badge of its format. */
export function Payload({
  text,
  format,
}: {
  readonly text: string | null;
  readonly format: ContentFormat;
}): JSX.Element {
  return (
    <>
      <FormatBadge format={format} />
      {text !== null && (
        <code>{format === 'text' || format === 'binary' ? text : <HighlightedJson text={text} />}</code>
      )}
    </>
  );
}
