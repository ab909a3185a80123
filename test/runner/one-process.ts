/** Runs before each in-process test file, and fails a file that starts a process. */
import childProcess from 'node:child_process';
import { subscribe, unsubscribe } from 'node:diagnostics_channel';
import { syncBuiltinESMExports } from 'node:module';
import { afterAll } from 'vitest';

const started: string[] = [];

const note = (message: unknown): void => {
  const { process: child } = message as { process: { spawnargs: string[] } };
  // Node announces a process before it knows the command.
  queueMicrotask(() => started.push(child.spawnargs.join(' ')));
};
subscribe('child_process', note);

// Node does not announce the processes of these functions.
const { execFileSync, execSync, spawnSync } = childProcess;
const blocking = { execFileSync, execSync, spawnSync };
for (const [name, original] of Object.entries(blocking)) {
  const noteAndRun = (...args: unknown[]): unknown => {
    started.push(String(args[0]));
    return Reflect.apply(original, childProcess, args);
  };
  Object.assign(childProcess, { [name]: noteAndRun });
}
syncBuiltinESMExports();

afterAll(() => {
  unsubscribe('child_process', note);
  Object.assign(childProcess, blocking);
  syncBuiltinESMExports();
  // On other systems, ottla itself asks programs about processes and sockets.
  if (started.length > 0 && process.platform === 'linux')
    throw new Error(`this file belongs in test/e2e/processes or test/e2e/interop, because it starts: ${started[0]}`);
});
