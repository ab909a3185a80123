import { endSoon, processIo } from './shared/process-io.ts';
import { hideSecretsOfProcess } from './shared/process-title.ts';
import { runGuarded } from './shared/run-guarded.ts';
import type { Tool, ToolIo } from './shared/tool.ts';

/** Calls `act` with this process's streams. Resolves to the exit code when all output is written. */
export async function withProcessIo(act: (io: ToolIo) => Promise<number>, endsAtOnce = false): Promise<number> {
  hideSecretsOfProcess();
  const io = processIo();
  // Node ends with 0 when it has nothing left to wait for, even in the middle of a command.
  const endTooEarly = (): void => {
    io.stderr.write('ottla: the command ended before its work was done. This is a fault in ottla\n');
    process.exitCode = 1;
  };
  process.once('beforeExit', endTooEarly);
  let exitCode = await act(io).finally(() => process.off('beforeExit', endTooEarly));
  io.showStatus?.('');
  await io.stdout.drained();
  if (io.stdout.failure !== undefined) {
    io.stderr.write(`ottla: the output is incomplete, because it could not be written: ${io.stdout.failure.message}\n`);
    exitCode ||= 1;
  }
  await io.stderr.drained();
  if (endsAtOnce) io.end?.(exitCode);
  endSoon(io, exitCode);
  return exitCode;
}

/** Runs a tool that is already loaded. The tools' own launchers in bin/ use it. */
export function runLoadedTool(tool: Tool, argv: readonly string[]): Promise<number> {
  return withProcessIo((io) => runGuarded(tool, argv, io), tool.endsAtOnce);
}
