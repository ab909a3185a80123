import type { JSX } from 'preact';
import { useLayoutEffect, useRef } from 'preact/hooks';

/**
 * The suffix of a truncated name gets this fraction of the width, because versions and suffixes such as `.dlq` are
 * there.
 */
const SUFFIX_FRACTION = 0.55;

/** Sets `data-end` on an overflowing name: the suffix that app.css shows after the ellipsis. */
function updateSuffix(name: Element): void {
  const text = name.firstElementChild;
  if (text === null || text.scrollWidth <= name.clientWidth) name.removeAttribute('data-end');
  else {
    const characters = [...(text.textContent ?? '')];
    const count = Math.floor((SUFFIX_FRACTION * characters.length * name.clientWidth) / text.scrollWidth);
    name.setAttribute('data-end', characters.slice(-Math.max(1, count)).join(''));
  }
}

const observer = new ResizeObserver((entries) => {
  // Updating the suffix may resize the element, which a ResizeObserver callback must not do.
  requestAnimationFrame(() => {
    for (const { target } of entries) updateSuffix(target);
  });
});

/**
 * A name on one line. If it does not fit, it is truncated in the middle, so that names which differ at their start or
 * end look different. The full text stays in the DOM for screen readers, copying and search.
 */
export function TruncatedName({ text }: { readonly text: string }): JSX.Element {
  const ref = useRef<HTMLSpanElement>(null);
  useLayoutEffect(() => {
    const name = ref.current;
    if (name === null) return undefined;
    observer.observe(name);
    return () => observer.unobserve(name);
  }, [text]);
  return (
    <span class="name" ref={ref}>
      <span>{text}</span>
    </span>
  );
}

/** A select is as wide as the window or a dialog, minus its label and arrow. */
const WIDEST_DIALOG_PX = 560;
const SELECT_MARGIN_PX = 140;
const CHARACTER_PX = 8;

/**
 * The options of a select. Browsers truncate them at the end, so long ones are truncated in the middle here, unless two
 * would then look the same.
 */
export function NameOptions({
  names,
}: {
  readonly names: readonly (readonly [value: string, text: string])[];
}): JSX.Element {
  const length = Math.floor((Math.min(innerWidth, WIDEST_DIALOG_PX) - SELECT_MARGIN_PX) / CHARACTER_PX);
  const endLength = Math.floor(length * SUFFIX_FRACTION);
  const labels = names.map(([, text]) => {
    const characters = [...text];
    if (characters.length <= length) return text;
    return `${characters.slice(0, length - endLength - 1).join('')}…${characters.slice(-endLength).join('')}`;
  });
  const areDistinct = new Set(labels).size === names.length;
  return (
    <>
      {names.map(([value, text], i) => (
        <option key={value} value={value} title={text}>
          {areDistinct ? labels[i] : text}
        </option>
      ))}
    </>
  );
}
