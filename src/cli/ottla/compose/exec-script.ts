/** Runs the script of `ottla compose exec` or `run` with the streams of this process. */
import { Readable } from 'node:stream';
import { shellWord } from '../../../common/base/system/shell-word.ts';
import { TextError } from '../../../common/base/text/decode.ts';
import { hintText } from '../../../common/base/text/hint.ts';
import { ContainerFiles, type MountGuard } from '../../../local/compose/container/container-files.ts';
import type { ContainerStore } from '../../../local/compose/container/stored-files.ts';
import type { ComposeService } from '../../../local/compose/project/service.ts';
import type { Call, Result } from '../../../local/compose/script/call.ts';
import { type GapKind, Gaps } from '../../../local/compose/script/gaps.ts';
import { ScriptError, type ScriptHost } from '../../../local/compose/script/host.ts';
import { runScript } from '../../../local/compose/script/run/run-script.ts';
import { isEndless, isReadOnly, mayDestroy, type ToolCall } from '../../../local/compose/script/tools.ts';
import type { CommandContext } from '../../framework/context.ts';
import { CommandError, usageError } from '../../framework/error.ts';
import { warn } from '../../framework/warnings.ts';
import { ToolFiles } from './exec-files.ts';
import { ScriptInput } from './exec-input.ts';
import type { ToolResult, ToolStreams } from './exec-tool.ts';
import type { ContainerVariables } from './exec-variables.ts';

export interface ExecScript {
  readonly io: Pick<CommandContext, 'stdin' | 'stdout' | 'stderr' | 'warnings' | 'clock' | 'cwd'>;
  readonly command: readonly string[];
  readonly service: Pick<
    ComposeService,
    'name' | 'image' | 'mounts' | 'hostName' | 'workingDirectory' | 'isInInvalidLine'
  >;
  readonly store?: ContainerStore;
  /** True when the bind mounts may not be those of `up`. */
  readonly hasDoubtfulMounts?: boolean;
  readonly isTerminal?: boolean;
  readonly variables: ContainerVariables;
  /** The error for a command whose own program ottla lacks. */
  readonly noContainer: () => Error;
  readonly isListening: ScriptHost['isListening'];
  readonly runTool: (tool: ToolCall, files: ToolFiles, streams: ToolStreams) => Promise<ToolResult>;
}

const SIGPIPE_EXIT_CODE = 141;

/** Ends the script without a message. */
class Interruption extends Error {
  readonly exitCode: number;

  constructor(exitCode: number) {
    super('interrupted');
    this.exitCode = exitCode;
  }
}

/** True for a call that would take the directories in a node's config as those of this machine. */
function usesLogDirectories({ name, args }: ToolCall): boolean {
  const tool = name === 'kafka-run-class' ? args.join(' ') : name;
  return (
    /server-start|kafka\.Kafka\b/.test(tool) ||
    (/^kafka-storage|StorageTool/.test(tool) && args.some((arg) => /^(?:format|info)$/.test(arg)))
  );
}

class ExecHost {
  readonly #script: ExecScript;
  readonly #gaps = new Gaps((name, kind) => this.#report(name, kind));
  readonly #files: ContainerFiles;
  readonly #input: ScriptInput;
  /** Ends the script at its next command. */
  #stop: Error | undefined;

