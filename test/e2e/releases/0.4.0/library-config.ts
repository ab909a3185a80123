/** The vitest configuration of library-suite.ts. */
import { ottla, type RunOptions } from 'ottla/vitest';

const options: RunOptions = { restore: true, containers: true, topics: ['orders:2'] };
const test = { include: ['library-suite.ts'], testTimeout: 60_000, hookTimeout: 60_000 };

export default { plugins: [ottla(options)], cacheDir: 'cache', test };
