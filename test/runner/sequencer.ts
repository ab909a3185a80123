import { BaseSequencer, type TestSpecification } from 'vitest/node';

/** Short files that run long. In a new clone vitest orders files by their size, so these would end a run while other workers idle. */
const LONG_RUNNING =
  /\/(?:instances|manual|releases|simulation|consumer-ledger)\/|\/(?:earlier-outputs|permissions|responses|shared-cluster|histories)\.test/;

export class LongestFirst extends BaseSequencer {
  override async sort(files: TestSpecification[]): Promise<TestSpecification[]> {
    const rank = ({ moduleId }: TestSpecification): number => (LONG_RUNNING.test(moduleId) ? 0 : 1);
    return (await super.sort(files)).sort((a, b) => rank(a) - rank(b));
  }
}