  constructor(script: ExecScript) {
    this.#script = script;
    this.#files = new ContainerFiles(script.service.mounts, {
      guard: (change) => this.#guardMount(change),
      store: script.store,
      onFull: ({ message }) => {
        this.#stop ??= new ScriptError(message);
      },
    });
    this.#input = new ScriptInput(script.io);
  }

  async run(): Promise<number> {
    const { io, command, service, variables, isListening } = this.#script;
    try {
      return await runScript(command, {
        service,
        isListening,
        env: variables.values,
        mayLackVariable: variables.mayLackVariable,
        files: this.#files,
        gaps: this.#gaps,
        clock: io.clock,
        isInit: false,
        isTerminal: this.#script.isTerminal,
        runTool: (call, deadline) => this.#runTool(call, deadline),
        read: (extent) => this.#input.read(extent),
        async write(stream, data) {
          io[stream].write(data);
          await io[stream].drained();
          if (io.stdout.closed) throw new Interruption(SIGPIPE_EXIT_CODE);
        },
        warn: (text) => warn(io, `${service.name}: ${text}`),
        checkInterrupt: () => {
          if (this.#stop !== undefined) throw this.#stop;
        },
      });
    } catch (thrown) {
      const error = this.#stop ?? thrown;
      if (error instanceof Interruption) return error.exitCode;
      throw error instanceof ScriptError || error instanceof TextError
        ? new CommandError('FAILED', error.message)
        : error;
    } finally {
      this.#input.close();
    }
  }

  /** The script's redirections do not hide this. */
  #report(name: string, kind: GapKind): void {
    const { io, command, service, noContainer } = this.#script;
    if (name === command[0]) this.#stop ??= noContainer();
    else if (kind === 'missing') warn(io, `there is no container, and ottla cannot provide ${name}`);
    else if (name.startsWith('$')) warn(io, `${name} counts as empty, because ${service.name} does not set it`);
    else warn(io, `the script runs without ${name}`);
  }

  /** Ends the script if it has met a gap of this kind, or by default any. */
  #rejectAfterGaps(consequence: string, kind?: GapKind): void {
    const names = this.#gaps.names(kind);
    if (names.length === 0) return;
    const { service, variables } = this.#script;
    const variable = names.find((name) => /^\$\D/.test(name))?.slice(1);
    const cause =
      variable === undefined || !variables.mayLackVariable(variable)
        ? ''
        : `; the compose file or an env file is missing or invalid, or gives ${service.name} other variables than at up`;
    const subject = names.every((name) => name.startsWith('$'))
      ? `the value of ${names.join(', ')} is unknown`
      : `it may depend on ${names.join(', ')}`;
    const generalHint = names.every((name) => name.startsWith('/'))
      ? 'Create the file first, bind-mount its directory, or pipe it into ottla compose exec -T.'
      : 'Take that out of the script, or write its value into the command.';
    const hint =
      variable === undefined
        ? generalHint
        : hintText`Set it in the script, or pass it with: [[ottla compose exec -e ${variable}=VALUE ${shellWord(service.name)} ...]]`;
    this.#stop ??= usageError(`${consequence}, because ${subject}${cause}`, hint);
    throw this.#stop;
  }

  #guardMount({ path, content, isDestructive, isStored }: Parameters<MountGuard>[0]): void {
    const consequence = `${this.#gaps.readable(path)} was not changed`;
    if (this.#script.hasDoubtfulMounts && !isStored) {
      this.#stop ??= usageError(
        `${consequence}, because an earlier release has started the project with other files or variables, and maybe other mounts`,
        hintText`The mounts are read-only until the next: [[ottla compose up -d]]`,
      );
      throw this.#stop;
    }
    for (const data of [path, content]) this.#gaps.addFrom(data);
    // After `cd` into a directory of the image, or a test for a missing file, a script may still clean up its volume.
    const needsFacts = isStored ? this.#gaps.names().some((name) => name.startsWith('$')) : isDestructive;
    this.#rejectAfterGaps(consequence, needsFacts ? undefined : 'missing');
  }

  async #runTool(call: Call, deadline: AbortSignal | undefined): Promise<Result> {
    const { name, args, routes, cwd, streams } = call;
    const consequence = `${name} was not run`;
    const checkKnown = (data: Buffer | string): void => {
      if (this.#gaps.addFrom(data) !== undefined) this.#rejectAfterGaps(consequence, 'missing');
    };
    const { io, command } = this.#script;
    const onHostFile = (path: string): void =>
      warn(io, `${name} reads ${path} from this machine; in a container, it must be mounted`);
    const script = { commandLine: command.join(' '), onHostFile, onCopy: checkKnown };
    const files = new ToolFiles({ files: this.#files, cwd, hostCwd: io.cwd, script });
    if (usesLogDirectories(call) && !args.some((arg) => arg === '--help' || files.isOnHost(arg)))
      throw usageError(`${consequence}, because a script cannot reach a node's log directories`);
    for (const data of [args.join(), call.stdin]) checkKnown(data);
    const file = streams?.stdin;
    for (const chunk of file ? this.#files.chunks(file) : []) checkKnown(chunk);
    if (mayDestroy(call)) this.#rejectAfterGaps(consequence);
    else if (!isReadOnly(call)) this.#rejectAfterGaps(consequence, 'missing');
    if (deadline === undefined && isEndless(call)) this.#checkEndless(call);
    if (call.variables.has('__ottla_is_job') && name.includes('consumer'))
      warn(io, `the script waits for ${name} despite the &; to run it alongside, use a second exec`);
    const input = file ? Readable.from(this.#files.chunks(file), { objectMode: false }) : call.stdin;
    const stdin = routes.stdin !== 'stdin' ? input : name.endsWith('console-producer') ? this.#input.rest() : undefined;
    const { isInterrupted, ...result } = await this.#script.runTool(call, files, {
      routes,
      stdin,
      sinks: streams,
      deadline,
    });
    // The output so far still reaches a file.
    if (isInterrupted) this.#stop ??= new Interruption(result.code);
    return result;
  }

  #checkEndless({ name, routes, streams }: Call): void {
    const { io, service } = this.#script;
    const limits = '--max-messages or --timeout-ms';
    if (routes.stdout === 'pipe')
      throw usageError(
        `${name} would never end, and a pipe in a script passes its data on only then`,
        hintText`Add ${limits}, or put the pipe outside: [[ottla compose exec -T ${shellWord(service.name)} ${name} ... | ...]]`,
      );
    if (routes.stdout === 'file' && !streams?.stdout)
      warn(io, `the file is written when ${name} ends; press Ctrl-C, or add ${limits}`);
  }
}

/** Resolves to the exit code. */
export function runExecScript(script: ExecScript): Promise<number> {
  return new ExecHost(script).run();
}
