/** A user's vitest file; library.ts runs it in two projects. */
import { broker } from 'ottla/vitest';
import { expect, test } from 'vitest';

test('the broker has the topic of this project only', async ({ task }) => {
  expect(await broker.topics()).toEqual([task.file.projectName]);
});
