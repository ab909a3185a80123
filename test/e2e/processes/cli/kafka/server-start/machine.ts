/** A user's machine with its own data home, on which a test writes properties files and runs Kafka's scripts. */
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, onTestFinished } from 'vitest';
import { localInstances } from '../../../../../../src/instances/instances.ts';
import { ottla } from '../../../../../support/built-ottla.ts';
import { createTempDir, removeTempDir } from '../../../../../support/processes.ts';

export function newMachine() {
  const cwd = createTempDir();
  const env = { ...process.env, XDG_DATA_HOME: cwd, LOCALAPPDATA: cwd, TMPDIR: cwd, LOG_DIR: undefined };
  const attempt = (line: string, input = '') => {
    const [tool = '', ...args] = line.split(' ');
    return ottla(tool, args, { env, cwd, input });
  };
  onTestFinished(async () => {
    await attempt('kafka-server-stop');
    await attempt('zookeeper-server-stop');
    removeTempDir(cwd);
  });
  return {
    cwd,
    env,
    attempt,
    /** Runs a line that must succeed. */
    async run(line: string, input = '') {
      const result = await attempt(line, input);
      expect(result.code, `${line}: ${result.stderr}`).toBe(0);
      return result;
    },
    /** The files have Windows line ends, as in many tutorials. */
    write: (name: string, ...lines: string[]) => writeFileSync(join(cwd, name), `${lines.join('\r\n')}\r\n`),
    instances: () => localInstances(env),
    clusterIdIn: (directory: string) =>
      /^cluster\.id=(.*)$/m.exec(readFileSync(join(cwd, directory, 'meta.properties'), 'utf8'))?.[1],
  };
}
