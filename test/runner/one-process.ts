/** Runs before each file of the first tier, and fails a test that starts a process. */
import { subscribe, unsubscribe } from 'node:diagnostics_channel';
import { afterAll } from 'vitest';

const started: string[][] = [];
const note = (message: unknown): void => {
  const { process: child } = message as { process: { spawnargs: string[] } };
  // Node announces a process before it knows the command.
  queueMicrotask(() => started.push(child.spawnargs));
};
subscribe('child_process', note);

afterAll(() => {
  unsubscribe('child_process', note);
  // On other systems, ottla itself asks programs about processes and sockets.
  if (started.length > 0 && process.platform === 'linux')
    throw new Error(`this file belongs in test/processes or test/foreign, because it starts: ${started[0]?.join(' ')}`);
});
