/**
 * Spawns the process of a node, and follows its start. The node reports over IPC, so a start does not depend on a writable log.
 *
 * The ready event also goes to the log as JSON, because scripts and launchers of earlier releases wait for it.
 */
import type { ChildProcess } from 'node:child_process';
import { closeSync, fstatSync } from 'node:fs';
import { readFrom } from '../../../common/base/system/files/log-file.ts';
import { startDetached } from '../../../common/base/system/processes/detached.ts';
import type { ProcessIdentity } from '../../../common/base/system/processes/process-identity.ts';
import { Hint, type HintPart, type Message, messageFromParts } from '../../../common/base/text/hint.ts';
import type { OttlaCommand } from './ottla-command.ts';

/** The subject of a warning that the launcher of a cluster passes on to its user. */
export type WarningSubject =
  | { readonly kind: 'unknown-property'; readonly property: string }
  | { readonly kind: 'missing-native' | 'sha1-certificate' };

/** The progress of a start. */
export type StartEvent<Ready = unknown, Code = string> =
  | { readonly type: 'message'; readonly message: Message; readonly subject?: WarningSubject | undefined }
  | { readonly type: 'password-reset'; readonly user: string }
  | { readonly type: 'ready'; readonly announcement: Ready }
  | { readonly type: 'failed'; readonly code: Code; readonly message: Message; readonly hint?: Message | undefined };

/** IPC sends JSON, so each hint arrives as a string. `hintParts` restores it, by field; releases before 0.8 neither send nor read that. */
type WireEvent<Ready, Code> = StartEvent<Ready, Code> & {
  readonly hintParts?: Readonly<Record<string, readonly HintPart[]>>;
};

export function encodeEvent(event: StartEvent): WireEvent<unknown, string> {
  const entries = Object.entries(event).flatMap(([field, value]) =>
    value instanceof Hint ? [[field, value.parts] as const] : [],
  );
  return { ...event, hintParts: Object.fromEntries(entries) };
}

export function decodeEvent<Ready, Code>({
  hintParts = {},
  ...event
}: WireEvent<Ready, Code>): StartEvent<Ready, Code> {
  const entries = Object.entries(hintParts).map(([field, parts]) => [field, messageFromParts(parts)] as const);
  return { ...event, ...Object.fromEntries(entries) };
}

interface LaunchOptions {
  readonly command: OttlaCommand;
  /** The arguments of `ottla serve`. */
  readonly args: readonly string[];
  readonly env: NodeJS.ProcessEnv;
  readonly cwd?: string | undefined;
  readonly logPath: string;
  /** The open log, which becomes stdout and stderr. The launch closes it. */
  readonly logFd: number;
  /** The whole content of stdin. */
  readonly input?: string;
  /** True when the node must stop however this process exits. The node detects that as EOF on its stdin. */
  readonly stopsWithParent?: boolean;
}

/** Called in the node's process. The launcher may have stopped waiting, which is not an error. */
export function sendToLauncher(event: StartEvent): Promise<void> {
  return new Promise((resolve) => {
    if (process.connected) process.send?.(encodeEvent(event), () => resolve());
    else resolve();
  });
}

/** The process of a node during its start. It runs in its own session, and outlives the launcher. */
export class Launch<Ready = unknown, Code = string> {
  /** Undefined when the process could not be spawned, or has ended at once. */
  readonly identity: ProcessIdentity | undefined;
  readonly #child: ChildProcess;
  readonly logPath: string;
  readonly #logStart: number;
  /** The events up to the first `ready` or `failed`. */
  readonly #events: StartEvent<Ready, Code>[] = [];
  /** How the process exited, as a message fragment; undefined while it runs, and after {@link disconnect}. */
  exitDescription: string | undefined;

  constructor({ command, args, env, cwd, logPath, logFd, input, stopsWithParent = false }: LaunchOptions) {
    this.logPath = logPath;
    const fullArgs = [
      ...command.args,
      ...args,
      '--log-file',
      logPath,
      ...(stopsWithParent ? ['--until-stdin-ends'] : []),
    ];
    const stdin = stopsWithParent || input !== undefined ? 'pipe' : 'ignore';
    try {
      this.#logStart = fstatSync(logFd).size;
      // The users of a node are in its options or its properties.
      const options = { stdin, output: logFd, cwd, env: { ...env, OTTLA_USERS: undefined }, ipc: true } as const;
      ({ child: this.#child, identity: this.identity } = startDetached(command.program, fullArgs, options));
    } finally {
      closeSync(logFd);
    }
    if (input !== undefined) this.#child.stdin?.end(input);
    this.#child.on('message', (event: WireEvent<Ready, Code>) => {
      if (this.announcement === undefined && this.failure === undefined) this.#events.push(decodeEvent(event));
    });
    this.#child.on('error', ({ message }) => {
      this.exitDescription ??= `could not be started: ${message}`;
    });
    // Unlike `exit`, this event comes after the last message.
    this.#child.once('close', (code, signal) => {
      this.exitDescription ??= `exited before it was ready (${signal ?? `exit code ${code}`})`;
    });
  }

  eventsOf<Type extends StartEvent['type']>(type: Type): Extract<StartEvent<Ready, Code>, { type: Type }>[] {
    return this.#events.filter((event): event is Extract<typeof event, { type: Type }> => event.type === type);
  }

  /** The payload of the ready event; undefined until the node serves clients. */
  get announcement(): Ready | undefined {
    return this.eventsOf('ready')[0]?.announcement;
  }

  /** The cause of a failed start. A node that crashed has sent none; see {@link crashReport}. */
  get failure(): Extract<StartEvent<Ready, Code>, { type: 'failed' }> | undefined {
    return this.eventsOf('failed')[0];
  }

  get exitCode(): number | undefined {
    return this.#child.exitCode ?? undefined;
  }

  /** The {@link exitDescription} with all output of the process, because only that has the runtime's crash report. */
  crashReport(): string {
    return `${this.exitDescription}\n${readFrom(this.logPath, this.#logStart)}`.trim();
  }

  /** Closes the IPC channel, which would keep this process alive. The node keeps running. */
  disconnect(): void {
    if (this.#child.connected) this.#child.disconnect();
  }
}
