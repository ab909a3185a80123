/** Prints the pages of the command reference as JSON. Generating them would block a test's event loop for longer than vitest allows. */
import { referencePages } from '../../../../scripts/reference/pages.ts';
import { repository } from '../../../support/processes.ts';
import { TestIo } from '../../../support/tool-io.ts';

console.log(JSON.stringify([...(await referencePages(repository, new TestIo()))]));
