/** Goal: every tool ends at the second signal at the latest, or two seconds after the first, whatever it is doing. */

import { EventEmitter } from 'node:events';
import { PassThrough } from 'node:stream';
import { describe, expect, test, vi } from 'vitest';
import type { ShutdownSignal } from '../../../src/cli/framework/context.ts';
import { GracefulShutdown } from '../../../src/cli/framework/graceful-shutdown.ts';
import {
  BufferedOutput,
  type GuardedProcess,
  InterruptGuard,
  scheduleExit,
} from '../../../src/cli/framework/process-io.ts';
import { CapturedOutput } from '../../support/captured-output.ts';
import { ManualClock } from '../../support/clock.ts';
import { TestIo } from '../../support/tool-io.ts';

function guarded() {
  const signals = new EventEmitter();
  const ends: number[] = [];
  const clock = new ManualClock();
  const stderr = new CapturedOutput();
  const process: GuardedProcess = {
    on: (signal, listener) => signals.on(signal, listener),
    off: (signal, listener) => signals.off(signal, listener),
    end: (code) => ends.push(code),
  };
  const guard = new InterruptGuard(process, clock, stderr);
  const send = (signal: ShutdownSignal) => signals.emit(signal, signal);
  return { guard, clock, stderr, ends, signals, send };
}

describe('a tool that does not end', () => {
  test.each([
    ['SIGINT', 130],
    ['SIGTERM', 143],
    ['SIGHUP', 129],
  ] as const)('is ended two seconds after %s', (signal, code) => {
    const { guard, clock, ends, send, stderr } = guarded();
    const heard: string[] = [];
    guard.listen((one) => heard.push(one), undefined);
    send(signal);
    expect(heard).toEqual([signal]);
    clock.advance(1800);
    expect(ends).toEqual([]);
    clock.advance(200);
    expect(ends).toEqual([code]);
    expect(stderr.text).toMatch(/^ended before everything was finished/);
  });

  test('is ended at once by the second signal, even if it no longer listens to the first', () => {
    const { guard, clock, ends, send } = guarded();
    guard.listen(() => {}, undefined)();
    const release = guard.listen(() => {}, undefined);
    send('SIGINT');
    release();
    guard.listen(() => {}, 'the broker to stop');
    clock.advance(500);
    send('SIGTERM');
    expect(ends).toEqual([143]);
  });
});

test('a tool that listens again after the first signal gets the second one, for example to kill its nodes', () => {
  const { guard, clock, ends, send } = guarded();
  guard.listen(() => {}, 'the nodes to stop');
  send('SIGINT');
  const heard: string[] = [];
  guard.listen((signal) => heard.push(signal), undefined);
  clock.advance(500);
  send('SIGINT');
  expect([heard, ends]).toEqual([['SIGINT'], []]);
  send('SIGINT');
  expect(ends).toEqual([130]);
});

test('two signals within a moment count as one, because npm passes a signal on a second time', () => {
  const { guard, clock, ends, send } = guarded();
  guard.listen(() => {}, undefined);
  send('SIGINT');
  clock.advance(20);
  send('SIGINT');
  expect(ends).toEqual([]);
});

test('a tool that says what it waits for gets more time, and a message tells the person', () => {
  const { guard, clock, ends, send, stderr } = guarded();
  guard.listen(() => {}, 'the broker to stop');
  send('SIGINT');
  clock.advance(60_000);
  expect(ends).toEqual([]);
  expect(stderr.text).toBe('waiting for the broker to stop; Ctrl-C again ends this at once\n');
  send('SIGINT');
  expect(ends).toEqual([130]);
});

test('after SIGTERM, that message speaks of no key', () => {
  const { guard, clock, ends, send, stderr } = guarded();
  guard.listen(() => {}, 'the broker to stop');
  send('SIGTERM');
  clock.advance(60_000);
  expect(stderr.text).toBe('waiting for the broker to stop; another SIGTERM ends this at once\n');
  send('SIGTERM');
  expect(ends).toEqual([143]);
});

test('when no tool listens, a signal has its default effect', () => {
  const { guard, signals } = guarded();
  guard.listen(() => {}, undefined)();
  expect(signals.eventNames()).toEqual([]);
});

test('clients that do not finish are abandoned before the process would be ended by force', () => {
  const { guard, clock, ends, send } = guarded();
  const io = Object.assign(new TestIo(), { clock, onInterrupt: (run: () => void) => guard.listen(run, undefined) });
  const events: string[] = [];
  const note = (event: string) => () => void events.push(`${event} after ${ends.length} ends`);
  new GracefulShutdown(io, note('stopped'), note('abandoned'));
  send('SIGINT');
  clock.advance(2000);
  expect(events).toEqual(['stopped after 0 ends', 'abandoned after 0 ends']);
});

test('what a finished tool has left open keeps its process for half a second at most', () => {
  const exit = vi.spyOn(process, 'exit').mockReturnValue(undefined as never);
  const clock = new ManualClock();
  scheduleExit(Object.assign(new TestIo(), { clock }), 3);
  expect(exit).not.toHaveBeenCalled();
  clock.advance(500);
  expect(exit.mock.calls).toEqual([[3]]);
});

test('stdout and stderr are sent in the order of their writes, and consecutive strings together', async () => {
  const chunks: string[] = [];
  const screen = new PassThrough().on('data', (chunk) => chunks.push(String(chunk)));
  const stdout = new BufferedOutput(screen, new ManualClock());
  const stderr = new BufferedOutput(screen, new ManualClock(), true);
  stdout.keepOrderWith(stderr);
  stderr.write('heading');
  stdout.write(Buffer.from('record'));
  stdout.write('a');
  stdout.write('b');
  stderr.write('trailer');
  await stderr.drained();
  await stdout.drained();
  expect(chunks).toEqual(['heading', 'record', 'ab', 'trailer']);
});
