import type { JSX } from 'preact';
import { useLayoutEffect, useRef } from 'preact/hooks';

/** The end of a cut name gets this share of the room, because versions and suffixes such as `.dlq` are there. */
const END_SHARE = 0.55;

/** Gives a name that does not fit the end that app.css shows after its start. */
function setEnd(name: Element): void {
  const text = name.firstElementChild;
  if (text === null || text.scrollWidth <= name.clientWidth) name.removeAttribute('data-end');
  else {
    const characters = [...(text.textContent ?? '')];
    const count = Math.floor((END_SHARE * characters.length * name.clientWidth) / text.scrollWidth);
    name.setAttribute('data-end', characters.slice(-Math.max(1, count)).join(''));
  }
}

const observer = new ResizeObserver((entries) => {
  // A change of the end may change the size again, which an observer must not do.
  requestAnimationFrame(() => {
    for (const { target } of entries) setEnd(target);
  });
});

/**
 * A name on one line. If it does not fit, it is cut in the middle, so that names which differ at their start or end look different.
 * The text itself stays whole for screen readers, copying and the browser's search.
 */
export function Name({ text }: { readonly text: string }): JSX.Element {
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
