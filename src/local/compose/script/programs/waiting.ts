/** The programs with which scripts wait. None of them opens a connection. */
import { SUCCESS, withCommand } from '../call.ts';
import { splitAtCommand } from './launchers.ts';
import type { Program } from './script-run.ts';

const UNIT_MS: Readonly<Record<string, number>> = { m: 60_000, h: 3_600_000, d: 86_400_000 };
const MAX_TIMER_MS = 2 ** 31 - 1;

function durationMs(text = ''): number {
  const count = text.startsWith('inf') ? MAX_TIMER_MS : Number.parseFloat(text);
  return Math.min(MAX_TIMER_MS, count * (UNIT_MS[text.slice(-1)] ?? 1000));
}

const sleep: Program = async ({ args, routes }, { host, waits, deadline }) => {
  waits.onSleep();
  if (host.isInit) return SUCCESS;
  if (Number.isNaN(durationMs(args[0]))) return { code: 1, stderr: 'sleep: invalid time interval\n' };
  if (routes.stdout === 'pipe')
    host.warn(
      'a pipe in a script passes its data on only when the writer has ended; to stream, pipe into ottla compose exec -T',
    );
  await new Promise<void>((resolve) => {
    const end = (): void => {
      timer.cancel();
      deadline?.removeEventListener('abort', end);
      resolve();
    };
    const timer = host.clock.schedule(durationMs(args[0]), end);
    deadline?.addEventListener('abort', end);
  });
  return SUCCESS;
};

const timeout: Program = async (call, run) => {
  const [options, [duration, ...command]] = splitAtCommand(call.args, /^(?:-[ks]|--signal|--kill-after)$/);
  const delayMs = durationMs(duration);
  if (command.length === 0 || Number.isNaN(delayMs))
    return { code: 125, stderr: 'timeout: it needs a duration and a command\n' };
  if (run.host.isInit || delayMs === 0) return run.dispatch(withCommand(call, command));
  const outer = run.deadline;
  const controller = new AbortController();
  const abort = (): void => controller.abort();
  const timer = run.host.clock.schedule(delayMs, abort);
  outer?.addEventListener('abort', abort);
  run.deadline = controller.signal;
  try {
    const result = await run.dispatch(withCommand(call, command));
    return controller.signal.aborted && !options.includes('--preserve-status') ? { ...result, code: 124 } : result;
  } finally {
    timer.cancel();
    outer?.removeEventListener('abort', abort);
    run.deadline = outer;
    run.isTimedOut = false;
  }
};

const nc: Program = (call, run) => {
  if (!call.args.some((arg) => /^-\w*z/.test(arg))) return run.missing(call, 'nc without -z');
  const address = call.args.filter((arg, i) => !arg.startsWith('-') && !/^-\w*[wiq]$/.test(call.args[i - 1] ?? ''));
  return { code: run.isListening(address.join(':')) ? 0 : 1 };
};

/** The utility belt of Confluent's images. */
const cub: Program = (call, run) => {
  const [check = ''] = call.args;
  if (check === 'zk-ready') return SUCCESS;
  if (check !== 'kafka-ready') return run.missing(call, `${call.name} ${check}`);
  const brokers = call.args.find((_, i) => /^(?:-b|--bootstrap)/.test(call.args[i - 1] ?? ''));
  return {
    code:
      brokers === undefined || brokers.split(',').some((each) => run.isListening(each.replace(/^\w+:\/\//, '')))
        ? 0
        : 1,
  };
};

export const WAITING = { sleep, timeout, nc, ncat: nc, cub, ub: cub };
