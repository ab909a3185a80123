/** The chart panels of topics and groups, loaded lazily. */
import { later } from '../parts/later.tsx';

export const LogBars = later(async () => (await import('./log-bars.tsx')).LogBars);
export const ChartsPanel = later(async () => (await import('./charts.tsx')).ChartsPanel);
