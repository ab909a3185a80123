/** Builds main.go: kfake, the broker that franz-go has for tests. */
import { join } from 'node:path';
import { cached } from '../../test/support/cached.ts';
import { run } from '../../test/support/processes.ts';
import { USER_DIRECTORIES } from '../environment.ts';

const SOURCES = ['main.go', 'go.mod', 'go.sum'].map((name) => `bench/kfake/${name}`);

/** Returns the path of the program. */
export async function buildKfake(): Promise<string> {
  const directory = await cached('ottla-kfake', SOURCES, async (output) => {
    const args = ['build', '-C', 'bench/kfake', '-buildvcs=false', '-o', join(output, 'kfake')];
    const { code, stderr } = await run('go', args, { env: USER_DIRECTORIES, timeoutMs: 600_000 });
    if (code !== 0) throw new Error(`kfake does not build: ${stderr}`);
  });
  return join(directory, 'kfake');
}
