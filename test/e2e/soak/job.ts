/** Runs one job of the soak, and ends all of its processes. */
import { spawn, spawnSync } from 'node:child_process';
import { randomUUID } from 'node:crypto';
import { once } from 'node:events';
import { chmodSync, closeSync, mkdtempSync, openSync, readdirSync, readFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { removeTempDir, repository } from '../../support/processes.ts';
import { REPRO_PREFIX } from '../../support/repeat.ts';
import { IS_WINDOWS, tempDirEnv } from '../../support/system.ts';

export interface Job {
  readonly name: string;
  /** The arguments of Node. */
  readonly args: readonly string[];
  readonly env?: NodeJS.ProcessEnv;
  /** The command that repeats the whole job. */
  readonly command: string;
  /** Gets the output when the job has ended. */
  readonly onOutput?: (output: string) => void;
}

export interface JobResult {
  /** A job is `stopped` when the soak ended before it, and it had found nothing so far. */
  readonly status: 'passed' | 'failed' | 'stopped';
  /** What failed, the commands that repeat it, and where its output is. */
  readonly report: readonly string[];
}

/** A job that takes longer than this hangs. */
const TIMEOUT_MS = 20 * 60_000;

/** Holds the id of a job. Detached brokers leave the job's process group, but they inherit this variable. */
export const JOB_ID_VARIABLE = 'SOAK_JOB_ID';

/** The processes that have this text in their environment. */
function processesWith(id: string): number[] {
  if (process.platform !== 'linux') {
    const { stdout } = spawnSync('ps', ['-AEww', '-o', 'pid=,command='], { encoding: 'utf8', maxBuffer: 2 ** 28 });
    return (stdout ?? '').split('\n').flatMap((line) => (line.includes(id) ? Number.parseInt(line, 10) : []));
  }
  return readdirSync('/proc').flatMap((name) => {
    try {
      return /^\d+$/.test(name) && readFileSync(`/proc/${name}/environ`).includes(id) ? Number(name) : [];
    } catch {
      // It has ended, or belongs to another user.
      return [];
    }
  });
}

function kill(pid: number): void {
  try {
    process.kill(pid, 'SIGKILL');
  } catch {
    // It has ended.
  }
}

/** Runs a job until it ends or `stop` is aborted. Its temporary directory is kept after a failure. */
export async function runJob(job: Job, stop: AbortSignal, timeoutMs = TIMEOUT_MS): Promise<JobResult> {
  const directory = mkdtempSync(join(tmpdir(), 'soak-'));
  // Some tests run programs as another user.
  chmodSync(directory, 0o755);
  const logPath = join(directory, 'output.log');
  const log = openSync(logPath, 'a');
  const id = randomUUID();
  const env = { ...process.env, ...job.env, ...tempDirEnv(directory), [JOB_ID_VARIABLE]: id, NO_COLOR: '1' };
  const options = { cwd: repository, env, detached: !IS_WINDOWS };
  const child = spawn(process.execPath, job.args, { ...options, stdio: ['ignore', log, log] });
  closeSync(log);

  let killedBy: 'stop' | 'timeout' | undefined;
  const killJob = (cause: typeof killedBy): void => {
    killedBy ??= cause;
    if (IS_WINDOWS) spawnSync('taskkill', ['/pid', String(child.pid), '/t', '/f']);
    else if (child.pid !== undefined) kill(-child.pid);
  };
  const onStop = (): void => killJob('stop');
  stop.addEventListener('abort', onStop);
  const timer = setTimeout(() => killJob('timeout'), timeoutMs);
  const [code, signal] = await once(child, 'exit');
  clearTimeout(timer);
  stop.removeEventListener('abort', onStop);
  if (!IS_WINDOWS) for (let left = processesWith(id); left.length > 0; left = processesWith(id)) left.forEach(kill);

  const output = readFileSync(logPath, 'utf8');
  job.onOutput?.(output);
  const report = output.split('\n').filter((line) => line.startsWith('FAILED') || line.startsWith(REPRO_PREFIX));
  if (report.length === 0 && (code === 0 || killedBy === 'stop')) {
    removeTempDir(directory);
    return { status: code === 0 ? 'passed' : 'stopped', report };
  }
  if (killedBy === 'timeout') report.push(`FAILED: ${job.name} timed out`);
  if (report.length === 0) report.push(`FAILED: ${job.name} ended with ${signal ?? `exit code ${code}`}`);
  if (!report.at(-1)?.startsWith(REPRO_PREFIX)) report.push(REPRO_PREFIX + job.command);
  return { status: 'failed', report: [...report, `Output: ${logPath}`] };
}
