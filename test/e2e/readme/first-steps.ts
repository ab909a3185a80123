/** Plays the first steps of the README, one line after the other, in a terminal. */
import { delimiter, join } from 'node:path';
import { codeBlocks } from '../../support/doc-pages.ts';
import { createTempDir, ottla, removeTempDir, repository, run } from '../../support/processes.ts';
import { until } from '../../support/wait.ts';

export const COLUMNS = 124;
const FIRST_PORT = 9092;

const LINES: readonly string[] = codeBlocks('../README.md', 'sh', '## First steps').flatMap((block) =>
  block
    .replaceAll(/ *\\\n */g, ' ')
    .split('\n')
    .map((line) => line.replace(/ +# .*/, ''))
    .filter((line) => line !== '' && !line.startsWith('#')),
);

/**
 * Returns the output of each line, with its colours. A line that starts brokers gets `--port 0`. The output has the README's ports
 * instead of theirs, and the usual data directory instead of the temporary one.
 */
export async function playFirstSteps(): Promise<Map<string, string>> {
  const directory = createTempDir();
  const inherited = Object.keys(process.env).filter((name) =>
    /^(?:OTTLA_|KAFKA_|NO_COLOR$|FORCE_COLOR$|CI$)/.test(name),
  );
  const env = {
    ...Object.fromEntries(inherited.map((name) => [name, undefined])),
    PATH: `${join(repository, 'bin')}${delimiter}${process.env['PATH']}`,
    SHELL: '/bin/sh',
    TERM: 'xterm',
    // Tools find the running brokers in the data home, so they see only these.
    TMPDIR: directory,
    XDG_DATA_HOME: directory,
    XDG_CONFIG_HOME: directory,
  };
  const options = { cwd: directory, env };
  const outputs = new Map<string, string>();
  let ports: string[] = [];
  try {
    for (const line of LINES) {
      const isStart = line.startsWith('ottla start');
      const typed = isStart ? `${line} --port 0` : line.replaceAll(`:${FIRST_PORT}`, `:${ports[0]}`);
      const { code, stdout } = await until(line, async () => {
        const result = await run('script', ['-qec', `stty cols ${COLUMNS} rows 24; ${typed}`, '/dev/null'], options);
        // A reader types the next command long after all brokers know a new topic.
        return line.includes('--describe') && result.code !== 0 ? undefined : result;
      });
      if (code !== 0) throw new Error(`"${line}" has failed: ${stdout}`);
      if (isStart) ports = /ready on (\S+)/.exec(stdout)?.[1]?.match(/(?<=:)\d+/g) ?? [];
      const shown = stdout.replaceAll(/(?<=:)\d{4,5}\b/g, (port) =>
        String(ports.includes(port) ? FIRST_PORT + ports.indexOf(port) : port),
      );
      outputs.set(line, shown.replaceAll('\r\n', '\n').replaceAll(directory, '~/.local/share'));
    }
    return outputs;
  } finally {
    for (const name of ['default', 'cluster']) await ottla('ottla', ['purge', name, '--yes'], options);
    removeTempDir(directory);
  }
}
