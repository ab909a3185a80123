import { signal } from '@preact/signals';
import type { ComponentType, JSX } from 'preact';
import { useLayoutEffect } from 'preact/hooks';
import { Lost } from './basics.tsx';

const RETRY_MS = 2000;

const scope = globalThis as { ottlaImport?: (path: string) => Promise<unknown>; ottlaExports?: unknown };

// The build turns each `import()` into a call of this function. The page's policy allows scripts only by their hashes, and all
// browsers check those for scripts inside the page.
scope.ottlaImport = async (path) => {
  const response = await fetch(path);
  if (!response.ok) throw new Error(`${path} has the status ${response.status}`);
  const script = Object.assign(document.createElement('script'), { text: await response.text() });
  scope.ottlaExports = undefined;
  document.head.appendChild(script).remove();
  if (scope.ottlaExports === undefined) throw new OtherVersion();
  return scope.ottlaExports;
};

/** The browser has refused a script, because another version of ottla runs at this address. */
class OtherVersion extends Error {}

/**
 * A component whose code and styles are loaded when it is first shown. The build makes a file for the `import()` in `load`;
 * `CONTENT_TYPES` in `assets.ts` must list it.
 */
export function later<Props extends object>(load: () => Promise<ComponentType<Props>>): ComponentType<Props> {
  const loaded = signal<{ readonly Component: ComponentType<Props> } | 'lost' | 'outdated' | undefined>(undefined);
  let isAsked = false;
  const start = async (): Promise<void> => {
    isAsked = true;
    try {
      loaded.value = { Component: await load() };
    } catch (error) {
      loaded.value = error instanceof OtherVersion ? 'outdated' : 'lost';
      if (loaded.value === 'lost') setTimeout(start, RETRY_MS);
    }
  };
  return (props): JSX.Element | null => {
    useLayoutEffect(() => {
      if (!isAsked) void start();
    }, []);
    const state = loaded.value;
    if (state === undefined) return null;
    if (state === 'outdated') return <p class="lost">The broker has another version. Reload the page to see this.</p>;
    return state === 'lost' ? <Lost connection="lost" /> : <state.Component {...props} />;
  };
}
