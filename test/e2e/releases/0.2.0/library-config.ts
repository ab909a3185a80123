/** The vitest configuration of library-suite.ts. */
import { ottla, type VitestPlugin } from 'ottla/vitest';

const plugin: VitestPlugin = ottla({ topics: [{ name: 'orders', records: ['first'] }], schemaRegistry: true });

export default { plugins: [plugin], cacheDir: 'cache', test: { include: ['library-suite.ts'], testTimeout: 60_000 } };
