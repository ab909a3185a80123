/**
 * Two brokers in this process, with isolated environment variables and directories, to test which one a command
 * connects to.
 */
import { AsyncLocalStorage } from 'node:async_hooks';
import { subscribe, unsubscribe } from 'node:diagnostics_channel';
import { copyFileSync, mkdirSync, writeFileSync } from 'node:fs';
import type { Socket } from 'node:net';
import { join } from 'node:path';
import { runtimeDirectories } from '../../src/common/base/system/files/runtime-directory.ts';
import { registerNode } from '../../src/instances/running-nodes.ts';
import { startBroker } from '../../src/testing/start-broker.ts';
import { ottla } from './ottla.ts';
import { createTempDir, removeTempDir } from './processes.ts';
import { sharedSetup } from './shared-setup.ts';
import { isolatedInstancesEnv } from './system.ts';
import { TestIo, type ToolResult } from './tool-io.ts';

export type Side = 'left' | 'right';
export const SIDES = ['left', 'right'] as const;
export type Variables = Record<string, string | undefined>;

export interface InvocationOptions {
  readonly env?: Variables;
  /** True when stderr is a terminal. Stdin never is one, so no command prompts. */
  readonly isStderrTerminal?: boolean;
  readonly stdin?: string;
  /** The name of the program; `ottla` by default. */
  readonly program?: string;
  /** True for a command that may not end by itself. It gets Ctrl-C once a broker has had a request. */
  readonly mayBeEndless?: boolean;
}

export interface InvocationResult extends ToolResult {
  /** The brokers that got a connection. */
  readonly reached: Side[];
}

interface TrackedSocket {
  readonly port: number | undefined;
  readonly socket: Socket;
}

/** Call it at the top of a test file. Each broker has the topic `orders`, and a topic with the name of its side. */
export function twoBrokers() {
  const brokers = new Map<Side, Awaited<ReturnType<typeof startBroker>>>();
  let rootDir = '';
  let dirCount = 0;
  // An interrupted command may still open a connection while the next one runs.
  const socketsOfRun = new AsyncLocalStorage<TrackedSocket[]>();
  const onSocket = (message: unknown): void => {
    const { socket } = message as { socket: Socket };
    const sockets = socketsOfRun.getStore();
    socket.once('connect', () => sockets?.push({ port: socket.remotePort, socket }));
  };
  const addressOf = (side: Side): string => brokers.get(side)?.bootstrapServers ?? '';

  sharedSetup(async () => {
    rootDir = createTempDir();
    for (const side of SIDES) brokers.set(side, await startBroker({ topics: ['orders', side], page: true }));
    subscribe('net.client.socket', onSocket);
    return async () => {
      socketsOfRun.disable();
      unsubscribe('net.client.socket', onSocket);
      await Promise.all([...brokers.values()].map((broker) => broker.close()));
      removeTempDir(rootDir);
    };
  });

  function newDirectory(): string {
    const path = join(rootDir, String(++dirCount));
    mkdirSync(path);
    return path;
  }

  /** The variables of a user for whom these brokers run locally, the newest last. Each is named `local-SIDE`. */
  function envWithBrokers(...running: Side[]): Variables {
    const env = { ...isolatedInstancesEnv(newDirectory()), XDG_CONFIG_HOME: newDirectory() };
    for (const [startedAtMs, side] of running.entries()) {
      const node = {
        nodeId: 1,
        roles: ['broker'],
        bootstrapServers: addressOf(side),
        clusterId: brokers.get(side)?.clusterId ?? '',
        startedAtMs,
      };
      const unregister = registerNode(env, { ...node, name: `local-${side}`, dataDir: newDirectory() });
      const [entries = ''] = runtimeDirectories(env);
      copyFileSync(join(entries, `${process.pid}.json`), join(entries, `${side}.json`));
      unregister();
    }
    return env;
  }

  /** Writes a file, and returns its path. */
  function file(content: string | Buffer, name = 'client.properties'): string {
    const path = join(newDirectory(), name);
    writeFileSync(path, content);
    return path;
  }

  async function run(argv: readonly string[], options: InvocationOptions = {}): Promise<InvocationResult> {
    const {
      env = envWithBrokers(),
      isStderrTerminal = false,
      stdin = '',
      program = 'ottla',
      mayBeEndless = false,
    } = options;
    const terminal = { stdin: false, stdout: false, stderr: isStderrTerminal };
    const calledAs = program === 'ottla' ? `ottla ${argv[0]}` : program;
    const io = new TestIo(stdin);
    const sockets: TrackedSocket[] = [];
    const interruptAfterRequest = (): void => {
      if (io.isInterruptible && sockets.some(({ socket }) => socket.bytesWritten > 0)) io.interrupt('SIGINT');
    };
    const timer = mayBeEndless ? setInterval(interruptAfterRequest, 2) : undefined;
    const result = await socketsOfRun
      .run(sockets, () => ottla([program, ...argv], { io, env, terminal, calledAs, cwd: rootDir }))
      .finally(() => clearInterval(timer));
    const reached = SIDES.filter((side) => sockets.some(({ port }) => addressOf(side).endsWith(`:${port}`)));
    return { ...result, reached };
  }

  return { addressOf, envWithBrokers, file, run };
}
