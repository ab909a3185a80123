/** Goal: when the quorum is lost, status views wait for an election, and Ctrl-C works during that wait. */

import { join } from 'node:path';
import { afterEach, beforeEach, expect, test, vi } from 'vitest';
import { createLifecycleContext } from '../../../../../src/cli/instances/lifecycle-context.ts';
import { superviseInForeground } from '../../../../../src/cli/ottla/cluster/live-status.ts';
import type { ClusterContext } from '../../../../../src/cli/ottla/cluster/subcommand.ts';
import { type Clock, systemClock } from '../../../../../src/common/base/clock.ts';
import { systemRandom } from '../../../../../src/common/base/random.ts';
import { nodeFileSystem } from '../../../../../src/common/base/system/files/file-system.ts';
import { Cluster, type ClusterEnvironment } from '../../../../../src/local/cluster/cluster.ts';
import { ottlaCommand } from '../../../../../src/local/cluster/processes/ottla-command.ts';
import { ottla } from '../../../../support/ottla.ts';
import { createTempDir, removeTempDir } from '../../../../support/processes.ts';
import { TestIo } from '../../../../support/tool-io.ts';
import { until } from '../../../../support/wait.ts';

/** A terminal that counts the timers that have expired. */
class TerminalIo extends TestIo {
  override readonly terminal = { stdin: true, stdout: true, stderr: true };
  override readonly clock: Clock = {
    ...systemClock,
    schedule: (delayMs, run, isBackground) => {
      const passed = (): void => {
        this.passedDelays++;
        run();
      };
      return systemClock.schedule(delayMs, passed, isBackground);
    },
  };
  passedDelays = 0;
}

const environment: ClusterEnvironment = {
  fileSystem: nodeFileSystem,
  clock: systemClock,
  random: systemRandom,
  command: ottlaCommand(),
  stopsWithParent: true,
};
/** Well below the two seconds that a view waits for an election. */
const SOON_MS = 1000;

let rootDir: string;
let cluster: Cluster;
let io: TerminalIo;
let context: ClusterContext;
beforeEach(async () => {
  rootDir = createTempDir();
  io = Object.assign(new TerminalIo(), { name: 'ottla cluster' });
  const directory = join(rootDir, 'cluster');
  cluster = await Cluster.create(directory, { brokers: 1, controllers: 1, port: 0 }, environment);
  context = {
    io,
    environment,
    lifecycle: createLifecycleContext(io),
    directory,
    isExecCluster: false,
    open: () => cluster,
  };
  await cluster.start();
});
afterEach(async () => {
  await cluster.purge();
  removeTempDir(rootDir);
});

const status = (...words: string[]): Promise<number> =>
  ottla(['cluster', 'status', '--data-dir', context.directory, ...words], { io }).then(({ code }) => code);

/** Resolves when a view is being built that will wait for an election. */
async function untilViewWaits(): Promise<void> {
  await until('a view tells of it', () => io.stdout.text.includes('No broker knows an active controller'));
  // The view asks again after its next pause, because its last question has taken longer than the time between two.
  const passed = io.passedDelays;
  await until('the next view is made', () => io.passedDelays > passed);
}

test('Ctrl-C stops a cluster in the foreground while its view waits', async () => {
  const running = superviseInForeground(cluster, context);
  await cluster.process(2).kill();
  await untilViewWaits();
  io.interrupt('SIGINT');
  await until('it stops', () => io.stderr.text.includes('ottla cluster: stopping ...'), SOON_MS);
  await running;
  expect(cluster.runningIds()).toEqual([]);
});

test('Ctrl-C ends a repeated status while it waits; the status and a change name the controller', async () => {
  await cluster.process(2).kill();
  let exitCode: number | undefined;
  const running = status('--watch').then((code) => {
    exitCode = code;
  });
  await untilViewWaits();
  io.interrupt('SIGINT');
  await until('it ends', () => exitCode !== undefined, SOON_MS);
  await running;
  expect(exitCode).toBe(0);
  expect(io.stdout.text).toContain('active controller: its only controller does not answer');
  const limits = ['-X', 'default.api.timeout.ms=1500', '-X', 'request.timeout.ms=1500'];
  const piped = await ottla(['topics', 'create', 'more', '-b', cluster.bootstrapServers, ...limits]);
  expect(piped.stderr).toContain('has no active controller: its only controller');
});

test('a single status does not handle Ctrl-C itself, so the signal ends the process', async () => {
  const onInterrupt = vi.spyOn(io, 'onInterrupt');
  const running = status();
  expect(await running).toBe(0);
  expect(onInterrupt).not.toHaveBeenCalled();
});
