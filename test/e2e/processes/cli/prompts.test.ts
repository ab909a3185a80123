/** Goal: at a real terminal, people answer a question by typing a part of a name, and cancel it with any of the usual keys. */

import { afterAll, beforeAll, expect, test } from 'vitest';
import { type Broker, startBroker } from '../../../../src/index.ts';
import { BackgroundProcess, HAS_PTY, ottla, repository } from '../../../support/processes.ts';
import { until } from '../../../support/wait.ts';

let broker: Broker;
beforeAll(async () => {
  broker = await startBroker({ topics: [{ name: 'orders' }, { name: 'payments' }] });
});
afterAll(() => broker.close());

/** Opens a terminal that runs a command of bin/. */
function atTerminal(command: string, env: NodeJS.ProcessEnv = {}): BackgroundProcess {
  const line = `exec ${process.execPath} ${repository}/bin/${command}`;
  return new BackgroundProcess('script', ['-qfec', line, '/dev/null'], { env: { TERM: 'xterm', ...env } });
}

/** Opens a terminal in which kafka-topics asks which topic to delete. */
async function asking(): Promise<BackgroundProcess> {
  const terminal = atTerminal(`kafka-topics --bootstrap-server ${broker.bootstrapServers} --delete`);
  await terminal.untilPrinted(/Topic to delete:[\s\S]*payments/);
  return terminal;
}

test.skipIf(!HAS_PTY).each([
  ['Esc', '\u001b'],
  ['Ctrl-C', '\u0003'],
  ['Ctrl-D', '\u0004'],
])('%s cancels a question with exit code 130', async (_name, key) => {
  const terminal = await asking();
  terminal.child.stdin.write(key);
  await until('it ends', () => terminal.exit !== undefined);
  expect(terminal.exit?.code).toBe(130);
});

test.skipIf(!HAS_PTY)('a part of a name finds the topic; answering "no" deletes nothing', async () => {
  const terminal = await asking();
  terminal.child.stdin.write('ment');
  await terminal.untilPrinted(/❯ payments/);
  terminal.child.stdin.write('\r');
  await terminal.untilPrinted(/Delete topic payments with all its records\?/);
  terminal.child.stdin.write('\r');
  await until('it ends', () => terminal.exit !== undefined);
  expect([terminal.exit?.code, terminal.stdout]).toEqual([1, expect.stringContaining('nothing was deleted')]);
});

test.skipIf(!HAS_PTY)('fast typing finds the same topic as slow typing', async () => {
  const terminal = await asking();
  terminal.child.stdin.write('ment\r');
  await terminal.untilPrinted(/Delete topic (?:payments|orders)/);
  expect(terminal.stdout).toContain('Delete topic payments');
  terminal.child.stdin.write('\u0003');
  await until('it ends', () => terminal.exit !== undefined);
});

test.skipIf(!HAS_PTY).each(['ottla produce', 'kafka-console-producer'])(
  '%s asks for the topic, then sends the typed lines',
  async (command) => {
    const terminal = atTerminal(`${command} --bootstrap-server ${broker.bootstrapServers}`);
    await terminal.untilPrinted(/payments/);
    terminal.child.stdin.write('\r');
    await terminal.untilPrinted(/>/);
    terminal.child.stdin.write(`sent by ${command}\r`);
    await terminal.untilPrinted(/sent by/);
    terminal.child.stdin.write('\u0004');
    await until('it ends', () => terminal.exit !== undefined);
    expect(terminal.exit?.code).toBe(0);
    const address = ['--bootstrap-server', broker.bootstrapServers];
    const records = await ottla('ottla', ['consume', 'orders', '--exit', ...address]);
    expect(records.stdout).toContain(`sent by ${command}`);
  },
);

test.skipIf(!HAS_PTY).each(['ottla produce', 'ottla consume'])(
  '%s finds a topic by a part of its name, and accepts no unknown name',
  async (command) => {
    const terminal = atTerminal(`${command} --bootstrap-server ${broker.bootstrapServers}`);
    await terminal.untilPrinted(/payments/);
    terminal.child.stdin.write('ment');
    await terminal.untilPrinted(/❯ payments/);
    terminal.child.stdin.write('s-of-nobody');
    await terminal.untilPrinted(/No results found/);
    terminal.child.stdin.write('\r');
    terminal.child.stdin.write('\u0003');
    await until('it ends', () => terminal.exit !== undefined);
    expect([terminal.exit?.code, terminal.stdout]).toEqual([130, expect.not.stringContaining('✔')]);
  },
);

// In the package, chalk is a bundled file, and its constructor is missing there.
test.skipIf(!HAS_PTY)('NO_COLOR prints tables without colours', async () => {
  const terminal = atTerminal(`kafka-topics --bootstrap-server ${broker.bootstrapServers} --list`, { NO_COLOR: '1' });
  await until('it ends', () => terminal.exit !== undefined);
  expect(terminal.stdout).toContain('payments');
  expect(terminal.stdout).not.toContain('\u001b[');
});

test.skipIf(!HAS_PTY)('a pasted name that matches nothing is reported before the question is repeated', async () => {
  const terminal = await asking();
  terminal.child.stdin.write('nope\r');
  await terminal.untilPrinted(/No name matches "nope"\. Topic to delete:/);
  terminal.child.stdin.write('\u0003');
  await until('it ends', () => terminal.exit !== undefined);
  expect(terminal.exit?.code).toBe(130);
});
