/**
 * Two brokers in this process, with isolated environment variables and directories, to test which one a command
 * connects to.
 */
import { AsyncLocalStorage } from 'node:async_hooks';
import { subscribe, unsubscribe } from 'node:diagnostics_channel';
import { copyFileSync, mkdirSync, writeFileSync } from 'node:fs';
import type { Socket } from 'node:net';
import { join } from 'node:path';
import { afterAll, beforeAll } from 'vitest';
import { runtimeDirectories } from '../../src/base/system/files/runtime-directory.ts';
import { registerNode } from '../../src/instances/running-nodes.ts';
import { startBroker } from '../../src/testing/start-broker.ts';
import { ottla } from './ottla.ts';
import { removeFolder, temporaryFolder } from './processes.ts';
import { withOwnInstances } from './system.ts';
import { TestIo, type ToolResult } from './tool-io.ts';

export type Side = 'left' | 'right';
export const SIDES = ['left', 'right'] as const;
export type Variables = Record<string, string | undefined>;

export interface Call {
  readonly env?: Variables;
  /** True when stderr is a terminal. Stdin never is one, so no command prompts. */
  readonly isWatched?: boolean;
  readonly stdin?: string;
  /** The name of the program; `ottla` by default. */
  readonly program?: string;
  /** True for a command that may not end by itself. It gets Ctrl-C once a broker has had a request. */
  readonly mayBeEndless?: boolean;
}

export interface Outcome extends ToolResult {
  /** The brokers that got a connection. */
  readonly reached: Side[];
}

interface Connected {
  readonly port: number | undefined;
  readonly socket: Socket;
}

/** Call it at the top of a test file. Each broker has the topic `orders`, and a topic with the name of its side. */
export function twoBrokers() {
  const brokers = new Map<Side, Awaited<ReturnType<typeof startBroker>>>();
  let folder = '';
  let folders = 0;
  // An interrupted command may still open a connection while the next one runs.
  const socketsOfRun = new AsyncLocalStorage<Connected[]>();
  const hear = (message: unknown): void => {
    const { socket } = message as { socket: Socket };
    const sockets = socketsOfRun.getStore();
    socket.once('connect', () => sockets?.push({ port: socket.remotePort, socket }));
  };
  const addressOf = (side: Side): string => brokers.get(side)?.bootstrapServers ?? '';

  beforeAll(async () => {
    folder = temporaryFolder();
    for (const side of SIDES) brokers.set(side, await startBroker({ topics: ['orders', side], page: true }));
    subscribe('net.client.socket', hear);
  });
  afterAll(async () => {
    socketsOfRun.disable();
    unsubscribe('net.client.socket', hear);
    await Promise.all([...brokers.values()].map((broker) => broker.close()));
    removeFolder(folder);
  });

  function newFolder(): string {
    const path = join(folder, String(++folders));
    mkdirSync(path);
    return path;
  }

  /** The variables of a user for whom these brokers run locally, the newest last. Each is named `local-SIDE`. */
  function machine(...running: Side[]): Variables {
    const env = { ...withOwnInstances(newFolder()), XDG_CONFIG_HOME: newFolder() };
    for (const [startedAtMs, side] of running.entries()) {
      const node = {
        nodeId: 1,
        roles: ['broker'],
        bootstrapServers: addressOf(side),
        clusterId: brokers.get(side)?.clusterId ?? '',
        startedAtMs,
      };
      const forget = registerNode(env, { ...node, name: `local-${side}`, dataDir: newFolder() });
      const [entries = ''] = runtimeDirectories(env);
      copyFileSync(join(entries, `${process.pid}.json`), join(entries, `${side}.json`));
      forget();
    }
    return env;
  }

  /** Writes a file, and returns its path. */
  function file(content: string | Buffer, name = 'client.properties'): string {
    const path = join(newFolder(), name);
    writeFileSync(path, content);
    return path;
  }

  async function run(argv: readonly string[], call: Call = {}): Promise<Outcome> {
    const { env = machine(), isWatched = false, stdin = '', program = 'ottla', mayBeEndless = false } = call;
    const terminal = { stdin: false, stdout: false, stderr: isWatched };
    const calledAs = program === 'ottla' ? `ottla ${argv[0]}` : program;
    const io = new TestIo(stdin);
    const sockets: Connected[] = [];
    const interruptWhenHeard = (): void => {
      if (io.isInterruptible && sockets.some(({ socket }) => socket.bytesWritten > 0)) io.interrupt('SIGINT');
    };
    const timer = mayBeEndless ? setInterval(interruptWhenHeard, 2) : undefined;
    const result = await socketsOfRun
      .run(sockets, () => ottla([program, ...argv], { io, env, terminal, calledAs, cwd: folder }))
      .finally(() => clearInterval(timer));
    const reached = SIDES.filter((side) => sockets.some(({ port }) => addressOf(side).endsWith(`:${port}`)));
    return { ...result, reached };
  }

  return { addressOf, machine, file, run };
}
