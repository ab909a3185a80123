/** Goal: as processes, ottla's kafka-*.sh scripts behave like Apache Kafka's. */
import { join } from 'node:path';
import { describe } from 'vitest';
import { HAS_TERMINALS, repository } from '../../../../support/processes.ts';
import { testShellIdioms } from '../../../../support/shell-idioms.ts';

describe.skipIf(!HAS_TERMINALS)('ottla', () => testShellIdioms('ottla', join(repository, 'bin')));
