/** Goal: as processes, ottla's kafka-*.sh scripts behave like Apache Kafka's. */
import { join } from 'node:path';
import { describe } from 'vitest';
import { HAS_PTY, repository } from '../../../../support/processes.ts';
import { testShellIdioms } from '../../../../support/shell-idioms.ts';

describe.skipIf(!HAS_PTY)('the shell idioms give their expected output on ottla', () =>
  testShellIdioms('ottla', join(repository, 'bin')),
);
