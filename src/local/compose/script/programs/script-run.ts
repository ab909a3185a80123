/** The state of one run of a container's command, which its programs share. */
import { posix } from 'node:path';
import { decodeText, TextError } from '../../../../common/base/text/decode.ts';
import { fileError } from '../../container/container-files.ts';
import type { FileAccess } from '../bash/file-adapter.ts';
import { extentOf, optionOf, SharedInputs } from '../bash/shared-input.ts';
import { type Call, isBuffered, type Result } from '../call.ts';
import type { ScriptHost } from '../host.ts';
import { IMAGE_VARIABLE } from '../image.ts';
import { Waits } from '../waits.ts';

export type Program = (call: Call, run: ScriptRun) => Promise<Result> | Result;

const SOCKET = /^\/dev\/tcp\/([^/]+)\/([^/]+)$/;

export class ScriptRun implements FileAccess {
  readonly host: ScriptHost;
  readonly waits: Waits;
  readonly inputs = new SharedInputs();
  /** Runs any command but a builtin or a function. */
  readonly dispatch: (call: Call) => Promise<Result>;
  /** The innermost `timeout`. Programs run one at a time. */
  deadline: AbortSignal | undefined;
  /** True from the first program after the deadline until `timeout` returns. */
  isTimedOut = false;
  /** True when an unset variable is unknown and not empty, as after `source` of a file that ottla lacks. */
  distrustsUnset: boolean;
  /** What the current text tool has met in files. */
  touched: { hasRead?: boolean; placeholder?: string | undefined; unknownPath?: string } = {};
  startDirectory = '/';
  readonly #ownHost: RegExp;
  /** What `read` has left of the script's own stdin, as Latin-1. */
  #unread = '';

  constructor(host: ScriptHost, dispatch: Program) {
    this.host = host;
    this.#ownHost = new RegExp(`${host.gaps.placeholder('$HOSTNAME')}(?=:\\d)`, 'g');
    // A Dockerfile may set any variable.
    this.distrustsUnset = host.service.image === '';
    this.waits = new Waits(host.gaps);
    this.dispatch = async (call) => dispatch(call, this);
  }

  isUnknownVariable(name: string): boolean {
    return IMAGE_VARIABLE.test(name) || (this.host.mayLackVariable(name) && !/^\d/.test(name));
  }

  /** The result of a command that needs something that ottla lacks. */
  missing(call: Call, name: string, code = 127): Result {
    return this.guess(name, this.unknown(call, this.host.gaps.add(name, 'missing'), code), true);
  }

  unknown({ routes }: Call, placeholder: string, code: number): Result {
    return { code: this.host.isInit ? 0 : code, stdout: isBuffered(routes.stdout) ? `${placeholder}\n` : '' };
  }

  /** The result of a condition that ottla cannot decide. */
  guess(condition: string, usual: Result, isLikely = false): Result {
    return { ...usual, code: this.host.guesses?.exitCode(condition, usual.code, isLikely) ?? usual.code };
  }

  /** Whatever the container's host name is, in an address it means that container. */
  withOwnAddress(text: string): string {
    return text.replaceAll(this.#ownHost, 'localhost');
  }

  /** Opens no connection. */
  isListening(address: string): boolean {
    const isListening = this.host.isListening(this.withOwnAddress(address));
    if (isListening === undefined) this.host.gaps.add(this.host.gaps.readable(address), 'missing');
    return isListening ?? this.host.isInit;
  }

  /** Searches the PATH for a name without a slash, and then the working directory if that is allowed. */
  pathOf({ cwd, variables }: Call, name: string, mayBeInCwd: boolean): string | undefined {
    const directories = name.includes('/')
      ? ['.']
      : [...(variables.get('PATH') ?? '').split(':'), ...(mayBeInCwd ? ['.'] : [])];
    return directories
      .map((each) => posix.resolve(cwd, each, name))
      .find((path) => this.host.files.find(path)?.kind === 'file');
  }

  /** The text of a script, however an editor has saved it. Undefined for a binary. */
  scriptAt(path: string): string | undefined {
    try {
      return decodeText(this.host.files.read(path), { name: path, invalidUtf8: 'latin1' }).replaceAll('\r\n', '\n');
    } catch (error) {
      if (error instanceof TextError && !path.endsWith('.sh')) return undefined;
      throw error;
    }
  }

  async input(call: Call): Promise<Buffer> {
    if (call.routes.stdin !== 'stdin') return this.inputs.take(call);
    const unread = this.#unread;
    this.#unread = '';
    return Buffer.concat([Buffer.from(unread, 'latin1'), await this.host.read('all')]);
  }

  /** Takes what `read` or `mapfile` consumes of the script's own stdin. */
  async inputFor(args: readonly string[]): Promise<{ taken: string; count?: number }> {
    const isLinewise = optionOf(args, 'd') === undefined && (args[0] === 'read' || Number(optionOf(args, 'n')) > 0);
    for (;;) {
      const text = this.#unread;
      const { size, ...extent } = extentOf(args, text);
      const isEnough = size < text.length || extentOf(args, `${text}.`).size === size;
      const more = isEnough ? '' : (await this.host.read(isLinewise ? 'line' : 'all')).toString('latin1');
      this.#unread = more ? text + more : text.slice(size);
      if (!more) return { ...extent, taken: text.slice(0, size) };
    }
  }

  read(path: string): Buffer {
    const { files, gaps, isInit } = this.host;
    this.touched.hasRead = true;
    if (this.#isDevice(path)) return Buffer.alloc(0);
    try {
      const content = files.isUnknown(path) ? Buffer.from(`${gaps.placeholder(path)}\n`) : files.read(path);
      const placeholder = gaps.addFrom(content);
      this.touched.placeholder ??= placeholder;
      // An init script reads lists of topics, which may come from Windows like the script itself.
      return isInit && files.find(path)?.host ? Buffer.from(this.scriptAt(path) ?? content) : content;
    } catch (error) {
      // just-bash would report every error as a missing file.
      if (error instanceof TextError) this.touched.placeholder = gaps.add(`a file (${error.message})`, 'missing');
      throw error;
    }
  }

  async write(path: string, content: Buffer, isAppending: boolean): Promise<void> {
    if (this.isTimedOut || this.#isDevice(path)) return;
    // The output of the terminated program still arrives, but the `>` of the next command must empty nothing.
    if (this.deadline?.aborted && content.length === 0) return;
    if (path === '/dev/stderr' || path === '/dev/stdout')
      await this.host.write(path === '/dev/stderr' ? 'stderr' : 'stdout', content);
    else this.host.files.write(path, content, isAppending);
  }

  onMissing(path: string): void {
    this.touched.hasRead = true;
    if (this.host.files.isUnknown(path)) this.touched.unknownPath ??= path;
  }

  onList(path: string): void {
    const { files, gaps } = this.host;
    // An unquoted pattern for topics lists the working directory, and is meant to match no file.
    if (path !== this.startDirectory && path !== '/tmp' && files.isPartial(path))
      gaps.add(`the files in ${path}`, 'assumed');
  }

  #isDevice(path: string): boolean {
    if (SOCKET.test(path) && !this.isListening(path.replace(SOCKET, '$1:$2'))) throw fileError('ENOENT', path);
    return path === '/dev/null' || SOCKET.test(path);
  }
}
