/** The `restore` option for Vitest and Jest: hooks that undo all changes of a test or a file. */
import { isAboutMissedRecords } from '../../services/test-api/findings.ts';
import { warnProcess } from '../options.ts';
import type { SuiteHelpers } from '../suite-helpers.ts';

/** A restore waits for in-flight work, so it may exceed a runner's default hook timeout. */
const HOOK_MARGIN_MS = 110_000;
/** The longest delay of a timer. */
const MAX_HOOK_MS = 0x7fffffff;

/** The fields of Vitest's current test that the hooks read. Jest has no equivalent. */
interface Task {
  readonly name: string;
  readonly concurrent?: boolean;
  readonly result?: { readonly state: string };
}

type Hook = (run: () => Promise<void>, timeoutMs: number) => void;

export interface Runner {
  readonly beforeAll: Hook;
  readonly afterAll: Hook;
  readonly beforeEach: Hook;
  readonly afterEach: Hook;
  currentTest(): Task | undefined;
}

/** Registered first in a file, so they run before the user's setup hooks and after the user's teardown hooks. */
export function addRestoreHooks(broker: SuiteHelpers, runner: Runner, timeoutMs: number): void {
  // A restore with seeds may wait twice.
  const hookTimeoutMs = Math.min(MAX_HOOK_MS, 2 * timeoutMs + HOOK_MARGIN_MS);
  const reported = new Set<string>();
  const restore = async (snapshotId: string | undefined, keepMembers: boolean, when: string): Promise<void> => {
    for (const warning of snapshotId === undefined
      ? []
      : (await broker.restore(snapshotId, { keepMembers, timeoutMs })).notes) {
      if (!reported.has(warning)) warnProcess(`${when}: ${warning}`);
      reported.add(warning);
    }
  };
  let fileSnapshot: string | undefined;
  let testSnapshot: string | undefined;
  runner.beforeAll(async () => {
    fileSnapshot = await broker.remember();
  }, hookTimeoutMs);
  runner.beforeEach(async () => {
    const test = runner.currentTest();
    if (test?.concurrent === true)
      throw new Error('ottla({ restore: true }) empties the broker for each test, so tests cannot be concurrent');
    testSnapshot = await broker.remember();
    // A beforeAll may have written records. Each test begins without them, not only the second one.
    await restore(testSnapshot, true, `before the test "${test?.name}"`);
  }, hookTimeoutMs);
  runner.afterEach(async () => {
    const [snapshotId, test] = [testSnapshot, runner.currentTest()];
    testSnapshot = undefined;
    const hasFailed = test?.result?.state === 'fail';
    // Report missed records now: they explain many failures, and the restore clears the doctor's history.
    for (const { sentence } of hasFailed ? (await broker.doctor().catch(() => [])).filter(isAboutMissedRecords) : [])
      warnProcess(`in the test "${test?.name}": ${sentence}`);
    await restore(snapshotId, !hasFailed, `after the test "${test?.name}"`);
  }, hookTimeoutMs);
  runner.afterAll(() => restore(fileSnapshot, false, 'after a test file'), hookTimeoutMs);
}
