/** The shell of `ottla compose exec SERVICE sh`. It runs on this machine, in a temporary directory with the layout of Kafka's images. */

import { existsSync, mkdirSync, mkdtempSync, readdirSync, rmdirSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join, posix } from 'node:path';
import { attempt } from '../../../common/base/errors.ts';
import { startCommand } from '../../../common/base/system/processes/user-command.ts';
import { readTextFile } from '../../../common/base/text/decode.ts';
import { safeLine } from '../../../common/base/text/escape.ts';
import { hintText } from '../../../common/base/text/hint.ts';
import { ottlaCommand, packagePath } from '../../../local/cluster/processes/ottla-command.ts';
import { ContainerFiles } from '../../../local/compose/container/container-files.ts';
import type { ContainerStore } from '../../../local/compose/container/stored-files.ts';
import type { VolumeMount } from '../../../local/compose/document/mounts.ts';
import { shellQuote } from '../../../local/compose/script/call.ts';
import type { CommandContext } from '../../framework/context.ts';
import { CommandError } from '../../framework/error.ts';
import type { ComposeOptions } from './context.ts';
import { linkContainerFiles } from './exec-shell-files.ts';

export interface ShellOptions extends ComposeOptions {
  readonly workdir?: string;
  /** True for `run`, whose container has the variables of today's file, and no node. */
  readonly isNewContainer?: true;
  /** The -v options of `run`. */
  readonly volume?: readonly string[];
}

interface Shell {
  readonly service: string;
  readonly options: ShellOptions;
  /** A command for the banner. */
  readonly example: string;
  readonly env: NodeJS.ProcessEnv;
  /** The variables of the container. */
  readonly variables: Readonly<Record<string, string>>;
  readonly mounts: readonly VolumeMount[];
  readonly store: ContainerStore;
}

const KAFKA_HOMES = ['opt/kafka', 'opt/bitnami/kafka'];
/** These take the absolute paths of the container's files. They change no file, so a read-only mount is safe from them. */
const READERS = 'cat ls head tail wc grep less more stat diff jq';
const STARTUP_FILE = '.shrc';
/** The shell and the tools need this machine's values of these variables. */
const HOST_VARIABLE =
  /^(?:(?:CD|MAIL)?PATH|HOME|(?:OLD)?PWD|TMPDIR|IFS|ENV|TERM|LANG|E?UID|PPID|SHELL\w*|PS\d|KAFKA_HOME|(?:BASH|HIST|PROMPT_|LC_|XDG_|COMPOSE_|OTTLA_|ottla_)\w*)$/;
/** The ottla commands that change other instances, or other nodes of the project. `stop` is handled separately. */
const LIFECYCLE_COMMANDS = ['start', 'restart', 'purge', 'cluster', 'compose'];

function projectArguments({
  file,
  projectName,
  projectDirectory,
  profile,
  envFile,
  dataDir,
}: ComposeOptions): string[] {
  const options = {
    file,
    profile,
    'project-name': projectName,
    'project-directory': projectDirectory,
    'env-file': envFile,
    'data-dir': dataDir,
  };
  return Object.entries(options).flatMap(([name, values = []]) =>
    [values].flat().flatMap((value) => [`--${name}`, value]),
  );
}

function toolScript(name: string, { service, options }: Shell, cwd: string): string {
  // Outside a container, this would start a node beside the project.
  if (/-server-start\b/.test(name))
    return `#!/bin/sh\necho '${name}: this shell is no container. Leave it, and use ottla compose start.' >&2\nexit 1\n`;
  const { program, args } = ottlaCommand();
  const subcommand = options.isNewContainer
    ? ['run', ...(options.volume ?? []).flatMap((each) => ['-v', each])]
    : ['exec'];
  const exec = [program, ...args, 'compose', ...projectArguments(options), ...subcommand].map(shellQuote).join(' ');
  return `#!/bin/sh\ncd ${shellQuote(cwd)} && exec ${exec} --tool-directory "$OLDPWD" ${shellQuote(service)} ${name} "$@"\n`;
}

/** The `ottla` of the shell. `ottla stop` stops the service's node, which is the only one that a container would have. */
function ottlaScript(commandNames: readonly string[]): string {
  const { program, args } = ottlaCommand();
  const ottla = [program, ...args].map(shellQuote).join(' ');
  return `#!/bin/sh
case $* in stop | 'stop --all' | 'stop -a') exec ${ottla} kafka-server-stop ;; esac
for word; do
  case $word in
    stop | ${LIFECYCLE_COMMANDS.join(' | ')})
      echo "ottla $word: this shell sees only the node of its service. Leave it to manage instances." >&2
      exit 1 ;;
    help | ${commandNames.join(' | ')}) break ;;
  esac
done
exec ${ottla} "$@"
`;
}

/**
 * Absolute container paths are emulated only for `cd`, the {@link READERS} and the tools themselves. The shell's `> /tmp/FILE`
 * writes to this machine, so the later of the two files counts. The container's variables are not exported,
 * because their paths and options are not meant for this machine. `set -u` rejects those that only the image has.
 */
