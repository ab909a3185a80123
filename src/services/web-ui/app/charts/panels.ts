/** The chart panels of topics and groups, loaded lazily. */
import { lazy } from '../components/lazy.tsx';

export const LogBars = lazy(async () => (await import('./log-bars.tsx')).LogBars);
export const ChartsPanel = lazy(async () => (await import('./charts.tsx')).ChartsPanel);
