/**
 * uPlot 1.6.32 gives the browser's language to `Intl` while it loads, and fails for one such as `en-US@posix` (uPlot, issue 1053).
 * This module must be imported before uPlot.
 */
try {
  Intl.getCanonicalLocales(navigator.language);
} catch {
  Object.defineProperty(navigator, 'language', { value: 'en-US' });
}
