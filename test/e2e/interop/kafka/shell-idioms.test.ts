/** Goal: the table of shell idioms expects what Apache Kafka really does. */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, describe } from 'vitest';
import { apacheKafka, createTempDir, isMissing, removeTempDir } from '../../../support/processes.ts';
import { testShellIdioms } from '../../../support/shell-idioms.ts';

const bin = createTempDir();
afterAll(() => removeTempDir(bin));

// Kafka's scripts are not in its jars. Like these, each replaces its shell with the JVM.
for (const tool of ['server-start', 'topics', 'console-producer', 'console-consumer']) {
  // With stdin closed, the JVM's own runtime image gets descriptor 0, and the producer would send all of it.
  const guard = tool === 'console-producer' ? '[ -e /dev/fd/0 ] || exec </dev/null' : '';
  const script = `#!/bin/bash\n${guard}\nKAFKA_OPTS=-Dkafka.server.log.level=INFO exec '${apacheKafka}' kafka-${tool} "$@"\n`;
  writeFileSync(join(bin, `kafka-${tool}.sh`), script, { mode: 0o755 });
}

describe.skipIf(isMissing(apacheKafka, 'script'))('the shell idioms give their expected output on Apache Kafka', () =>
  testShellIdioms('Apache Kafka', bin),
);
