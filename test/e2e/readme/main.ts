/** Draws the README's picture of its first steps again, from their real output. */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { repository } from '../../support/processes.ts';
import { playFirstSteps } from './first-steps.ts';
import { PICTURE, pictureOf } from './picture.ts';

writeFileSync(join(repository, PICTURE), pictureOf(await playFirstSteps()));
console.log(`wrote ${PICTURE}`);
