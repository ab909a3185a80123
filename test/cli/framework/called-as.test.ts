/** Goal: a tool knows the command name under which it was started, so that its advice can be pasted. */
import { expect, test } from 'vitest';
import { calledAs } from '../../../src/cli/framework/process-io.ts';

test.each([
  [['/usr/lib/node_modules/ottla/bin/kafka-topics.sh', '--list'], 'kafka-topics.sh'],
  [['/home/a/node_modules/.bin/ottla', 'topics', '--list'], 'ottla topics'],
  [['/home/a/node_modules/.bin/ottla'], 'ottla'],
])('%o is called as %s', (argv, name) => {
  expect(calledAs(argv)).toBe(name);
});
