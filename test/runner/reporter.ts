/** vitest's default reporter, with progress instead of a line for each passed file, and with the command that repeats a failure. */
import type { TestCase, TestModule, TestSpecification } from 'vitest/node';
import { DefaultReporter } from 'vitest/reporters';
import { REPRO_PREFIX, reproCommand } from '../support/repeat.ts';

const PROGRESS_LINES = 10;

export default class ProgressReporter extends DefaultReporter {
  #fileCount = 0;
  #finishedCount = 0;
  readonly #failedFiles = new Set<string>();

  override onTestRunStart(specifications: readonly TestSpecification[]): void {
    super.onTestRunStart(specifications);
    this.#fileCount = specifications.length;
    this.#finishedCount = 0;
    this.#failedFiles.clear();
    if (this.#fileCount > PROGRESS_LINES) this.log(`Running ${this.#fileCount} test files`);
  }

  override onTestModuleCollected(module: TestModule): void {
    super.onTestModuleCollected(module);
    // vitest reports no end for a file that does not load.
    if (module.state() === 'failed') this.printTestModule(module);
  }

  override onTestCaseResult(test: TestCase): void {
    super.onTestCaseResult(test);
    const { state, errors } = test.result();
    if (state === 'failed') this.#reportFailure(test.module, `${test.fullName}: ${errors[0]?.message.split('\n')[0]}`);
  }

  protected override printTestModule(module: TestModule): void {
    if (module.state() === 'failed') this.#reportFailure(module, 'outside its tests');
    const lineAt = (count: number): number => Math.floor((count * PROGRESS_LINES) / this.#fileCount);
    const finished = ++this.#finishedCount;
    if (this.#fileCount <= PROGRESS_LINES) super.printTestModule(module);
    // A terminal has vitest's live counts.
    else if (!this.isTTY && lineAt(finished) > lineAt(finished - 1))
      this.log(`${finished} of ${this.#fileCount} files, ${this.#failedFiles.size} failed`);
  }

  /** Prints the first failure of a file at once, because the run may be stopped before its summary. */
  #reportFailure({ moduleId }: TestModule, cause: string): void {
    const file = this.relative(moduleId);
    if (this.#failedFiles.has(file)) return;
    this.#failedFiles.add(file);
    this.log(`FAILED: ${file} > ${cause.slice(0, 300)}\n${REPRO_PREFIX}${reproCommand([file], process.env)}`);
  }
}
