import { describe, test } from 'vitest';
import { seededRandom } from '../../../../src/common/base/random.ts';
import { aclModel } from './acls.ts';
import { configModel } from './configs.ts';
import { subjectModel } from './subjects.ts';
import type { Target } from './target.ts';
import { userModel } from './users.ts';

const MODELS = { ACLs: aclModel, users: userModel, configs: configModel, subjects: subjectModel };

/** Declares a test for each model and seed. */
export function testModels(target: () => Target, seeds: readonly number[]): void {
  describe.each(Object.entries(MODELS))('only the named %s change', (_, model) => {
    test.each(seeds)('seed %d', (seed) => model(target(), seededRandom(seed)), 240_000);
  });
}
