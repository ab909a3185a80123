/** A new virtual environment with the built wheel, for the tests and the benchmark of bindings/python. */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { type ProcessResult, repository, run } from '../../../../support/processes.ts';
import { seedsOf } from '../../../../support/seeds.ts';

/** The Python of .ci/install, which has the packages of .ci/requirements.txt. */
export const PYTHON = process.env['OTTLA_PYTHON'] ?? join(repository, 'node_modules/.cache/ottla-python/bin/python');
/** A directory of .ci/install for each old version of pytest. */
const OLD_PYTEST = join(repository, 'node_modules/.cache/ottla-old-pytest');
const LIMIT_MS = 600_000;

/** Runs a program of the environment in a directory. PATH has only the environment's programs, and so no Node. */
export type RunInEnvironment = (program: string, args: readonly string[], cwd: string) => Promise<ProcessResult>;

async function outputOf(program: string, ...args: string[]): Promise<string> {
  const { code, stdout, stderr } = await run(program, args, { timeoutMs: LIMIT_MS });
  if (code !== 0) throw new Error(`${program} ${args.join(' ')} has ended with ${code}: ${stdout}${stderr}`);
  return stdout.trim();
}

/** Builds and installs the wheel with the native packages of this machine. The benchmark needs no whole release. */
export async function installWheel(directory: string): Promise<RunInEnvironment> {
  const platform = `${process.platform === 'darwin' ? 'macos' : process.platform}-${process.arch}`;
  await outputOf(process.execPath, join(repository, 'scripts/build-python.mjs'), directory, '--platform', platform);
  return installByName(directory, directory);
}

/**
 * pip chooses ottla from the directory `wheels`. It finds the wheel's dependency, pytest and the clients among the packages of
 * {@link PYTHON}, and asks no registry.
 */
export async function installByName(directory: string, wheels: string): Promise<RunInEnvironment> {
  const bin = join(directory, 'environment/bin');
  await outputOf(PYTHON, '-m', 'venv', '--without-pip', join(directory, 'environment'));
  const packagesOf = (python: string) => outputOf(python, '-c', 'import site; print(site.getsitepackages()[0])');
  writeFileSync(join(await packagesOf(join(bin, 'python')), 'others.pth'), await packagesOf(PYTHON));
  const options = ['--no-index', '--find-links', wheels, '--disable-pip-version-check'];
  await outputOf(join(bin, 'python'), '-m', 'pip', 'install', ...options, 'ottla');
  // The plugin of anyio, which another client needs, would only cost time. So would a new HOME without compiled code.
  const env = { PATH: bin, PYTEST_ADDOPTS: '-p no:anyio', TMPDIR: directory, XDG_CACHE_HOME: join(directory, 'cache') };
  const orders = seedsOf(1, 2, 'OTTLA_ORDERS');
  const ofTests = { OLD_PYTEST, OTTLA_ORDERS: `${orders[0]},${orders.length}` };
  return (program, args, cwd) =>
    run(join(bin, program), args, { cwd, env: { ...env, ...ofTests }, timeoutMs: LIMIT_MS });
}
