/** What a program in a script gets and returns. */

/** Where a standard stream leads: to one of the script's own, or to something that the interpreter buffers. */
export type Route = 'stdin' | 'stdout' | 'stderr' | 'pipe' | 'file' | 'null';
export type Routes = Readonly<Record<'stdin' | 'stdout' | 'stderr', Route>>;
export type Variables = Readonly<Record<string, string>>;

export interface Result {
  readonly code: number;
  readonly stdout?: Buffer | string;
  readonly stderr?: string;
}

export const SUCCESS: Result = { code: 0 };

export interface FileStreams {
  /** The path in the container. */
  readonly stdin?: string | undefined;
  readonly stdout?: ((part: Buffer) => void) | undefined;
  readonly stderr?: ((part: Buffer) => void) | undefined;
}

export interface Call {
  readonly name: string;
  readonly args: readonly string[];
  readonly cwd: string;
  /** The exported variables. */
  readonly env: Variables;
  /** All variables of the calling shell. */
  readonly variables: Map<string, string>;
  readonly routes: Routes;
  /** The buffered input; empty when the route is `stdin`. */
  readonly stdin: Buffer;
  /** The ID of bash/shared-input.ts, which is empty when no other command has this input, and `stdin` as Latin-1. */
  readonly input: { readonly id: string; readonly text: string; readonly isWrong?: boolean; isTaken?: boolean };
  /** For a Kafka tool: the files of its own redirections, which bypass the interpreter's buffers. */
  readonly streams?: FileStreams;
  /** Runs a script in a new shell. `argv` starts with `$0`. */
  shell(call: Call, script: string, argv: readonly string[]): Promise<Result>;
  /** Also reads the files of `<(command)`, which only the interpreter has. */
  readFile(path: string): Promise<Buffer>;
  /** Runs the interpreter's own program of this name. */
  readonly original?: ((args: readonly string[]) => Promise<Result>) | undefined;
}

/** The call of another command with the same streams and variables. */
export function withCommand(call: Call, [name = '', ...args]: readonly string[]): Call {
  return { ...call, name, args, original: undefined };
}

export function withInput(call: Call, stdin: Buffer): Call {
  return {
    ...call,
    stdin,
    input: { id: '', text: stdin.toString('latin1') },
    routes: { ...call.routes, stdin: 'pipe' },
    original: undefined,
  };
}

export const isBuffered = (route: Route): boolean => route === 'pipe' || route === 'file';

/** Quotes for any POSIX shell. */
export const shellQuote = (text: string): string => `'${text.replaceAll("'", "'\\''")}'`;
