import type { JSX } from 'preact';

const SYNTAX: readonly (readonly [meaning: string, ...examples: string[]])[] = [
  ['Text anywhere', 'tea', '"two apples"', '/id-[0-9]+/'],
  ['Key or value', 'key:customer-7', 'value:*tea*', 'value = null'],
  ['JSON field', 'value.total > 10', 'value.items[*].sku:A*'],
  ['Header', 'header:trace', 'header:trace=abc*'],
  ['Position', 'topic:orders*', 'partition:3', 'offset >= 100'],
  ['Time and size', 'after:10m', 'before:2026-12-24', 'size > 10kb'],
  ['Start of the list', 'start:oldest', 'start:1200', 'start:2h'],
  ['Combinations', 'tea not green', '(tea or coffee) and milk'],
];

/** The search language, by example. */
export function SearchHelp(): JSX.Element {
  return (
    <dl class="search-help">
      {SYNTAX.map(([meaning, ...examples]) => (
        <div key={meaning}>
          <dt>{meaning}</dt>
          <dd>
            {examples.map((example) => (
              <code key={example}>{example}</code>
            ))}
          </dd>
        </div>
      ))}
    </dl>
  );
}
