/** `npm run reference` writes the generated regions and the command reference. `-- --regions` leaves out the latter, which is slow. */

import { mkdirSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { COMMAND_LIST } from '../../src/cli/commands.ts';
import { createContext } from '../../src/cli/framework/context.ts';
import { processIo } from '../../src/cli/framework/process-io.ts';
import { REFERENCE_DIRECTORY, referencePages } from './pages.ts';
import { pagesWithRegions } from './regions.ts';

for (const [path, text] of pagesWithRegions(process.cwd())) writeFileSync(path, text);
if (!process.argv.includes('--regions')) {
  const pages = await referencePages(process.cwd(), createContext(processIo(), COMMAND_LIST, { env: {} }));
  rmSync(REFERENCE_DIRECTORY, { recursive: true, force: true });
  mkdirSync(REFERENCE_DIRECTORY);
  for (const [file, text] of pages) writeFileSync(join(REFERENCE_DIRECTORY, file), text);
}
