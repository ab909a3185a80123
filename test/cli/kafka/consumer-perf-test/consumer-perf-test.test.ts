/** Goal: the help of kafka-consumer-perf-test is always the same, except for the random number in the group's name. */
import { expect, test } from 'vitest';
import { tool } from '../../../../src/cli/kafka/consumer-perf-test/command.ts';
import type { Random } from '../../../../src/common/base/random.ts';
import { runTool, TestIo } from '../../../support/tool-io.ts';

class ChanceIo extends TestIo {
  override readonly random: Random;

  constructor(float: number) {
    super();
    this.random = {
      float: () => float,
      int: (bound) => Math.floor(float * bound),
      bytes: (count) => Buffer.alloc(count),
    };
  }
}

test('the help has the same line widths for small and large random numbers', async () => {
  const helps = [];
  for (const float of [0, 0.0001, 0.05, 0.5, 0.999_999]) {
    const { code, stderr } = await runTool(tool, ['--help'], new ChanceIo(float));
    expect(code).toBe(1);
    expect(stderr).toMatch(/perf-consumer-\d+/);
    helps.push(stderr.replace(/perf-consumer-\d+/, 'perf-consumer-<N>'));
  }
  expect(new Set(helps).size).toBe(1);
});
