/**
 * Kafka's quickstarts use paths such as `config/server.properties`, which exist only in Kafka's installation directory.
 */
import { existsSync } from 'node:fs';
import { resolve } from 'node:path';
import { shellWord } from '../../common/base/system/shell-word.ts';
import { hintText } from '../../common/base/text/hint.ts';
import { packagePath } from '../../local/cluster/processes/ottla-command.ts';
import type { ProcessIo } from '../framework/context.ts';

/** The name of a file, or of a numbered copy such as `server-1.properties`. */
const NAME = /(?:^|[\\/])(kraft[\\/])?([a-z-]+?)[-_.]?\d*\.properties$/;

/**
 * After a failed command, points to the bundled copy of a missing config file. The tool has already reported the error.
 */
export function suggestShippedConfig(argv: readonly string[], io: ProcessIo): void {
  // With JSON output, stderr may have the error as JSON. The paths of `exec` are another program's.
  if (argv.some((arg) => /^(?:exec|compose|(?:--|--output=)?json)$/.test(arg))) return;
  for (const path of argv.map((arg) => arg.replace(/^--?[\w.-]+=/, ''))) {
    const [, kraft, name] = NAME.exec(path) ?? [];
    const shipped = packagePath('config', kraft ? 'kraft' : '', `${name}.properties`);
    if (name === undefined || existsSync(resolve(io.cwd, path)) || !existsSync(shipped)) continue;
    io.stderr.write(
      hintText`ottla comes with such a file: ${shellWord(shipped)}\nTo run a local broker without any file: [[ottla start]]\n`,
    );
    return;
  }
}
