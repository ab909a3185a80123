/** Processes that outlive the one that starts them. */
import { type ChildProcess, spawn } from 'node:child_process';
import { closeSync, openSync } from 'node:fs';
import { inheritableDescriptors } from './proc-files.ts';
import { identifyChild, type ProcessIdentity } from './process-identity.ts';
import { MARKER_VARIABLE, openMarker } from './process-marker.ts';

export interface DetachedOptions {
  readonly stdin?: 'pipe' | 'ignore';
  /** The descriptor of a file for stdout and stderr; by default they are dropped. */
  readonly output?: number;
  readonly env?: NodeJS.ProcessEnv;
  /** By default the working directory of this process. */
  readonly cwd?: string | undefined;
  /** True for an IPC channel, which keeps this process alive until it is disconnected. */
  readonly ipc?: boolean;
}

/**
 * Starts a program in its own session, and on Windows without a console window. It does not keep this process alive. The
 * identity is undefined when the program has failed or ended at once.
 */
export function startDetached(
  program: string,
  args: readonly string[],
  { stdin = 'ignore', output, env = process.env, cwd, ipc = false }: DetachedOptions = {},
): { readonly child: ChildProcess; readonly identity: ProcessIdentity | undefined } {
  const marker = process.platform === 'win32' ? openMarker() : undefined;
  const stdio: (number | 'pipe' | 'ignore' | 'ipc')[] = [stdin, output ?? 'ignore', output ?? 'ignore'];
  if (marker !== undefined) stdio.push(marker.descriptor);
  if (ipc) stdio.push('ipc');
  // On Linux, Node passes on the high descriptors that it has inherited, such as the lock of `flock 200`. It cannot close them in
  // the child, but it can replace them. On macOS, libuv closes them itself.
  const inherited = inheritableDescriptors().filter((descriptor) => descriptor >= stdio.length);
  const devNull = inherited.length > 0 ? openSync('/dev/null', 'r') : undefined;
  while (devNull !== undefined && stdio.length <= Math.max(...inherited))
    stdio.push(inherited.includes(stdio.length) ? devNull : 'ignore');
  try {
    const child = spawn(program, args, {
      detached: true,
      cwd,
      windowsHide: true,
      stdio,
      env: { ...env, [MARKER_VARIABLE]: marker?.path },
    });
    child.unref();
    const pipe = child.stdin?.on('error', () => {});
    if (pipe !== undefined && 'unref' in pipe && typeof pipe.unref === 'function') pipe.unref();
    return { child, identity: identifyChild(child, marker?.path) };
  } finally {
    if (marker !== undefined) closeSync(marker.descriptor);
    if (devNull !== undefined) closeSync(devNull);
  }
}

/** Waits for EOF on stdin, then kills the process $0 if its start time is known and unchanged. */
const WATCHDOG_SCRIPT = `start() {
  if read -r stat < "/proc/$0/stat"; then set -- \${stat##*) }; echo "\${20}"; else ps -o lstart= -p "$0"; fi
}
started=$(start)
while read -r _; do :; done
[ -n "$started" ] && [ "$started" = "$(start)" ] && kill -KILL "$0"`;

/**
 * Starts a watchdog that kills a suspended (SIGSTOP) process when this process exits, even after `kill -9`: a suspended
 * process cannot notice that itself. Returns the function that stops the watchdog.
 */
export function startPauseWatchdog({ pid }: ProcessIdentity): () => void {
  const { child } = startDetached('sh', ['-c', WATCHDOG_SCRIPT, String(pid)], { stdin: 'pipe' });
  child.on('error', () => {});
  return () => {
    child.kill('SIGKILL');
    child.stdin?.destroy();
  };
}
