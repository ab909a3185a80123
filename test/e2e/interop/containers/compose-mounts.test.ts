/** Goal: the results that the tests of mounts expect are those of `docker compose config`. */
import { join } from 'node:path';
import { afterAll, describe, expect, test } from 'vitest';
import { PROJECT_DIRECTORIES, writeMountCases } from '../../../local/compose/mount-cases.ts';
import { createTempDir, isMissing, removeTempDir, run } from '../../../support/processes.ts';

interface Config {
  readonly services: Record<string, { volumes: { source?: string; target: string; read_only?: boolean }[] }>;
}

describe.skipIf(isMissing('docker-compose'))('docker compose config', () => {
  const root = createTempDir();
  afterAll(() => removeTempDir(root));

  test.each(PROJECT_DIRECTORIES)('confirms the mounts of a project in the directory %s', async (name) => {
    const home = join(root, 'home');
    const { file, cases } = writeMountCases(join(root, name), home);
    const judged = await run('docker-compose', ['-f', file, 'config', '--format', 'json'], { env: { HOME: home } });
    expect(judged.code, judged.stderr).toBe(0);
    const { services } = JSON.parse(judged.stdout) as Config;
    const found = cases.map(({ volume }, i) => {
      const { source = '', target, read_only: isReadOnly = false } = services[`s${i}`]?.volumes[0] ?? {};
      return { volume, source, target, isReadOnly };
    });
    expect(found).toEqual(cases);
  });
});
