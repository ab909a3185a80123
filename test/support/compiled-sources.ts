import { createHash, randomUUID } from 'node:crypto';
import { existsSync, mkdirSync, readFileSync, renameSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { Plugin } from 'vitest/config';

/**
 * Lets several runs of vitest share the compiled files of src/. Without it, each run spends 10 to 20 seconds on them.
 * `.ci/run` names a new folder in COMPILED_SOURCES, so no entry outlives the packages and settings that made it.
 */
export function compiledSources(folder = process.env['COMPILED_SOURCES']): Plugin {
  return {
    name: 'compiled-sources',
    configureServer(server) {
      if (folder === undefined) return;
      mkdirSync(folder, { recursive: true });
      const compile = server.transformRequest.bind(server);
      server.transformRequest = async (url, options) => {
        const source = join(server.config.root, url);
        if (options?.ssr !== true || !/^\/src\/.*\.ts$/.test(url) || !existsSync(source)) return compile(url, options);
        const entry = join(folder, createHash('sha256').update(source).update(readFileSync(source)).digest('hex'));
        if (existsSync(entry)) return JSON.parse(readFileSync(entry, 'utf8'));
        const result = await compile(url, options);
        if (result === null) return result;
        // Another run may read the entry at any time, so it gets its name only when it is complete.
        const unfinished = `${entry}-${randomUUID()}`;
        // A stack trace needs only the positions of the map, and each test file would load the text of the source again.
        writeFileSync(
          unfinished,
          JSON.stringify(result, (key, value) => (key === 'sourcesContent' ? undefined : value)),
        );
        renameSync(unfinished, entry);
        return result;
      };
    },
  };
}
