/** The vitest configuration of library-suite.ts. */
import { ottla } from 'ottla/vitest';

const projects = ['orders', 'invoices'].map((name) => ({
  plugins: [ottla({ topics: [name], restore: true, restoreTimeoutMs: 60_000 })],
  cacheDir: 'cache',
  test: { name, include: ['library-suite.ts'], testTimeout: 60_000, hookTimeout: 60_000 },
}));

export default { cacheDir: 'cache', test: { projects } };
