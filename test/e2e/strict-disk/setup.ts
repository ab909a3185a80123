/** Puts a test file, and every Node process that it starts, on a strict disk of its own. A violation fails the file. */
import { existsSync, mkdtempSync, readFileSync, realpathSync, rmSync } from 'node:fs';
import { createRequire } from 'node:module';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { afterAll } from 'vitest';

const layer = fileURLToPath(new URL('strict-disk.cjs', import.meta.url));
const home = mkdtempSync(join(realpathSync(tmpdir()), 'ottla-strict-'));
process.env['OTTLA_STRICT_DISK'] = home;
process.env['TMPDIR'] = join(home, 'disk');
process.env['NODE_OPTIONS'] = `${process.env['NODE_OPTIONS'] ?? ''} --require ${JSON.stringify(layer)}`;
createRequire(import.meta.url)(layer);

// This hook is registered first, so it runs after those of the test file.
afterAll(({ tasks }) => {
  const path = join(home, 'violations');
  if (existsSync(path)) throw new Error(`the rules of the strict disk were broken:\n${readFileSync(path, 'utf8')}`);
  // After a failure, the directory is needed to find the cause.
  if (tasks.every(({ result }) => result?.state !== 'fail')) rmSync(home, { recursive: true, force: true });
});