function startupScript(tools: readonly string[], { service, options, env, variables }: Shell): string {
  const assignments = Object.entries(variables)
    .filter(([name, value]) => /^[A-Za-z_]\w*$/.test(name) && !HOST_VARIABLE.test(name) && value !== env[name])
    .map(([name, value]) => `unset ${name}; ${name}=${shellQuote(value)}\n`);
  const paths = [...KAFKA_HOMES.map((home) => `/${home}/bin`), '/usr/bin', '/bin'].flatMap((bin) =>
    tools.map((name) => `${bin}/${name}`),
  );
  return `ottla_root=$PWD
export KAFKA_HOME="$ottla_root/opt/kafka" PATH="$ottla_root/opt/kafka/bin:$PATH"
unset ENV HISTFILE PROMPT_COMMAND
PS1='[your machine, as ${service.replaceAll(/[^\w.-]/g, '?')}] \${PWD##*/} $ '
cd() {
  case \${1-/} in
    /*) if [ -d "$ottla_root\${1-}" ]; then set -- "$ottla_root\${1-}"; else ottla_outside=$1; fi ;;
  esac
  command cd "$@" || { ottla_outside=; return 1; }
  case \${ottla_outside-} in '' | "$ottla_root"*) ;; *) echo "$PWD is a directory of your machine, not of the container" >&2 ;; esac
  ottla_outside=
}
ottla_read() {
  for ottla_word; do
    shift
    case $ottla_word in
      /tmp/*) [ -f "$ottla_word" -a "$ottla_word" -nt "$ottla_root$ottla_word" ] && set -- "$@" "$ottla_word" && continue ;;
    esac
    case $ottla_word in
      /?*) for ottla_path in "$ottla_root$ottla_word" "$ottla_root$ottla_word/"; do [ -e "$ottla_path" ] && ottla_word=$ottla_path; done ;;
    esac
    set -- "$@" "$ottla_word"
  done
  command "$@"
}
for tool in ${READERS}; do eval "$tool() { ottla_read $tool \\"\\$@\\"; }"; done
for tool in ${paths.join(' ')}; do
  if [ -n "$BASH" ]; then eval "$tool() { \${tool##*/} \\"\\$@\\"; }"; else alias "$tool=\${tool##*/}"; fi
done 2>/dev/null
command cd ${shellQuote(`.${posix.resolve('/', options.workdir ?? '')}`)}
${assignments.join('')}set -u
`;
}

/** The contents by relative path. */
function filesOf(shell: Shell, { cwd, commands }: CommandContext): Map<string, string> {
  const tools = [...commands.loaders.keys()].filter(commands.isScriptName).flatMap((name) => [name, `${name}.sh`]);
  const configs = (attempt(() => readdirSync(packagePath('config'))) ?? []).filter((name) =>
    /^(?:producer|consumer)\./.test(name),
  );
  const own = new ContainerFiles(shell.mounts, { store: shell.store });
  const files = new Map([[STARTUP_FILE, startupScript(tools, shell)]]);
  files.set(`${KAFKA_HOMES[0]}/bin/ottla`, ottlaScript([...commands.loaders.keys()]));
  for (const home of KAFKA_HOMES) {
    for (const name of tools) files.set(`${home}/bin/${name}`, toolScript(name, shell, cwd));
    for (const name of configs.filter((each) => !own.find(`/${home}/config/${each}`, false)))
      files.set(`${home}/config/${name}`, readTextFile(packagePath('config', name)));
  }
  return files;
}

/** Keeps files that the user has created or modified. */
function removeUnchanged(root: string, files: ReadonlyMap<string, string>): void {
  for (const [name, text] of files) {
    const path = join(root, name);
    attempt(() => readTextFile(path) === text && rmSync(path));
    for (let parent = dirname(path); parent.length >= root.length; parent = dirname(parent))
      attempt(() => rmdirSync(parent));
  }
}

/** Prefers bash, also for `sh`, because it has line editing and completion. */
async function runShell(root: string, env: NodeJS.ProcessEnv, io: CommandContext): Promise<number> {
  const startup = `./${STARTUP_FILE}`;
  for (const [program = '', ...args] of [['bash', '--rcfile', startup], ['sh']]) {
    const shell = startCommand(program, [...args, '-i'], {
      cwd: root,
      env: { ...env, ENV: startup, BASH_SILENCE_DEPRECATION_WARNING: '1' },
    });
    // An interactive shell ignores SIGTERM.
    const release = io.onInterrupt(
      (signal) => shell.forward(signal === 'SIGINT' ? signal : 'SIGHUP', true),
      'the shell to end',
    );
    try {
      return await shell.exitCode.finally(release);
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code !== 'ENOENT') throw error;
    }
  }
  throw new CommandError('NOT_FOUND', 'neither bash nor sh is installed', {
    hint: 'Name a Kafka tool in place of the shell.',
  });
}

/** Resolves to the shell's exit code. */
export async function openShell(shell: Shell, io: CommandContext): Promise<number> {
  const root = mkdtempSync(join(tmpdir(), 'ottla-shell-'));
  const files = filesOf(shell, io);
  let unlink: (() => void) | undefined;
  try {
    for (const [name, text] of files) {
      mkdirSync(dirname(join(root, name)), { recursive: true });
      writeFileSync(join(root, name), text, { mode: name.includes('/bin/') ? 0o700 : 0o600 });
    }
    unlink = linkContainerFiles(root, shell.mounts, shell.store);
    const example = hintText`[[${shell.example}]]`;
    io.stderr.write(hintText`This is your own machine, not a container: commands can change your files.
You are in the temporary directory ${safeLine(root)}.
It links to the mounts and the files of the container.
The Kafka tools are in opt/kafka/bin and on the PATH. They take the addresses that the service ${safeLine(shell.service)} would use:
  ${example}
Type exit to leave.
`);
    await io.stderr.drained();
    return await runShell(root, shell.env, io);
  } finally {
    unlink?.();
    removeUnchanged(root, files);
    if (existsSync(root)) io.stderr.write(`Your files stay in ${safeLine(root)}\n`);
  }
}
