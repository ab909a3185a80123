import type { RegisteredHandler } from '../requests/handler.ts';
import * as handlers from './index.ts';

/** All APIs that this broker serves, in the order of their keys. No other API is advertised. */
export const ALL_HANDLERS: readonly RegisteredHandler[] = Object.values(handlers).sort((a, b) => a.apiKey - b.apiKey);
