// Writes the wheel of bindings/python that fits every platform. It needs no Python. The argument is the directory for the wheel; the
// default is bindings/python/dist. Each --platform NAME writes the wheel with the native packages of that platform instead.
import { mkdirSync, writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { parseArgs } from 'node:util';
import { root } from './build/project.mjs';
import { main, ScriptError } from './build/steps.mjs';
import { buildWheels, WHEELS } from './build/wheels.mjs';

await main('build:python', 'the arguments are DIRECTORY and --platform NAME', () => {
  const options = { platform: { type: 'string', multiple: true, default: ['any'] } };
  const { values, positionals } = parseArgs({ options, allowPositionals: true });
  const kinds = values.platform.map((name) => {
    if (WHEELS.has(name)) return WHEELS.get(name);
    throw new ScriptError(
      `--platform must be one of ${[...WHEELS.keys()].join(', ')}, received ${JSON.stringify(name)}`,
    );
  });
  const directory = resolve(positionals[0] ?? join(root, 'bindings/python/dist'));
  mkdirSync(directory, { recursive: true });
  for (const [name, bytes] of buildWheels(kinds)) {
    writeFileSync(join(directory, name), bytes);
    console.log(join(directory, name));
  }
});
