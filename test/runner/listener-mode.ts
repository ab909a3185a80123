/** Runs before each test file of the projects without diagnostics. */
import { afterAll, inject } from 'vitest';
import { LISTENER_MODES, replaceListeners } from '../support/listener-modes.ts';

declare module 'vitest' {
  interface ProvidedContext {
    listenerMode: keyof typeof LISTENER_MODES;
  }
}

const replaced = replaceListeners(LISTENER_MODES[inject('listenerMode')]);
afterAll(() => replaced[Symbol.dispose]());
