import { batch, computed, signal } from '@preact/signals';

/** All view state is in the URL, so that links, reload and the back button work. */
const currentUrl = signal(new URL(location.href));

/** The decoded parts of the path: `/topics/orders/0/12` is `['topics', 'orders', '0', '12']`. */
export const pathSegments = computed(() => currentUrl.value.pathname.split('/').slice(1).map(decodeSegment));
export const query = computed(() => currentUrl.value.searchParams);

/** Identifies the current entry of the browser's history, also after a reload. */
export const entryId = signal(identifyEntry());
/** They run before another entry becomes the current one, and before the page is unloaded. */
export const leaveListeners = new Set<() => void>();

function identifyEntry(): string {
  if (typeof history.state !== 'string') history.replaceState(crypto.getRandomValues(new Uint32Array(2)).join('-'), '');
  return history.state;
}

function leaveEntry(): void {
  for (const listener of leaveListeners) listener();
}

function onUrlChange(): void {
  const id = identifyEntry();
  if (id !== entryId.value) leaveEntry();
  batch(() => {
    entryId.value = id;
    currentUrl.value = new URL(location.href);
  });
}

function decodeSegment(part: string): string {
  try {
    return decodeURIComponent(part);
  } catch {
    return part;
  }
}

/** Builds a URL path from segments: `pathTo('topics', 'orders')`. */
export function pathTo(...names: readonly (string | number)[]): string {
  return `/${names.map((name) => encodeURIComponent(name)).join('/')}`;
}

/** Navigates within the web UI. With `replace`, the current history entry is replaced. */
export function navigate(href: string, replace = false): void {
  const next = new URL(href, location.href);
  if (next.href === location.href) return;
  if (replace) history.replaceState(history.state, '', next);
  else history.pushState(null, '', next);
  onUrlChange();
  if (!replace) scrollTo(0, 0);
}

/** Sets a query parameter of the current URL; an empty value removes it. */
export function setQuery(name: string, value: string): void {
  const next = new URL(location.href);
  if (value === '') next.searchParams.delete(name);
  else next.searchParams.set(name, value);
  navigate(next.href, true);
}

/** Makes same-origin links navigate without a page load. */
export function interceptLinkClicks(): void {
  addEventListener('popstate', onUrlChange);
  addEventListener('pagehide', leaveEntry);
  addEventListener('click', (event) => {
    const link = event.target instanceof Element ? event.target.closest('a') : null;
    const isPlain = event.button === 0 && !event.metaKey && !event.ctrlKey && !event.shiftKey && !event.altKey;
    if (link === null || !isPlain || event.defaultPrevented) return;
    if (link.origin !== location.origin || link.target !== '' || link.hasAttribute('download')) return;
    event.preventDefault();
    navigate(link.href);
  });
}
