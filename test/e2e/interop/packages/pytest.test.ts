/** Goal: the release's wheel works in a new environment without Node: the examples of its page pass, and in the full run its own tests. */
import { cpSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { IS_FULL_RUN } from '../../../support/full-run.ts';
import { writeExample } from '../../../support/guide-examples.ts';
import { createTempDir, isMissing, removeTempDir, repository } from '../../../support/processes.ts';
import { release } from './installs.ts';
import { installByName, PYTHON, type RunInEnvironment } from './pytest/environment.ts';

const LIMIT_MS = 600_000;
const SCENARIOS = join(repository, 'test/services/test-api/scenarios.json');

describe.skipIf(isMissing(PYTHON))('the package for Python', { timeout: LIMIT_MS }, () => {
  let directory: string;
  let inEnvironment: RunInEnvironment;

  beforeAll(async () => {
    directory = createTempDir();
    inEnvironment = await installByName(directory, await release());
    // In the repository, Python would find the sources beside the tests.
    cpSync(join(repository, 'bindings/python/tests'), join(directory, 'tests'), { recursive: true });
    cpSync(SCENARIOS, join(directory, 'tests/scenarios.json'));
  }, LIMIT_MS);

  afterAll(() => removeTempDir(directory));

  /** Returns the number of tests, all of which must pass. */
  async function pytest(where: string, args: readonly string[]): Promise<number> {
    const all = ['-m', 'pytest', '-q', `--basetemp=${join(directory, 'temporary')}`, ...args];
    const { stdout, stderr, code } = await inEnvironment('python', all, join(directory, where));
    const [, passed] = /^(\d+) passed in /m.exec(stdout) ?? [];
    if (code !== 0 || passed === undefined) throw new Error(`pytest has ended with ${code}:\n${stdout}${stderr}`);
    return Number(passed);
  }

  test('the examples pass with two workers', async () => {
    writeExample('pytest', join(directory, 'examples'));
    expect(await pytest('examples', ['-n', '2'])).toBe(8);
  });

  if (!IS_FULL_RUN) return;

  test.each(['calls', 'fixtures', 'guest', 'options', 'processes', 'samples'])('test_%s.py passes', async (name) => {
    expect(await pytest('tests', [`test_${name}.py`])).toBeGreaterThan(0);
  });

  test('every scenario passes on one broker and on three', async () => {
    const { scenarios }: { scenarios: { brokers?: number }[] } = JSON.parse(readFileSync(SCENARIOS, 'utf8'));
    const count = scenarios.length + scenarios.filter(({ brokers = 1 }) => brokers === 1).length;
    // A busy machine must not cost a broker its session.
    const patient = 'ottla_config=broker.session.timeout.ms=6000';
    expect(await pytest('tests', ['test_scenarios.py', '-o', patient])).toBe(count);
  });

  test('an application that reads its variables at import finds the broker, also in a worker', async () => {
    writeExample('pytest-early-start', join(directory, 'early'));
    expect(await pytest('early', ['shop'])).toBe(1);
    expect(await pytest('early/shop', ['-n', '1'])).toBe(1);
  });

  test('the script runs without pytest', async () => {
    writeExample('python-script', join(directory, 'script'));
    const finished = await inEnvironment('python', ['-W', 'error', 'script.py'], join(directory, 'script'));
    expect(finished).toEqual({ code: 0, stdout: "[b'tea', b'\\xff']\n", stderr: '' });
  });
});
