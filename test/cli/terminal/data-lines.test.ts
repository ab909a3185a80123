/** Goal: a terminal gets data without the line breaks of the message layout. */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { tool as dumpLog } from '../../../src/cli/kafka/dump-log/command.ts';
import { BatchBuilder } from '../../../src/common/records/batch-builder.ts';
import { createTempDir, removeTempDir } from '../../support/processes.ts';
import { runCaptured } from '../../support/tool-io.ts';

test('kafka-dump-log prints a long value on one line', async () => {
  const directory = createTempDir();
  onTestFinished(() => removeTempDir(directory));
  const file = join(directory, '00000000000000000000.log');
  const value = 'green tea '.repeat(20);
  const builder = new BatchBuilder();
  builder.append(1, null, Buffer.from(`${value}\x1b`));
  writeFileSync(file, builder.finish());
  const { stdout } = await runCaptured(dumpLog, ['--files', file, '--print-data-log'], { terminal: true, columns: 80 });
  expect(stdout).toContain(`payload: ${value}\\x1b\n`);
});
