import { signal } from '@preact/signals';
import type { ComponentType, JSX } from 'preact';
import { useLayoutEffect } from 'preact/hooks';
import { Lost } from './basics.tsx';

const RETRY_MS = 2000;
/** The browser refuses a script when another version of ottla runs at this address. */
const OTHER_VERSION = 'The broker has another version. Reload the page to see this.';

const scope = globalThis as { ottlaImport?: (path: string) => Promise<unknown>; ottlaExports?: unknown };

// The build turns each `import()` into a call of this function. The page's policy allows scripts only by their hashes, and all
// browsers check those for scripts inside the page.
scope.ottlaImport = async (path) => {
  const response = await fetch(path);
  if (!response.ok) throw new Error(`${path} has the status ${response.status}`);
  const script = Object.assign(document.createElement('script'), { text: await response.text() });
  scope.ottlaExports = undefined;
  // A script inside the page runs at once, and reports its error only by this event.
  let failure: string | undefined;
  const onError = (event: ErrorEvent): void => {
    failure = event.message;
  };
  addEventListener('error', onError);
  document.head.appendChild(script).remove();
  removeEventListener('error', onError);
  if (failure !== undefined) throw new ScriptError(`This part of the page has failed: ${failure}`);
  if (scope.ottlaExports === undefined) throw new ScriptError(OTHER_VERSION);
  return scope.ottlaExports;
};

/** A script that a second try would not mend. The message is for the user. */
class ScriptError extends Error {}

/**
 * A component whose code and styles are loaded when it is first shown. The build makes a file for the `import()` in `load`;
 * `CONTENT_TYPES` in `assets.ts` must list it.
 */
export function later<Props extends object>(load: () => Promise<ComponentType<Props>>): ComponentType<Props> {
  const loaded = signal<{ readonly Component: ComponentType<Props> } | 'lost' | ScriptError | undefined>(undefined);
  let isAsked = false;
  const start = async (): Promise<void> => {
    isAsked = true;
    try {
      loaded.value = { Component: await load() };
    } catch (error) {
      loaded.value = error instanceof ScriptError ? error : 'lost';
      if (loaded.value === 'lost') setTimeout(start, RETRY_MS);
    }
  };
  return (props): JSX.Element | null => {
    useLayoutEffect(() => {
      if (!isAsked) void start();
    }, []);
    const state = loaded.value;
    if (state === undefined) return null;
    if (state instanceof ScriptError) return <p class="lost">{state.message}</p>;
    return state === 'lost' ? <Lost connection="lost" /> : <state.Component {...props} />;
  };
}
